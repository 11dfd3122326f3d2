#!/usr/bin/env bash
# needs: lib.sh units.sh python.sh commands.py
#
# Purpose: put the off-site copy in place of the backups on the backup host, and start their jobs.
# Inputs: AT (seconds since 1970, or empty for the newest).
# Changes: the present backups move to before-restore-<date> on the volume.

main() {
  local units
  run_python commands.restore_volume "$KEYBUZZ_MODE" "$AT"
  mapfile -t units < <(list_units)
  if applying; then systemctl enable --quiet --now "$RECEIVER_UNIT" "${units[@]}"; fi
}

main "$@" </dev/null
