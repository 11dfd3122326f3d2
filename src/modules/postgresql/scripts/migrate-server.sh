#!/usr/bin/env bash
# needs: lib.sh system.sh postgresql.sh etcd.sh cluster.sh server.sh migration.sh
#
# Purpose: move this host's node from RAFT to etcd while PostgreSQL keeps running.
# Inputs: PART (which role to move: primary or replica).
# Secrets: POSTGRES_PASSWORD REPLICATION_PASSWORD PATRONI_PASSWORD RAFT_PASSWORD ETCD_PASSWORD
# Changes: package python3-etcd, /etc/patroni/config.yml; Patroni is restarted. A primary that doesn't get etcd's lock
#          returns to RAFT.

SERVER_SQL="select pg_postmaster_start_time(), case when pg_is_in_recovery() then '-' else
  substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8) end"

# has_role: in its store, Patroni finds this node and exactly one primary, and this node has its expected role.
has_role() { run_python rest_api.has_role "$ADDRESS" "$HOST" "$PART"; }

in_store() { unit_is "$PATRONI_UNIT" active && has_role && node_healthy; }

is_paused() { [[ $(status_field "$ADDRESS" pause) == true ]]; }

# Without the pause, Patroni would stop PostgreSQL when it ends.
require_pause() {
  if unit_is "$PATRONI_UNIT" active && ! wait_for 20 is_paused; then
    fail "Patroni on this host is not paused, so its restart would stop PostgreSQL." \
      "Run migrate postgresql again: it pauses Patroni first."
  fi
}

restart_patroni() {
  change service "$PATRONI_UNIT" "restarted, PostgreSQL keeps running"
  if applying; then systemctl restart "$PATRONI_UNIT" || true; fi
}

# back_to_raft: undoes the move of the primary.
back_to_raft() {
  ensure_patroni_config raft
  restart_patroni
  clear_pending "$MIGRATION"
  if wait_for 60 in_store; then set_setting "{\"$MIGRATION\": \"pausing\"}"; fi
}

move_node() {
  local before
  require_pause
  before=$(ask_own_sql postgres <<<"$SERVER_SQL") || fail "PostgreSQL on this host is not responding." "See status postgresql."
  if [[ $PART == primary ]]; then set_setting "{\"$MIGRATION\": \"moved\"}"; fi
  note_pending "$MIGRATION" restart
  ensure_patroni_config etcd3
  restart_patroni
  if ! wait_for 60 in_store; then
    journalctl --no-pager -q -n 20 -u "$PATRONI_UNIT" || true
    if [[ $PART == primary ]]; then back_to_raft; fi
    fail "PostgreSQL on this host is not $PART in etcd 60 s after the restart of Patroni." \
      "Fix the cause (Patroni's last lines are in the log), then run migrate postgresql again."
  fi
  if [[ $(ask_own_sql postgres <<<"$SERVER_SQL") != "$before" ]]; then
    fail "PostgreSQL on this host was restarted or has changed its timeline." "See journalctl -u $PATRONI_UNIT."
  fi
  clear_pending "$MIGRATION"
}

main() {
  local role=replica
  require_ours
  if is_primary_here; then role=primary; fi
  if [[ $role != "$PART" ]]; then return 0; fi
  # A pending restart means that an earlier migration stopped before it restarted Patroni. The restart is noted under
  # $MIGRATION instead of Patroni's unit, so that a deploy doesn't restart Patroni.
  if [[ $(read_store) == etcd3 && $(read_pending "$MIGRATION") != restart ]]; then return 0; fi
  require_same_settings
  ensure_store_packages etcd3
  if applying; then
    move_node
  else
    ensure_patroni_config etcd3
    restart_patroni
  fi
}

main "$@" </dev/null
