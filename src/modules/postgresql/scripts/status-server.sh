#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh perl.sh http.sh postgresql.sh layout.sh etcd.sh
#
# Purpose: report the state of this host's Patroni and PostgreSQL; the worker compares the hosts.
# Secrets: POSTGRES_PASSWORD APP_DATABASE?

# Each row is the name of a fact and its value. Clients choose their own application_name, so it is percent-encoded.
# shellcheck disable=SC2016 # a dollar is SQL's
SERVER_SQL="
select 'recovery', pg_is_in_recovery();
select 'version', current_setting('server_version');
select 'directory', current_setting('data_directory');
select 'synchronous', current_setting('synchronous_standby_names') <> '';
select 'timeline', case when pg_is_in_recovery() then (select received_tli from pg_stat_wal_receiver)
  else ('x' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8))::bit(32)::int end;
select 'replicas', string_agg(format('name=%s,state=%s,sync=%s,lag=%s',
  replace(replace(replace(replace(application_name, '%', '%25'), ' ', '%20'), ',', '%2C'), '=', '%3D'), state, sync_state,
  pg_wal_lsn_diff(pg_current_wal_lsn(), replay_lsn)), ' ' order by application_name)
  from pg_stat_replication where not pg_is_in_recovery() and state <> 'backup';
select 'archive', case when current_setting('archive_mode') = 'off' then 'off'
  when last_failed_time > coalesce(last_archived_time, '-infinity') then 'failing' else 'on' end from pg_stat_archiver;
select 'archived-seconds-ago', extract(epoch from now() - last_archived_time)::bigint from pg_stat_archiver;
"

# RAFT as seen by this node (the leader, then the partners), queried with Patroni's own library.
RAFT_STATUS='
import sys
try:
    from pysyncobj.utility import TcpUtility
    status = TcpUtility(password=sys.stdin.readline().rstrip("\n") or None, timeout=2).executeCommand(sys.argv[1], ["status"])
    prefix = "partner_node_status_server_"
    partners = ["address=%s,connected=%s" % (key[len(prefix):].rpartition(":")[0], "yes" if state == 2 else "no")
                for key, state in status.items() if key.startswith(prefix)]
    print(status["leader"], *partners)
except Exception:
    sys.exit(1)
'

# report_patroni: its own state and that of the cluster, as JSON.
report_patroni() {
  local reply path
  if ! listens "$PATRONI_PORT"; then
    fact patroni stopped
    return 0
  fi
  for path in patroni cluster; do
    if ! reply=$(ask_patroni "$ADDRESS" GET "/$path"); then
      fact patroni silent
      return 0
    fi
    fact "patroni.$path" "${reply#*$'\n'}"
  done
  fact patroni answers
}

report_postgresql() {
  local reply status=0 name value
  if ! listens "$POSTGRES_PORT"; then
    fact postgresql stopped
    return 0
  fi
  reply=$(ask_own_sql postgres <<<"$SERVER_SQL") || status=$?
  fact postgresql "$(sql_word "$status")"
  if ((status != 0)); then return 0; fi
  while IFS='|' read -r name value; do
    if [[ $name == directory ]]; then DIRECTORY=$value; fi
    fact_if_set "postgresql.$name" "$value"
  done <<<"$reply"
  report_vector
}

# report_vector: where pgvector is installed, a test distance, which must be 5.
report_vector() {
  local installed distance
  installed=$(ask_own_sql "$CLIENT_DATABASE" <<<"select count(*) from pg_extension where extname = 'vector'") || return 0
  fact postgresql.vector "$installed"
  if [[ $installed != 1 ]]; then return 0; fi
  distance=$(ask_own_sql "$CLIENT_DATABASE" <<<"select '[1,2,3]'::vector <-> '[4,6,3]'::vector") || return 0
  fact postgresql.distance "$distance"
}

report_raft() {
  local reply leader partners
  if ! listens "$RAFT_PORT"; then
    fact raft stopped
  elif [[ -z $RUNNING_STORE ]]; then
    fact raft unknown
  elif reply=$(printf '%s\n' "$RAFT_PASSWORD" | patroni_python "$RAFT_STATUS" "$ADDRESS:$RAFT_PORT"); then
    read -r leader partners <<<"$reply"
    fact raft.partners "$partners"
    fact raft.leader "$leader"
    fact raft answers
  else
    fact raft silent
  fi
}

# report_etcd: the cluster as seen by this host's etcd.
report_etcd() {
  local reply members
  if ! listens "$ETCD_PORT"; then
    fact etcd stopped
  elif reply=$(etcd_ask "$ADDRESS" /v3/maintenance/status <<<'{}') && members=$(etcd_ask "$ADDRESS" /v3/cluster/member/list <<<'{}') &&
    etcd_facts "${reply#*$'\n'}" "${members#*$'\n'}"; then
    fact etcd.health "$(json_get "$(http_ask "$ADDRESS" "$ETCD_PORT" GET /health </dev/null | tail -n 1)" health)"
    fact etcd answers
  else
    fact etcd silent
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
  local file unit settings
  if [[ -z $CONTAINER ]]; then return 1; fi
  while read -r file; do
    unit=${file##*/}
    settings=$(systemctl show -p ExecStart,RemainAfterExit "$unit")
    if [[ $settings =~ \ (-d|--detach)\  && $settings =~ --name[=\ ]"$CONTAINER " && $settings == *RemainAfterExit=no* ]]; then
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
  log_in_as "$SUPERUSER" POSTGRES_PASSWORD
  report_patroni
  report_postgresql
  report_raft
  report_etcd
  fact_if_set store "$(read_store)"
  fact detached-unit "$(detached_unit || printf none)"
  report_disks
  report_service_volumes "${DIRECTORY:-$POSTGRES_DATA}" "$RAFT_DATA"
  report_volumes "$ETCD_DATA"
}

main "$@" </dev/null
