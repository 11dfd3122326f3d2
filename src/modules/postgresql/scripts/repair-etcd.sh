#!/usr/bin/env bash
# needs: lib.sh preflight.sh postgresql.sh etcd.sh etcd_admin.py
#
# Purpose: free space in Patroni's etcd on all nodes, and clear its alarm.
# Secrets: ETCD_ROOT_PASSWORD?
# Changes: saves a snapshot on this host, then discards the old versions of etcd's keys.

SNAPSHOTS=/var/lib/keybuzz/etcd-snapshots

main() {
  local size
  size=$(number "$(run_python etcd_admin.print_size "$ADDRESS" "$ETCD_PORT")") ||
    refuse "Can't log in to etcd as root." "Set ETCD_ROOT_PASSWORD in postgresql.env, then try again."
  require_space "$SNAPSHOTS" "$((size / 1048576 + 1))"
  change directory "$SNAPSHOTS" "gets a snapshot of etcd"
  change store etcd "compacted and defragmented on each node, the leader last"
  if ! applying; then return 0; fi
  install -d -m 0700 -- "$SNAPSHOTS"
  run_python etcd_admin.save_snapshot "$ADDRESS" "$ETCD_PORT" "$SNAPSHOTS/$(date -u +%Y%m%dT%H%M%SZ).db" ||
    fail "Could not take a snapshot of etcd." "See the log for the cause, then resume the run."
  run_python etcd_admin.free_space "$ETCD_PORT" "${SERVER_ADDRESSES[@]}" ||
    fail "Could not compact etcd." "See the log for the cause, then resume the run."
}

main "$@" </dev/null
