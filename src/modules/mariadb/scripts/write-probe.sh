#!/usr/bin/env bash
# shellcheck disable=SC2034 # used by write-probe.sh
# needs: lib.sh system.sh preflight.sh services.sh mariadb.sh perl.sh write-probe.sh sql-probe.sh
#
# Purpose: write on every node during a failover or drill, and report the outage and lost writes.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE?
# Changes: package mariadb-client; a transient unit and a directory in /run on this host and the table keybuzz_probe, which stop
#          removes.

PROBE_CHECK=ready
# Clients of the stopped node move to another.
PROBE_APART=1

main() { run_write_probe mariadb; }

main "$@" </dev/null
