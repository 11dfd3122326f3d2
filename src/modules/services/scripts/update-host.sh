#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh patroni.sh running.sh upgrade.sh survey.sh
#
# Purpose: update this host's packages and restart what runs old code, or restart its node. The plan shows all actions at once.
# Inputs: ACTION (download, install, restart or finish), PACKAGES (security, all or none), APPROVED (empty for the first plan),
#         RESTARTS, which says what to restart:
#           outdated: everything that runs old code
#           unless-vault: like outdated, but nothing if a Vault server runs
#           none: nothing
#           node: the services on NODE_PORTS
# Changes: packages and services; notes in /var/lib/keybuzz. The first plan refreshes apt's package lists.

plan() {
  local name
  if [[ $PACKAGES != none ]]; then
    require_sound_dpkg
    if ((${#APPROVED[@]} == 0)); then
      choose_updates
      report_images
    else
      read_approved_updates
    fi
    require_installable
    print_updates
  fi
  read_running
  if [[ $RESTARTS == node ]]; then find_node; else find_outdated; fi
  if [[ $RESTARTS == none ]]; then
    report_outdated
  elif must_spare_vault; then
    report_outdated ' when you are ready to unseal Vault'
  else
    plan_interruptions
  fi
  if [[ -e $RUNNING_NOTE ]]; then change rejoin "$HOST" "brought back after an unfinished run"; fi
  while read -r name; do
    if use_listed "$name" && ! is_up; then change service "$name" start; fi
  done < <(read_notes "$RUNNING_NOTE")
}

install_approved() {
  local daemons
  read_approved_updates
  note_running
  daemons=$(systemctl show -p MainPID docker.service containerd.service)
  install_updates
  if [[ $(systemctl show -p MainPID docker.service containerd.service) == "$daemons" ]]; then forget_ended_containers; fi
}

# A node gets all the time it needs. Any other container may ignore the signal, so it only gets its own timeout.
stop_container() { if is_adopted; then service_stop; else docker stop "$SERVICE" >/dev/null; fi; }

restart_services() {
  local name job status=0
  local -a names units=() containers=() jobs=()
  mapfile -t names < <(printf '%s\n' "${APPROVED[@]}" | awk '$1 == "service" && $3 == "restart" { print $2 }')
  for name in "${names[@]}"; do
    change service "$name" restart
    if [[ $name == systemd ]]; then systemctl daemon-reexec; fi
    if ! use_listed "$name"; then continue; fi
    stop_raft_node "$(ports_of "$name")"
    if [[ $RUNTIME == systemd ]]; then
      units+=("$name")
    else
      containers+=("$name")
      stop_container &
      jobs+=("$!")
    fi
  done
  for job in "${jobs[@]}"; do wait "$job" || status=$?; done
  # In one call, so that a unit which depends on another restarts only once.
  if ((${#units[@]} > 0)); then
    printf '%s\n' "${units[@]}" >>"$RUNNING_NOTE"
    systemctl restart -- "${units[@]}" || status=$?
  fi
  if ((${#containers[@]} > 0)); then showing_errors docker start "${containers[@]}" >/dev/null || status=$?; fi
  if ((status == 0)); then return 0; fi
  for name in "${names[@]}"; do
    if use_listed "$name" && ! is_up; then fail_with_log restart; fi
  done
  fail "Could not restart all of ${names[*]}." "See the log for the cause, then resume the run."
}

prepare_reboot() {
  local name job
  local -a jobs=()
  printf '%s %s\n' "$(find_new_kernel)" "$(</proc/sys/kernel/random/boot_id)" >"$KERNEL_NOTE"
  if find_listener 8008; then stop_raft_node "$(ports_of "$SERVICE")"; fi
  # The shutdown would kill a database that takes more than Docker's 10 s to save its data.
  for name in $(list_running_containers); do
    if ! use_listed "$name" || [[ $RUNTIME != docker ]] || ! is_adopted || ! is_up; then continue; fi
    service_stop &
    jobs+=("$!")
  done
  for job in "${jobs[@]}"; do wait "$job"; done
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
    install) install_approved ;;
    restart)
      note_running
      if is_approved host "$HOST" rebooted; then prepare_reboot; else restart_services; fi
      ;;
    *)
      restore_policy
      start_noted
      if [[ $RESTARTS == none || $RESTARTS == node ]] || must_spare_vault; then return 0; fi
      find_outdated
      report_outdated
      ;;
  esac
}

main "$@" </dev/null
