#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh upgrade.sh update.py
#
# Purpose: update this host's packages and restart what runs old code, or restart its node. The plan shows all actions at once.
# Inputs: ACTION (download, install, restart or finish), PACKAGES (security, all or none), APPROVED (empty for the first plan),
#         RESTARTS, which says what to restart:
#           outdated: everything that runs old code
#           unless-vault: like outdated, but nothing if a Vault server runs
#           none: nothing
#           node: the services on NODE_PORTS
# Changes: packages and services; notes in /var/lib/keybuzz. The first plan refreshes apt's package lists.

# shellcheck disable=SC2034 # for python.sh
PYTHON_INPUTS=(host "$HOST" restarts "$RESTARTS" node_ports "${NODE_PORTS[*]}" approved "$(printf '%s\n' "${APPROVED[@]}")")

plan() {
  if [[ $PACKAGES != none ]]; then
    require_sound_dpkg
    if ((${#APPROVED[@]} == 0)); then
      choose_updates
      run_python update.report_images
    else
      read_approved_updates
    fi
    require_installable
    print_updates
  fi
  run_python update.plan "${UPDATES[@]%% *}"
}

install_approved() {
  local containers daemons
  read_approved_updates
  containers=$(run_python running.note_running)
  daemons=$(systemctl show -p MainPID docker.service containerd.service)
  install_updates
  if [[ $(systemctl show -p MainPID docker.service containerd.service) == "$daemons" ]]; then
    run_python running.forget_ended "$containers"
  fi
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
    restart) run_python update.restart ;;
    *)
      restore_policy
      run_python update.finish
      ;;
  esac
}

main "$@" </dev/null
