#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh perl.sh http.sh postgresql.sh etcd.sh
#
# Purpose: uninstall PostgreSQL, Patroni and their etcd from this host; the data is kept under another name.
# Changes: Patroni (with PostgreSQL) and our etcd are stopped and disabled, our configuration is removed, the
#          directories of the data, RAFT and etcd are moved aside. Packages stay.
# Exit codes: 0 done, also when nothing was there; 64 usage error, 69 not ours: nothing was changed; 1 failed.
# Safe to repeat: yes.

FILES=("$PATRONI_FILE" /var/lib/postgresql/pgpass)

# remove_etcd: only ours; also one left beside RAFT by an unfinished migration.
remove_etcd() {
  if [[ $(state_of "$ETCD_FILE" etcd-server '^# Written by keybuzz') != ours ]]; then return 0; fi
  stop_for_good "$ETCD_UNIT"
  move_aside "$ETCD_DATA"
  remove_file "$ETCD_FILE"
  remove_drop_ins "$ETCD_UNIT"
}

main() {
  local state file
  state=$(state_of "$PATRONI_FILE" patroni '^# Written by keybuzz')
  if [[ $state == foreign || ($state != ours && -n $(listener_of "$POSTGRES_PORT")) ]]; then
    refuse "PostgreSQL on this host was not deployed by KeyBuzz." "Uninstall it by hand."
  fi
  stop_for_good "$PATRONI_UNIT"
  move_aside "$POSTGRES_DATA"
  move_aside "$RAFT_DATA"
  remove_etcd
  if [[ $state == ours ]]; then
    for file in "${FILES[@]}"; do remove_file "$file"; done
    remove_drop_ins "$PATRONI_UNIT"
    if applying; then systemctl daemon-reload; fi
  fi
}

main "$@" </dev/null
