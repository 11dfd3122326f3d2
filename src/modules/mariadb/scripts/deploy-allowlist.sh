#!/usr/bin/env bash
# needs: lib.sh mariadb.sh deploy.py
#
# Purpose: let this node admit only the addresses in ALLOWLIST, if the node is running.
# Changes: the node's table mysql.wsrep_allowlist.

main() {
  run_python deploy.update_allowlist "${ALLOWLIST[@]}"
}

main "$@" </dev/null
