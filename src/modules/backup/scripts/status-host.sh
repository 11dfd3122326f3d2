#!/usr/bin/env bash
# needs: lib.sh preflight.sh units.sh python.sh commands.py
#
# Purpose: report the backups of each source, the units that take them, and the backup volume.
# Inputs: SOURCES (names).

main() {
  local units
  mapfile -t units < <(list_units)
  fact stopped-units "$(systemctl show -p Id,ActiveState,UnitFileState "$RECEIVER_UNIT" "${units[@]}" |
    awk -v RS= '!/ActiveState=activ/ || !/UnitFileState=enabled/' | sed -n 's/^Id=//p')"
  report_data_disks "$VOLUME"
  report_volumes "$VOLUME"
  run_python commands.report_status
}

main "$@" </dev/null
