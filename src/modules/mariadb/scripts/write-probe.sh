#!/usr/bin/env bash
# shellcheck disable=SC2034 # used by write-probe.sh
# needs: lib.sh system.sh preflight.sh services.sh mariadb.sh driver.py write-probe.sh
#
# Purpose: write on every node while a node leaves, and report the outage and lost writes.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE?
# Changes: package python3-pymysql; a transient unit and a directory in /run on this host and the table keybuzz_probe_nodes,
#          which stop removes.

PROBE_CHECK=ready
PROBE_PACKAGES=(python3-pymysql)
PROBE_SETTINGS=("user=$APP" "database=$APP_SCHEMA" "port=$MARIADB_PORT" endpoints=nodes)

main() { run_write_probe mariadb; }

main "$@" </dev/null
