#!/usr/bin/env bash
# needs: lib.sh preflight.sh services.sh mariadb.sh test-row.sh
#
# Purpose: write a row on this host, read it on every node, and clean up.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE?
# Changes: those of test-row.sh.

main() {
  find_mariadb
  TEST_FIX="See status mariadb." test_row
  check probe pass "$HOST" "Wrote a row on $HOST, read it on all ${#SERVER_ADDRESSES[@]} nodes, deleted it"
}

main "$@" </dev/null
