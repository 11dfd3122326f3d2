#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh mariadb/mariadb.sh services.sh mariadb/failover.sh proxysql.sh failover.sh
#
# Purpose: if this host is the writer, kill MariaDB without warning and check that the proxies switch to another node.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: MariaDB is killed; a drop-in in /run keeps systemd from restarting it until recover-server.sh removes it.
# Exit codes: 0 there is a new writer, or this host was not the writer; 64 usage error, 69 refused, 1 failed.
# Safe to repeat: no; each run kills a writer.

main() {
  local start
  find_mariadb
  if ! is_writer; then return 0; fi
  require_service "$MARIADB_PORT"
  change member "$SERVICE" "killed (SIGKILL), started again after the test"
  if ! applying; then return 0; fi
  keep_stopped
  prepare_stop
  read -r start _ </proc/uptime
  service_kill "$MARIADB_PORT"
  # The proxies switch at once, but no node takes writes until the others have dropped this one from the cluster. If it started
  # before that, they would have to form the cluster again, and writes would stall for some seconds more.
  await_others "$start" others
  await_writer "$start" takeover
}

main "$@" </dev/null
