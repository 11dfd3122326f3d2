#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh mariadb.sh services.sh failover.sh
#
# Purpose: on the node that the plan chose, kill MariaDB without warning and check that the others take over;
#          recover-server.sh starts it again.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: MariaDB is killed; a drop-in in /run keeps systemd from restarting it until recover-server.sh removes it.
# Exit codes: 0 the others took over; 64 usage error, 69 refused, 1 failed.
# Safe to repeat: no; each run kills a node.

main() {
  local start
  offer_node
  change member "$SERVICE" "killed (SIGKILL), started again after the test${CONTAINER:+; may need a full copy (SST)}"
  if ! applying; then return 0; fi
  keep_stopped
  prepare_stop
  read -r start _ </proc/uptime
  service_kill "$MARIADB_PORT"
  await_others "$start" takeover
}

main "$@" </dev/null
