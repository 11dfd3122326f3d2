#!/usr/bin/env bash
# needs: lib.sh python.sh round_trip.py
#
# Purpose: test that a write through this HAProxy reaches the primary that the Sentinels report.
# Secrets: REDIS_PASSWORD SENTINEL_PASSWORD?
# Changes: one key `keybuzz:probe:<own name>:<random>`, which is deleted at the end and expires after 60 s.

main() {
  run_python round_trip.test "$HOST" "$ADDRESS" "${SERVER_ADDRESSES[@]}"
}

main "$@" </dev/null
