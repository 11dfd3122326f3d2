#!/usr/bin/env bash
# needs: lib.sh source.sh roles.py
#
# Purpose: start this host's Redis with the restored data, or its Sentinel. SEED is the primary, whatever the arguments say.
# Inputs: PROGRAM (redis or sentinel).
# Secrets: REDIS_PASSWORD

start_redis() {
  permit_start
  release_service redis
  run_python roles.join_restored "$ADDRESS" "${SERVER_ADDRESSES[0]}"
}

start_sentinel() {
  release_service sentinel
  if ! wait_for 60 listens "$SENTINEL_PORT"; then fail_service start; fi
}

main() {
  if applying; then recall_layout "$PROGRAM"; else find_layout "$PROGRAM"; fi
  change service "$SERVICE" start
  if ! applying; then return 0; fi
  if [[ $PROGRAM == sentinel ]]; then start_sentinel; else start_redis; fi
}

main "$@" </dev/null
