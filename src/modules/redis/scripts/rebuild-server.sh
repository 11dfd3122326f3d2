#!/usr/bin/env bash
# needs: lib.sh python.sh repair.py
#
# Purpose: give this host's Redis, whose files are damaged, a new copy from the primary.
# Inputs: ACTION (`set-aside`, then `copy`), PRIMARY (the address of the node that the worker has chosen).
# Secrets: REDIS_PASSWORD SENTINEL_PASSWORD?
# Changes: stops Redis, moves its files into damaged-<date> in its data directory, and starts it as a replica.

main() {
  run_python repair.rebuild "$ACTION" "$ADDRESS" "$PRIMARY" "${SERVER_ADDRESSES[@]}"
}

main "$@" </dev/null
