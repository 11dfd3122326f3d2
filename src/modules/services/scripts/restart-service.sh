#!/usr/bin/env bash
# needs: lib.sh python.sh restart.py
#
# Purpose: restart a service, or start it if it is stopped, and report whether it stays up.
# Inputs: SERVICE_NAME (of a container or unit)
# Changes: the service; no file.

main() {
  run_python restart.restart "$SERVICE_NAME"
}

main "$@" </dev/null
