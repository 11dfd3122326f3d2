#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh postgresql.sh layout.sh etcd.sh start-error.sh node_status.py raft_status.py
#
# Purpose: report the state of this host's Patroni and PostgreSQL; the worker compares the hosts.
# Secrets: POSTGRES_PASSWORD APP_DATABASE?

# report_stopped <name>: with its error, if it can't start.
report_stopped() {
  fact "$1" stopped
  if [[ $1 == patroni ]]; then
    report_start_error patroni 'CRITICAL|^ ?[a-z_.]+(Error|Exception): '
  elif [[ $1 == etcd && ${RUNNING_STORE:-$(read_store)} == etcd3 ]]; then
    (find_service "$ETCD_PORT" "$ETCD_UNIT" && report_start_error etcd '"level":"(fatal|panic)"|^ ?panic: ')
  fi
}

# report_failed_start <facts>: Patroni keeps running when PostgreSQL can't start, and has the error in its log.
report_failed_start() {
  if [[ $1 != *'patroni.patroni {"state": "start'* || $1 == *'::fact postgresql '* ]]; then return 0; fi
  # Health checks can add a thousand lines between two attempts. Errors of sessions are FATAL, too.
  report_error postgresql "$(own_log 5000 | awk '
    /INFO: starting / { is_starting = 1 }
    / - accepting connections/ { is_starting = 0; error = "" }
    is_starting && !/the database system is|terminating / && match($0, /(FATAL|PANIC): .*/) { error = substr($0, RSTART) }
    END { print error }')"
}

# report_disk_size: to judge how much an inactive slot holds.
report_disk_size() {
  local path
  if path=$(service_file "$DIRECTORY"); then fact_if_set postgresql.disk-bytes "$(df -PB1 -- "$path" | awk 'NR == 2 { print $2 }')"; fi
}

# report_services: Patroni, PostgreSQL and etcd. Sets DIRECTORY when PostgreSQL tells where its data is.
report_services() {
  local service listening=() facts directory
  for service in "patroni=$PATRONI_PORT" "postgresql=$POSTGRES_PORT" "etcd=$ETCD_PORT"; do
    if listens "${service#*=}"; then listening+=("$service"); else report_stopped "${service%=*}"; fi
  done
  if ((${#listening[@]} == 0)); then return 0; fi
  facts=$(run_python node_status.report "$ADDRESS" "$SUPERUSER" POSTGRES_PASSWORD "$CLIENT_DATABASE" "${listening[@]}")
  printf '%s\n' "$facts"
  directory=$(sed -n 's/^::fact postgresql\.directory //p' <<<"$facts")
  DIRECTORY=${directory:-$DIRECTORY}
  report_failed_start "$facts"
  if [[ $facts == *'::fact etcd'@(.leader none| silent)* ]]; then report_cut_off "$ETCD_PEER_PORT" "${SERVER_ADDRESSES[@]}"; fi
  if [[ $facts == *'::fact postgresql.idle-slots '* ]]; then report_disk_size; fi
}

report_raft() {
  local reply leader partners
  if ! listens "$RAFT_PORT"; then
    fact raft stopped
  elif [[ -z $RUNNING_STORE ]]; then
    fact raft unknown
  elif reply=$(printf '%s\n' "$RAFT_PASSWORD" | patroni_python raft_status.py "$ADDRESS:$RAFT_PORT"); then
    read -r leader partners <<<"$reply"
    fact raft.partners "$partners"
    fact raft.leader "$leader"
    fact raft answers
    if [[ $partners != *connected=yes* ]]; then report_cut_off "$RAFT_PORT" "${SERVER_ADDRESSES[@]}"; fi
  else
    fact raft silent
  fi
}

report_settings() {
  local open=()
  fact patroni.store "$RUNNING_STORE"
  if [[ -z $PATRONI_PASSWORD ]]; then open+=(api); fi
  if [[ $RUNNING_STORE == raft && -z $RAFT_PASSWORD ]]; then open+=(raft); fi
  fact patroni.no-password "${open[*]:-none}"
}

# detached_unit: prints an enabled unit that starts Patroni's container with `docker run -d`. That returns at once, so systemd
# stops the container again; and while the container exists, it fails.
detached_unit() {
  local file unit
  if [[ -z $CONTAINER ]]; then return 1; fi
  while read -r file; do
    unit=${file##*/}
    if [[ $(detached_container "$unit") == "$CONTAINER" && $(systemctl show -p RemainAfterExit --value "$unit") == no ]]; then
      printf '%s' "$unit"
      return 0
    fi
  done < <(grep -ls 'docker run' /etc/systemd/system/*.wants/*.service)
  return 1
}

# report_disks: nothing for an adopted node that is down and doesn't show where its data is.
report_disks() {
  local paths
  if [[ -n $CONTAINER ]]; then
    mapfile -t paths < <(inspect_container "$CONTAINER" '{{range .Mounts}}{{if .RW}}{{println .Source}}{{end}}{{end}}' | grep .)
    if ((${#paths[@]} > 0)); then report_data_disks "${paths[@]}"; fi
  elif [[ -n $DIRECTORY || -z $(adopted_service "$PATRONI_PORT") ]]; then
    report_data_disks "${DIRECTORY:-$POSTGRES_DATA}"
  fi
}

main() {
  RUNNING_STORE='' DIRECTORY=''
  if read_patroni_file; then report_settings; fi
  report_services
  report_raft
  if [[ -e $REBUILD_FILE ]]; then fact rebuilding yes; fi
  if [[ -e $RESTORE_FILE ]]; then fact restoring yes; fi
  fact_if_set store "$(read_store)"
  fact detached-unit "$(detached_unit || printf none)"
  report_disks
  report_service_volumes "${DIRECTORY:-$POSTGRES_DATA}" "$RAFT_DATA"
  report_volumes "$ETCD_DATA"
}

main "$@" </dev/null
