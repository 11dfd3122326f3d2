#!/usr/bin/env bash
# needs: lib.sh postgresql.sh proxy.py
#
# Purpose: report which PostgreSQL answers at each endpoint of this host: 5432 (writes), 5433 (reads), 6432 (PgBouncer).
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE?

main() {
  run_python proxy.report
}

main "$@" </dev/null
