#!/usr/bin/env bash
# needs: lib.sh python.sh ports.py
#
# Purpose: test before a deploy that this host reaches the cluster's ports on every other node.
# Inputs: WAIT_SECONDS (the timeout), OWN_PORTS (such as 6443 or 8472/udp), PEERS (name=address=port,port of each other node).
# Changes: nothing; listens on the cluster's free ports while it runs.

main() {
  run_python ports.test "$WAIT_SECONDS" "$ADDRESS" "${OWN_PORTS[*]}" "${PEERS[@]}"
}

main "$@" </dev/null
