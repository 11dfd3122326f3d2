#!/usr/bin/env bash
# needs: lib.sh python.sh greetings.py
#
# Purpose: send a request to ports in their own protocol, and resolve names, as clients of the load balancers do.
# Changes: nothing; a request is only the protocol's greeting.

ask_name() {
  fact "dns.$1" "$(getent ahostsv4 "$1" | awk '{ print $1 }' | sort -u | paste -sd , || true)"
}

main() {
  local name
  for name in "${DNS_NAMES[@]}"; do ask_name "$name" & done
  run_python greetings.report "${ENDPOINTS[@]}"
  wait
}

main "$@" </dev/null
