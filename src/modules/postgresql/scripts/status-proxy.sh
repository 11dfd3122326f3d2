#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh postgresql.sh layout.sh start-error.sh sql_status.py
#
# Purpose: report which PostgreSQL answers at each endpoint of this host: 5432 (writes), 5433 (reads), 6432 (PgBouncer).
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE?

# report_stopped <endpoint> <port>: with the error of its service, if that can't start.
report_stopped() {
  local unit=haproxy.service
  fact "$1" stopped
  if [[ $1 == pooler ]]; then unit=$POOLER_UNIT; fi
  find_service "$2" "$unit"
  # Their last lines only sum up.
  report_start_error "$1" 'ALERT.*(parsing|cannot bind)| ERROR '
}

main() {
  local endpoint listening=()
  for endpoint in "write=$POSTGRES_PORT" "read=$REPLICA_PORT" "pooler=$POOLER_PORT"; do
    if listens "${endpoint#*=}"; then
      listening+=("$endpoint")
    elif lacks_endpoint "${endpoint#*=}"; then
      fact "${endpoint%=*}" absent
    else
      report_stopped "${endpoint%=*}" "${endpoint#*=}"
    fi
  done
  run_python sql_status.report_endpoints "$ADDRESS" "$CLIENT_USER" APP_PASSWORD "$CLIENT_DATABASE" "${listening[@]}"
}

main "$@" </dev/null
