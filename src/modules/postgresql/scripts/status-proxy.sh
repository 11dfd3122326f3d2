#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh postgresql.sh layout.sh sql_status.py
#
# Purpose: report which PostgreSQL answers at each endpoint of this host: 5432 (writes), 5433 (reads), 6432 (PgBouncer).
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE?

main() {
  local endpoint listening=()
  for endpoint in "write=$POSTGRES_PORT" "read=$REPLICA_PORT" "pooler=$POOLER_PORT"; do
    if listens "${endpoint#*=}"; then
      listening+=("$endpoint")
    elif lacks_endpoint "${endpoint#*=}"; then
      fact "${endpoint%=*}" absent
    else
      fact "${endpoint%=*}" stopped
    fi
  done
  run_python sql_status.report_endpoints "$ADDRESS" "$CLIENT_USER" APP_PASSWORD "$CLIENT_DATABASE" "${listening[@]}"
}

main "$@" </dev/null
