#!/usr/bin/env bash
# needs: lib.sh preflight.sh units.sh python.sh commands.py
#
# Purpose: report the backups of each source, the units that take them, and the backup volume.
# Inputs: SOURCES (names).

main() {
  { echo "$RECEIVER_UNIT" && list_units; } | report_stopped
  report_outdated
  report_data_disks "$VOLUME"
  run_python commands.report_status
}

main "$@" </dev/null
