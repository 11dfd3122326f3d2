# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this one
# needs: preflight.sh http.sh json_values.py rest_api.py sql_client.py
#
# Purpose: talk to PostgreSQL and Patroni from shell, and give the Python code its inputs.

POSTGRES_PORT=5432
REPLICA_PORT=5433
POOLER_PORT=6432
PATRONI_PORT=8008
RAFT_PORT=7000
POSTGRES_HOME=/opt/keybuzz/postgresql
POSTGRES_DATA=$POSTGRES_HOME/data
RAFT_DATA=$POSTGRES_HOME/raft
PATRONI_UNIT=patroni.service
PATRONI_FILE=/etc/patroni/config.yml
# Names the data directory while a rebuild keeps Patroni stopped.
REBUILD_FILE=/var/lib/keybuzz/postgresql.rebuild
# Exists while a restore keeps this node without data.
RESTORE_FILE=/var/lib/keybuzz/postgresql.restore
# In a data directory that is otherwise empty, it keeps Patroni and Docker's image from creating a cluster, even after a reboot.
PLACEHOLDER=keybuzz-restore-in-progress
POOLER_UNIT=pgbouncer.service
FRAGMENT=30-postgresql.cfg
WRITE_BACKEND=be_postgresql_primary
SUPERUSER=postgres
REPLICATION_USER=replicator
BACKUP_USER=keybuzz_backup
PATRONI_USER=keybuzz
# The user and database for the endpoints. Only the credentials of an adopted cluster have these names.
CLIENT_USER=${APP_USER:-$DATABASE}
CLIENT_DATABASE=${APP_DATABASE:-$DATABASE}

PYTHON_INPUTS=(host "$HOST" address "$ADDRESS" nodes "${SERVER_ADDRESSES[*]}" user "$CLIENT_USER" database "$CLIENT_DATABASE")

# read_store: raft or etcd3, from this host's Patroni configuration; nothing when we didn't write it.
read_store() {
  if is_ours "$PATRONI_FILE"; then sed -nE 's/^(raft|etcd3):$/\1/p' "$PATRONI_FILE"; fi
}

# patroni_responds <address>: with any status.
patroni_responds() { [[ -n $(http_code "$1" "$PATRONI_PORT" /liveness) ]]; }

# node_store: prints this node's store. A new node gets STORE, which the worker has chosen.
node_store() { read_store | grep . || printf '%s' "$STORE"; }

require_store() {
  if [[ -z $(node_store) ]]; then
    refuse "KeyBuzz can't tell whether the other nodes use RAFT or etcd." "See status postgresql, then try again."
  fi
}

# require_same_cluster <file> <text before the name>: refuses when we wrote the file for a cluster of another name. Under a
# new name Patroni would find an empty store, and each node could become a primary.
require_same_cluster() {
  local present
  if ! is_ours "$1"; then return 0; fi
  present=$(sed -n "s/^$2//p" "$1")
  if [[ -z $present || $present == "$CLUSTER" ]]; then return 0; fi
  refuse "This host belongs to the cluster $present, not $CLUSTER, and a cluster can't be renamed." \
    "Set postgresql.cluster to $present in platform.yaml."
}

# ask_patroni <address> <method> <path>: like http_ask, with the body on stdin; everything but GET is authenticated.
ask_patroni() {
  if [[ $2 == GET ]]; then
    http_ask "$1" "$PATRONI_PORT" "$2" "$3" </dev/null
  else
    http_ask "$1" "$PATRONI_PORT" "$2" "$3" "$PATRONI_USER" PATRONI_PASSWORD
  fi
}

# patch_settings <JSON>: changes Patroni's dynamic settings. Sets PATCH_REPLY, and fails when Patroni rejects them.
patch_settings() {
  PATCH_REPLY=$(ask_patroni "$ADDRESS" PATCH /config <<<"$1") || PATCH_REPLY=none
  [[ ${PATCH_REPLY%%$'\n'*} == 200 ]]
}

# patroni_field <address> <path> <key>...: the value at these keys of a GET; nothing when it is missing. Fails without an answer.
patroni_field() { run_python rest_api.print_field "$@"; }

# is_primary <address>...: succeeds if one of these nodes runs as the primary and holds Patroni's lock.
is_primary() { run_python rest_api.any_answers_ok /primary "$@"; }

has_primary() { is_primary "${SERVER_ADDRESSES[@]}"; }

# node_healthy: succeeds if this host's node is the primary, or a replica that accepts reads.
node_healthy() { run_python rest_api.any_answers_ok '/primary /replica' "$ADDRESS"; }

# log_in_as <user> <name of the secret>: for ask_sql.
log_in_as() { SQL_USER=$1 SQL_SECRET=$2; }

# ask_sql <address> <port> [<database>]: runs the SQL on stdin as one transaction; prints one row per line, with columns
# separated by `|`. Status 2: no session; 3: refused, or an error in the SQL; 4: wrong password; 124: timeout.
ask_sql() { run_python sql_client.ask "$1" "$2" "$SQL_USER" "$SQL_SECRET" "${3:-$CLIENT_DATABASE}"; }

# ask_own_sql <database>: on this host's PostgreSQL.
ask_own_sql() { ask_sql "$ADDRESS" "$POSTGRES_PORT" "$1"; }

# takes_writes <address> <port>
takes_writes() { [[ $(ask_sql "$1" "$2" <<<'select pg_is_in_recovery()') == f ]]; }

# ask_primary <statement>: like ask_sql, on the node that holds Patroni's lock.
ask_primary() { ask_sql "$(run_python rest_api.find_primary)" "$POSTGRES_PORT" <<<"$1"; }
