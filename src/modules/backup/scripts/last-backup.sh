#!/usr/bin/env bash
# needs: lib.sh python.sh commands.py
#
# Purpose: back up the data that a restore is about to replace. It is no failure if the source is down.
# Inputs: SOURCE.

main() {
  change backup "$SOURCE" "backed up once more, if it still runs"
  if applying; then run_python commands.try_backup "$SOURCE"; fi
}

main "$@" </dev/null
