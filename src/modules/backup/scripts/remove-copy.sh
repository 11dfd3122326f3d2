#!/usr/bin/env bash
# needs: lib.sh python.sh commands.py
#
# Purpose: remove the scratch copy that a restore has made.
# Inputs: SOURCE.

main() { if applying; then run_python commands.remove_copy "$SOURCE"; fi; }

main "$@" </dev/null
