#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh mariadb/mariadb.sh services.sh mariadb/failover.sh proxysql.sh failover.sh
#
# Purpose: if this host is the writer, make the proxies switch to another node; this one stays in the cluster.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: wsrep_desync is ON until recover-server.sh resets it: ProxySQL ends its sessions with such a node and routes nobody there.
# Exit codes: 0 there is a new writer, or this host was not the writer; 64 usage error, 69 refused, 1 failed.
# Safe to repeat: no; each run moves the writer.

main() {
  local start
  find_mariadb
  if ! is_writer; then return 0; fi
  change member "$HOST" "no longer the writer; its sessions end"
  if ! applying; then return 0; fi
  read -r start _ </proc/uptime
  if ! desync ON; then
    fail "Can't set wsrep_desync as root on this host." "Check that root can log in with mariadb, and see journalctl -u mariadb."
  fi
  await_writer "$start" switch
}

main "$@" </dev/null
