#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh kubectl.sh k3s.sh
#
# Purpose: uninstall K3s and stop its pods on this host; its data is renamed, not deleted.
# Changes: K3s stopped and disabled, its containers killed, our files and tokens removed, the data directory renamed. The
#          program stays. Container networks and mounts disappear with the next reboot.

FILES=("$K3S_FILE" "$K3S_SERVER_TOKEN" "$K3S_AGENT_TOKEN" "$ADMIN_CONFIG" "/etc/systemd/system/$K3S_UNIT" "/etc/systemd/system/$AGENT_UNIT")

# container_shims: pids of the containerd shims, which outlive K3s.
container_shims() {
  local process
  for process in /proc/[0-9]*; do
    if [[ $(readlink "$process/exe" 2>/dev/null) == "$K3S_DATA"/data/*/bin/containerd-shim* ]]; then printf '%s\n' "${process#/proc/}"; fi
  done
}

kill_containers() {
  local shim
  for shim in $(container_shims); do
    xargs -r kill -KILL <"/proc/$shim/task/$shim/children" 2>/dev/null || true
    kill -KILL "$shim" 2>/dev/null || true
  done
}

main() {
  local file
  if ! is_ours "$K3S_FILE" && { [[ -e $K3S_FILE ]] || listens "$API_PORT"; }; then
    refuse "K3s on this host was not deployed by KeyBuzz." "Uninstall it by hand."
  fi
  stop_for_good "$K3S_UNIT"
  stop_for_good "$AGENT_UNIT"
  if applying; then kill_containers; fi
  move_aside "$K3S_DATA"
  for file in "${FILES[@]}"; do remove_file "$file"; done
  remove_drop_ins "$K3S_UNIT"
  remove_drop_ins "$AGENT_UNIT"
  if applying && ((CHANGES > 0)); then systemctl daemon-reload; fi
}

main "$@" </dev/null
