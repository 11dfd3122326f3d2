#!/usr/bin/env bash
# shellcheck disable=SC2034 # used by write-probe.sh
# needs: lib.sh system.sh preflight.sh services.sh mariadb/mariadb.sh mariadb/driver.py write-probe.sh
#
# Purpose: write through each proxy while the writer changes, and report the outage and lost writes.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE?
# Changes: package python3-pymysql; a transient unit and a directory in /run on this host and the table keybuzz_probe_proxies,
#          which stop removes.

PROBE_CHECK=entry
PROBE_PACKAGES=(python3-pymysql)
PROBE_SETTINGS=("user=$APP" "database=$APP_SCHEMA" "port=$MARIADB_PORT" endpoints=proxies)

main() { run_write_probe proxysql; }

main "$@" </dev/null
