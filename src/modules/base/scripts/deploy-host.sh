#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh confirm-or-revert.sh sshd.sh firewall.sh host.sh ports-in-use.sh docker.sh k3s-config.sh
#
# Purpose: set up what every host needs; sshd and firewall come last, and must be confirmed.
# Changes: see README.md of the module. The host reverts sshd and firewall unless confirm-host.sh runs in time.

preflight() {
  local unit
  require_host "$ADDRESS"
  for unit in docker.service fail2ban.service systemd-resolved.service ssh.service ufw.service; do require_unit "$unit"; done
  require_space /var 2048
  require_volumes "$(docker_data)"
  require_time_zone
  require_sysctl_keys
  require_swap
  require_daemon_file
  require_no_other_runtime
  require_sshd
  # The firewall would lose the rules for the running pods.
  require_same_networks
  require_firewall
  require_ports_stay_open
}

ensure_access() {
  show_limited_ports
  ensure_firewall
  ensure_sshd
}

# access_differs: succeeds when ensure_access would change something, which its check mode tells.
access_differs() (
  export KEYBUZZ_MODE=check
  CHANGES=0 SCRATCH=()
  trap 'rm -rf -- "${SCRATCH[@]}"' EXIT
  ensure_access >/dev/null
  ((CHANGES > 0))
)

change_access() {
  forget_rollback
  if is_armed; then
    change access rollback "left by an earlier run that was not confirmed"
  elif ! access_differs; then
    return 0
  fi
  arm_rollback "$ROLLBACK_SECONDS"
  ensure_access
}

main() {
  read_connection
  preflight
  progress 0/4 "installing packages"
  ensure_resolver_file
  ensure_base_packages
  progress 1/4 "configuring the system"
  ensure_resolver
  ensure_clock
  ensure_no_swap
  ensure_sysctl base "${SYSCTL[@]}"
  ensure_journal
  ensure_updates
  ensure_fail2ban
  ensure_auditd
  progress 2/4 "configuring Docker"
  ensure_docker
  ensure_published_ports
  progress 3/4 "configuring sshd and firewall"
  change_access
  progress 4/4 "done"
}

main "$@" </dev/null
