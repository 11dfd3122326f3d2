#!/usr/bin/env bash
# needs: lib.sh python.sh commands.py
#
# Purpose: run a timer's job now.
# Inputs: JOB (backup or restore-test), SOURCES (names).

main() { run_python commands.run_jobs "$KEYBUZZ_MODE" "$JOB" "${SOURCES[@]}"; }

main "$@" </dev/null
