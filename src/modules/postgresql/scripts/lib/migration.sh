# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this one
# Purpose: queries and state shared by the scripts that migrate from RAFT to etcd.
# Changes: set_setting: Patroni's dynamic settings, in the store of this host's node.

# Our own key in Patroni's dynamic settings, which Patroni ignores: `pausing`, then `moved` once the primary has left
# RAFT. From then on, nodes still in RAFT must stay paused: they would elect a second primary.
MIGRATION=keybuzz_migration

require_ours() {
  if [[ -z $(read_store) ]]; then
    refuse "Patroni on this host was not configured by KeyBuzz." "Migrate it by hand."
  fi
}

# is_primary_here: this host's PostgreSQL is not in recovery, whatever Patroni reports.
is_primary_here() {
  log_in_as "$SUPERUSER" POSTGRES_PASSWORD
  [[ $(ask_own_sql postgres <<<'select pg_is_in_recovery()') == f ]]
}

# status_field <address> <key>: the value in GET /patroni of that node; nothing when it does not answer.
status_field() { patroni_field "$1" /patroni "$2" || true; }

# read_setting <key>: the dynamic setting as seen by this host's node.
read_setting() { patroni_field "$ADDRESS" /config "$1" || true; }

# set_setting <JSON>: retries, as another node may be changing the settings, then fails the script.
set_setting() {
  if ! wait_for 10 patch_settings "$1"; then
    fail "Patroni on this host rejected the settings $1: $PATCH_REPLY" \
      "See journalctl -u $PATRONI_UNIT, and check that PATRONI_PASSWORD is the cluster's password."
  fi
}
