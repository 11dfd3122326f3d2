#!/usr/bin/env bash
# needs: lib.sh system.sh postgresql.sh
#
# Purpose: move aside what RAFT left on this host, once it uses etcd.
# Changes: RAFT's directory is moved aside. Packages stay.

main() {
  if applying && [[ $(read_store) != etcd3 ]]; then
    refuse "Patroni on this host does not use etcd." "See the steps before this one."
  fi
  move_aside "$RAFT_DATA"
}

main "$@" </dev/null
