#!/usr/bin/env bash
# needs: lib.sh postgresql.sh migration.sh
#
# Purpose: pause Patroni on all nodes, if this host is the primary and still uses RAFT.
# Secrets: POSTGRES_PASSWORD PATRONI_PASSWORD
# Changes: Patroni's dynamic setting `pause`, which migrate-resume.sh resets.

main() {
  require_ours
  if ! is_primary_here || [[ $(read_store) == etcd3 ]]; then return 0; fi
  if [[ $(status_field "$ADDRESS" pause) == true && $(read_setting "$MIGRATION") != pausing ]]; then
    refuse "Patroni was paused by hand." \
      "When that work is done, run patronictl -c $PATRONI_FILE resume, then try again."
  fi
  change setting patroni:pause "true, until all nodes use etcd"
  if ! applying; then return 0; fi
  set_setting "{\"pause\": true, \"$MIGRATION\": \"pausing\"}"
  if ! wait_for 60 run_python rest_api.are_all_paused; then
    fail "Patroni is not paused on every node after 60 s." "See not-paused in status postgresql."
  fi
}

main "$@" </dev/null
