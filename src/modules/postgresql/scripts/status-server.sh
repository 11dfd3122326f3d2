#!/usr/bin/env bash
# needs: lib.sh postgresql.sh status.py inside_patroni.py
#
# Purpose: report the state of this host's Patroni, PostgreSQL and store. The worker compares the hosts.
# Secrets: POSTGRES_PASSWORD APP_DATABASE?

main() {
  run_python status.report
}

main "$@" </dev/null
