#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh list.sh
#
# Purpose: print the end of a service's log. The worker redacts the secrets in it.
# Inputs: SERVICE_NAME (of a container or unit), LOG_LINES (how many)

main() {
  use_named "$SERVICE_NAME"
  # Without colours, which could also separate a password from its label.
  if ! service_logs "$LOG_LINES" | sed 's/\x1b\[[0-9;]*m//g'; then fail "Can't read the log of $SERVICE." "Read it on the host."; fi
}

main "$@" </dev/null
