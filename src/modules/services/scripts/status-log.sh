#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh list.sh
#
# Purpose: print the end of a service's log.
# Arguments: <name of a container or unit> <number of lines>
# Secrets: none; the worker redacts those in the log.
# Changes: nothing.
# Exit codes: 0 done, 64 wrong use, 69 refused: no such service, 1 failed.
# Safe to repeat: yes.

main() {
  need_args 2 "$@"
  use_named "$1"
  # Without colours, which could also separate a password from its label.
  if ! service_logs "$2" | sed 's/\x1b\[[0-9;]*m//g'; then fail "Can't read the log of $SERVICE." "Read it on the host."; fi
}

main "$@" </dev/null
