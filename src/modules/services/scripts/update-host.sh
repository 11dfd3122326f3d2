#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh list.sh restart.sh upgrade.sh survey.sh
#
# Purpose: update this host's packages and restart what runs old code, or restart its node. The plan shows all actions at once.
# Inputs: ACTION (download, install, restart or finish), PACKAGES (security, all or none), APPROVED (empty for the first plan),
#         RESTARTS (outdated, none, or node: the services on NODE_PORTS).
# Changes: packages and services; notes in /var/lib/keybuzz. The first plan refreshes apt's package lists.

# The services that ran before the work, one a line. It stays until they all run again, so a later update can see to that.
RUNNING_NOTE=/var/lib/keybuzz/update.running
# For a service that waits for its cluster after a boot.
RETURN_SECONDS=30

note_running() {
  read_running
  cut -d ' ' -f 1 <<<"$RUNNING" | tac >>"$RUNNING_NOTE"
  if docker_runs; then sed -i '1i docker.service' "$RUNNING_NOTE"; fi
}

list_noted() { if [[ -e $RUNNING_NOTE ]]; then awk 'NF && !seen[$0]++' "$RUNNING_NOTE"; fi; }

is_up() { if [[ $RUNTIME == docker ]]; then ! service_is_down; else unit_is "$SERVICE" active; fi; }

plan() {
  local name
  if [[ $PACKAGES != none ]]; then
    require_sound_dpkg
    if ((${#APPROVED[@]} == 0)); then choose_updates; else read_approved_updates; fi
    require_installable
    print_updates
    report_images
  fi
  read_running
  if [[ $RESTARTS == node ]]; then find_node; else find_outdated; fi
  if [[ $RESTARTS == none ]]; then report_outdated; else plan_interruptions; fi
  while read -r name; do
    if use_listed "$name" && ! is_up; then change service "$name" start; fi
  done < <(list_noted)
}

# any_has_crashed <`<service> <its main process>`>...: makes that one the service.
any_has_crashed() {
  local started
  for started; do
    if use_listed "${started% *}" && has_crashed "${started#* }"; then return 0; fi
  done
  return 1
}

# Containers stop first and start last: a restart of Docker would give them only 10 s.
restart_services() {
  local name
  local -a names containers=() started=()
  mapfile -t names < <(printf '%s\n' "${APPROVED[@]}" | awk '$1 == "service" && $3 == "restart" { print $2 }')
  while read -r name; do
    if [[ " ${names[*]} " != *" $name "* ]] || ! use_listed "$name"; then continue; fi
    stop_raft_node "$(ports_of "$name")"
    service_stop
    containers+=("$name")
  done < <(list_running_containers)
  for name in "${names[@]}"; do
    change service "$name" restart
    if [[ $name == systemd ]]; then systemctl daemon-reexec; fi
    if [[ " ${containers[*]} " == *" $name "* ]] || ! use_listed "$name"; then continue; fi
    stop_raft_node "$(ports_of "$name")"
    control_service restart
    if [[ -n $(ports_of "$name") ]]; then started+=("$name"); fi
  done
  for name in "${containers[@]}"; do
    if use_listed "$name"; then control_service start; fi
  done
  mapfile -t started < <(for name in "${started[@]}"; do use_listed "$name" && printf '%s %s\n' "$name" "$(main_pid)"; done)
  if ((${#started[@]} > 0)) && wait_for "$WATCH_SECONDS" any_has_crashed "${started[@]}"; then fail_service "stay up"; fi
}

prepare_reboot() {
  printf '%s %s\n' "$(find_new_kernel)" "$(</proc/sys/kernel/random/boot_id)" >"$KERNEL_NOTE"
  if find_listener 8008; then stop_raft_node "$(ports_of "$SERVICE")"; fi
}

# start_noted: tries all of them before it fails for one.
start_noted() {
  local name broken=''
  while read -r name; do
    if ! use_listed "$name" || is_up; then continue; fi
    require_startable
    change service "$name" start
    if ! (control_service start) >/dev/null && ! wait_for "$RETURN_SECONDS" is_up; then broken=${broken:-$name}; fi
  done < <(list_noted)
  if [[ -n $broken ]] && use_listed "$broken"; then fail_service start; fi
  rm -f -- "$RUNNING_NOTE"
}

main() {
  if ! applying; then
    plan
    return 0
  fi
  case $ACTION in
    download)
      read_approved_updates
      apt_upgrade "The download failed" "Check the host's apt sources and its disk, then try again." --download-only
      ;;
    install)
      read_approved_updates
      note_running
      install_updates
      ;;
    restart)
      note_running
      if is_approved host "$HOST" rebooted; then prepare_reboot; else restart_services; fi
      ;;
    *)
      restore_policy
      start_noted
      if [[ $RESTARTS != outdated ]]; then return 0; fi
      find_outdated
      report_outdated
      ;;
  esac
}

main "$@" </dev/null
