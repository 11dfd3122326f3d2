#!/usr/bin/env bash
# needs: lib.sh
#
# Purpose: report the host's name, address, private route and unreachable peers, to compare with the inventory.

# Timeout for a connection to a host in the same network, s.
PEER_SECONDS=3

# unreachable_peers: prints those whose sshd accepts no connection, one a line. It tries all at the same time.
unreachable_peers() {
  local peer
  for peer in "${PEER_ADDRESSES[@]}"; do
    # shellcheck disable=SC2016 # The other bash expands it.
    { timeout "$PEER_SECONDS" bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$peer" "$SSH_PORT" 2>/dev/null || printf '%s\n' "$peer"; } &
  done
  wait
}

main() {
  fact name "$(cat /proc/sys/kernel/hostname)"
  if [[ -n $(ip -o address show to "$ADDRESS") ]]; then fact address yes; else fact address no; fi
  # The source address of packets to another host: the host's private one if the private route exists.
  fact route.source "$(ip -j route get "$NEXT_ADDRESS" 2>/dev/null | grep -oE '"prefsrc":"[0-9.]+"' | cut -d '"' -f 4 || true)"
  fact peers.unreachable "$(unreachable_peers | sort | paste -s -d ,)"
}

main "$@" </dev/null
