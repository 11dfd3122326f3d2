#!/usr/bin/env bash
# needs: lib.sh postgresql.sh cluster.sh
#
# Purpose: on the primary's host, set up the cluster's settings, the applications' user and database, and pgvector.
# Secrets: POSTGRES_PASSWORD APP_PASSWORD PATRONI_PASSWORD
# Changes: Patroni's dynamic settings, a role, a database, an extension; nothing on the other hosts.

# sql <database> <statement>: sets ROWS to the result, or fails the script.
sql() {
  local status=0
  ROWS=$(ask_own_sql "$1" <<<"$2") || status=$?
  if ((status != 0)); then
    fail "This statement failed in PostgreSQL: ${2%%\'SCRAM*} (status $status)." \
      "Check that POSTGRES_PASSWORD is the cluster's password, and see PostgreSQL's log on the host."
  fi
}

ensure_cluster_settings() {
  local wanted reply differences name value
  wanted=$(cluster_settings)
  reply=$(ask_patroni "$ADDRESS" GET /config) || fail "Can't read the settings of Patroni." "See journalctl -u $PATRONI_UNIT."
  differences=$(settings_that_differ "$wanted" "${reply#*$'\n'}") ||
    fail "Can't read the settings of Patroni." "See journalctl -u $PATRONI_UNIT."
  if [[ -z $differences ]]; then return 0; fi
  while read -r name value; do
    change setting "patroni:$name" "$value"
  done <<<"$differences"
  if ! applying; then return 0; fi
  if ! patch_settings "$wanted"; then
    fail "Patroni rejected the settings: $PATCH_REPLY" "Check that PATRONI_PASSWORD is the cluster's password."
  fi
}

# The query returns one row: whether the role exists, whether it can log in, and its password's verifier.
ensure_role() {
  local exists can_login stored verifier
  sql postgres "select count(*), coalesce(bool_or(rolcanlogin), false), coalesce(max(rolpassword), '') from pg_authid where rolname = '$DATABASE'"
  IFS='|' read -r exists can_login stored <<<"$ROWS"
  verifier=$(scram_verifier "$stored" APP_PASSWORD)
  if [[ $can_login == t && -z $verifier ]]; then return 0; fi
  change role "$DATABASE" "can log in, password from the credentials file"
  if ! applying; then return 0; fi
  if [[ $exists == 0 ]]; then sql postgres "create role \"$DATABASE\""; fi
  if [[ -n $verifier ]]; then sql postgres "alter role \"$DATABASE\" password '$verifier'"; fi
  sql postgres "alter role \"$DATABASE\" login"
}

ensure_database() {
  sql postgres "select count(*) from pg_database where datname = '$DATABASE'"
  DATABASE_EXISTS=$ROWS
  if [[ $DATABASE_EXISTS == 1 ]]; then return 0; fi
  change database "$DATABASE" "owned by $DATABASE"
  if applying; then sql postgres "create database \"$DATABASE\" owner \"$DATABASE\""; fi
}

ensure_extension() {
  if [[ $DATABASE_EXISTS == 1 ]]; then
    sql "$DATABASE" "select count(*) from pg_extension where extname = 'vector'"
    if [[ $ROWS == 1 ]]; then return 0; fi
  fi
  change extension "$DATABASE:vector"
  if applying; then sql "$DATABASE" "create extension vector"; fi
}

# predict: without a primary yet, announces what the seed will get.
predict() {
  if [[ $HOST != "$SEED" ]]; then return 0; fi
  change role "$DATABASE" "can log in, password from the credentials file, predicted"
  change database "$DATABASE" "owned by $DATABASE, predicted"
  change extension "$DATABASE:vector" predicted
}

main() {
  if ! applying && ! has_primary; then
    predict
    return 0
  fi
  if ! wait_for 60 has_primary; then
    fail "There is no primary after 60 s." "See journalctl -u $PATRONI_UNIT on each node."
  fi
  if ! is_primary "$ADDRESS"; then return 0; fi
  log_in_as "$SUPERUSER" POSTGRES_PASSWORD
  ensure_cluster_settings
  ensure_role
  ensure_database
  ensure_extension
}

main "$@" </dev/null
