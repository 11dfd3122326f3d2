#!/usr/bin/env bash
# needs: lib.sh python.sh half_open.py
#
# Purpose: report which ports of a cluster accept a connection from this host, without the services noticing it.
# Inputs: TARGETS (address=port,port of each host).
# Changes: nothing.

main() {
  run_python half_open.report "${TARGETS[@]}"
}

main "$@" </dev/null
