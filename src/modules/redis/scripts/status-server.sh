#!/usr/bin/env bash
# needs: lib.sh python.sh status.py
#
# Purpose: report the state of this host's Redis and Sentinel. The worker compares the hosts.
# Secrets: REDIS_PASSWORD SENTINEL_PASSWORD?

main() {
  run_python status.report "$ADDRESS" "${SERVER_ADDRESSES[@]}"
}

main "$@" </dev/null
