#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh postgresql.sh migration.sh
#
# Purpose: resume Patroni, in the store that the primary uses.
# Secrets: PATRONI_PASSWORD
# Changes: Patroni's dynamic setting `pause`, in the store of this host's node; starts Patroni where it is enabled but
#          stopped. A node left behind in RAFT stays paused.

is_resumed() { [[ -n $(status_field "$ADDRESS" state) && $(status_field "$ADDRESS" pause) != true ]]; }
patroni_answers() { [[ -n $(status_field "$ADDRESS" state) ]]; }
# others_left_raft: then a node still in RAFT must stay paused; with a majority there it would elect a second primary.
others_left_raft() { [[ $(read_setting "$MIGRATION") == moved ]] || run_python rest_api.has_other_left_raft "$RAFT_PORT"; }
# store_is_reachable: Patroni can read its settings from it.
store_is_reachable() { [[ -n $(read_setting ttl) ]]; }
try_resume() {
  if store_is_reachable && [[ $(read_setting pause) == true ]]; then
    # Every node tries; the first one succeeds.
    patch_settings "{\"pause\": null, \"$MIGRATION\": null}" || true
  fi
  is_resumed
}

main() {
  if [[ -z $(read_store) ]]; then return 0; fi
  if ! applying; then
    if [[ $(read_store) == raft || $(read_setting pause) == true ]]; then
      change setting patroni:pause "off again, even after a failure"
    fi
    return 0
  fi
  if unit_is "$PATRONI_UNIT" enabled && ! unit_is "$PATRONI_UNIT" active; then
    change service "$PATRONI_UNIT" start
    systemctl start "$PATRONI_UNIT"
  fi
  if ! wait_for 60 patroni_answers; then
    fail "Patroni on this host is not responding after 60 s." \
      "See journalctl -u $PATRONI_UNIT on the host, then resume the run."
  fi
  if [[ $(read_store) == raft ]] && others_left_raft; then
    fact left-paused "$HOST, which still uses RAFT: run migrate postgresql again to move it"
    return 0
  fi
  if ! wait_for 60 try_resume; then
    fail "Patroni on this host is still paused after 60 s." \
      "Fix dcs-quorum first (see status postgresql), then resume the run."
  fi
}

main "$@" </dev/null
