#!/usr/bin/env bash
# needs: lib.sh python.sh repair.py
#
# Purpose: do this host's share of one step in starting a cluster that has no confirmed primary.
# Inputs: ACTION (the step's ID), and the worker's choice: PRIMARY_HOST and PRIMARY (the primary's name and address), REPLICAS
#   (the names of the other nodes that can start) and EPOCH (a number above that of every failover so far).
# Secrets: REDIS_PASSWORD SENTINEL_PASSWORD?
# Changes: stops Sentinel and Redis, names the primary in their files, keeps a replica's data files, and starts both again.

main() {
  run_python repair.start "$ACTION" "$HOST" "$ADDRESS" "$PRIMARY_HOST" "$PRIMARY" "${REPLICAS[*]}" "$EPOCH" "${SERVER_ADDRESSES[@]}"
}

main "$@" </dev/null
