#!/usr/bin/env bash
# needs: lib.sh python.sh commands.py
#
# Purpose: start the first backup of restored data. The run doesn't wait for it, as its locks would hold up a failover.
# Inputs: SOURCE.

main() {
  change backup "$SOURCE" "backed up again; the earlier backups stay"
  if applying; then run_python commands.start_backup "$SOURCE"; fi
}

main "$@" </dev/null
