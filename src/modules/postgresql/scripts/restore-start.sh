#!/usr/bin/env bash
# needs: lib.sh source.sh scram.py
#
# Purpose: start PostgreSQL with the restored data on SEED. The other nodes only start Patroni, for RAFT's majority.
# Secrets: APP_USER? APP_PASSWORD?
# Changes: the data directory, Patroni's keys in etcd, and passwords that have changed since the backup.

# The data has the passwords of its time, and Patroni can't manage a server that rejects its own.
reset_passwords() {
  local statements replicator
  replicator=$(patroni_setting postgresql.authentication.replication.username)
  # shellcheck disable=SC2034 # read by its name
  REPLICATOR_PASSWORD=$(patroni_setting postgresql.authentication.replication.password)
  SECRET_NAMES+=(REPLICATOR_PASSWORD)
  statements=$(run_python scram.print_resets "$CLIENT_USER=APP_PASSWORD" "$SUPERUSER=ADMIN_PASSWORD" "$replicator=REPLICATOR_PASSWORD" \
    <"$DATA/.restore/verifiers.json")
  if [[ -z $statements ]]; then return 0; fi
  as_owner 300 "$POSTGRES_PROGRAM" --single -D "$DIRECTORY/.restore" -c "data_directory=$DIRECTORY/.restore" -c exit_on_error=on \
    -c synchronous_commit=local -c default_transaction_read_only=off -c log_min_error_statement=panic -c log_statement=none postgres \
    <<<"$statements" >/dev/null ||
    fail "Could not set the passwords in the restored data." "See the log for the cause, then resume the run."
}

prepare_node() {
  start_patroni
  read_layout || fail "Can't read the configuration file of Patroni." "See logs $HOST $SERVICE."
  reset_passwords
  # The old settings stay in patroni.dynamic.json. While the old primary's lock lasts, patronictl asks one more question, and fails.
  if [[ $RUNNING_STORE != raft ]] && ! wait_for 90 run_python node.remove_cluster; then
    fail "Could not remove the old cluster from Patroni's store." "See the log for the cause, then resume the run."
  fi
}

# A container only sees what is inside the data directory. Each part can be repeated after a crash.
install_data() {
  if [[ -d $DATA.restore ]]; then
    install -d -m 0700 -o "${OWNER%:*}" -g "${OWNER#*:}" -- "$DATA/.restore"
    move_entries "$DATA.restore" "$DATA/.restore"
    rmdir -- "$DATA.restore"
  fi
  if [[ ! -d $DATA/.restore/global ]]; then fail "The restored data is no longer on $HOST." "Abandon the run, and restore again."; fi
  if is_cluster && [[ -f $DATA/.restore/verifiers.json ]]; then prepare_node; fi
  rm -f -- "$DATA/.restore/verifiers.json"
  service_stop
  move_entries "$DATA/.restore" "$DATA" ! -name global
  move_entries "$DATA/.restore" "$DATA"
}

is_writable() {
  if is_cluster; then
    is_primary "$ADDRESS"
  else
    [[ $(ask_admin <<<'select pg_is_in_recovery()' 2>/dev/null) == f ]]
  fi
}

is_open() { [[ $(http_code "$ADDRESS" "$PATRONI_PORT" /health) == 200 ]]; }

await_primary() {
  if is_cluster; then
    wait_for 300 is_open || return 1
    if ! is_writable; then run_python node.ask_to_promote; fi
  fi
  wait_for 300 is_writable
}

main() {
  if [[ $HOST == "$SEED" ]]; then change data postgresql "started with the restored data"; fi
  if ! applying; then return 0; fi
  recall_layout
  if [[ $HOST != "$SEED" ]]; then
    start_patroni
    return 0
  fi
  if [[ ! -d $DATA/global ]]; then install_data; fi
  rm -df -- "$DATA/.restore" "$DATA/$PLACEHOLDER" "$RESTORE_FILE"
  tell_service start
  if ! await_primary; then tell_service fail "start with the restored data"; fi
}

main "$@" </dev/null
