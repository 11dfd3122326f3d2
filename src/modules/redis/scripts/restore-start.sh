#!/usr/bin/env bash
# needs: lib.sh redis.sh restore.py
#
# Purpose: start this host's Redis with the restored data, or its Sentinel. SEED is the primary, whatever the arguments say.
# Inputs: PROGRAM (redis or sentinel).
# Secrets: REDIS_PASSWORD

main() {
  if applying && [[ $PROGRAM == redis ]]; then permit_start; fi
  run_python restore.start "$PROGRAM" "$ADDRESS" "${SERVER_ADDRESSES[0]}"
}

main "$@" </dev/null
