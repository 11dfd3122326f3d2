#!/usr/bin/env bash
# needs: lib.sh python.sh proxy.py
#
# Purpose: report which Redis answers behind port 6379 of this HAProxy, whether it would follow a failover, and the state of its timer.
# Secrets: REDIS_PASSWORD

main() {
  run_python proxy.report "$ADDRESS" "${SERVERS[@]}"
}

main "$@" </dev/null
