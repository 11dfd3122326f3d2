#!/usr/bin/env bash
# needs: lib.sh redis.sh restore.py
#
# Purpose: stop this host's Sentinel and Redis, put the fetched data in place, and make SEED their primary.
# Secrets: REDIS_PASSWORD
# Changes: moves Redis' files into before-restore-<date> in its data directory, and edits both configuration files.

main() {
  run_python restore.stop "$SEED" "$ADDRESS" "${SERVER_ADDRESSES[@]}"
}

main "$@" </dev/null
