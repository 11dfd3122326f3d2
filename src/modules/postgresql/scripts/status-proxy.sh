#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh perl.sh http.sh postgresql.sh layout.sh
#
# Purpose: report which PostgreSQL answers at each endpoint of this host: 5432 (writes), 5433 (reads), 6432 (PgBouncer).
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE?

# report_endpoint <fact> <port>: the node that answers, and whether it is in recovery.
report_endpoint() {
  local reply status=0
  if ! listens "$2"; then
    if lacks_endpoint "$2"; then fact "$1" absent; else fact "$1" stopped; fi
    return 0
  fi
  reply=$(ask_sql "$ADDRESS" "$2" <<<"select host(inet_server_addr()), pg_is_in_recovery()") || status=$?
  fact "$1" "$(sql_word "$status")"
  if ((status != 0)); then return 0; fi
  fact "$1.node" "${reply%|*}"
  fact "$1.recovery" "${reply#*|}"
}

main() {
  log_in_as "$CLIENT_USER" APP_PASSWORD
  report_endpoint write "$POSTGRES_PORT"
  report_endpoint read "$REPLICA_PORT"
  report_endpoint pooler "$POOLER_PORT"
}

main "$@" </dev/null
