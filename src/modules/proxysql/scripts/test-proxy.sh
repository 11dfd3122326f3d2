#!/usr/bin/env bash
# needs: lib.sh preflight.sh services.sh mariadb/mariadb.sh mariadb/test-row.sh
#
# Purpose: write a row through this host's ProxySQL, read it on every node, and clean up.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE?
# Changes: those of test-row.sh.

main() {
  TEST_FIX="See status proxysql." test_row
  check probe pass "$WRITER" "Wrote a row on $WRITER through ProxySQL, read it on all ${#SERVER_ADDRESSES[@]} nodes, deleted it"
}

main "$@" </dev/null
