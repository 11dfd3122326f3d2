#!/usr/bin/env bash
# needs: lib.sh mariadb/mariadb.sh proxy_status.py
#
# Purpose: report how this ProxySQL sees the nodes, and which node serves applications.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ADMIN_PASSWORD?

main() {
  run_python proxy_status.report "$BALANCER_ADDRESS" "${PROXY_ADDRESSES[@]}"
}

main "$@" </dev/null
