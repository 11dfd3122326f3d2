#!/usr/bin/env bash
# needs: lib.sh system.sh units.sh python.sh commands.py
#
# Purpose: start the streams and timers of the sources, then their first backup and restore test.
# Inputs: SOURCES (names).
# Changes: also stops the units of sources that are no longer listed. Their backups stay.

main() {
  local unit units
  mapfile -t units < <(list_units)
  for unit in /etc/systemd/system/*.wants/keybuzz-{stream,backup,restore-test,upkeep}@*; do
    if [[ -L $unit && " ${units[*]} " != *" ${unit##*/} "* ]]; then stop_for_good "${unit##*/}"; fi
  done
  for unit in "${units[@]}"; do ensure_service "$unit"; done
  run_python commands.run_missing_jobs "$KEYBUZZ_MODE" "${SOURCES[@]}"
}

main "$@" </dev/null
