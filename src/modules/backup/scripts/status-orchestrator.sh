#!/usr/bin/env bash
# needs: lib.sh units.sh python.sh commands.py
#
# Purpose: report the backups of KeyBuzz's own state, and the units that take them.

main() {
  list_units | report_stopped
  report_outdated
  run_python commands.report_status
}

main "$@" </dev/null
