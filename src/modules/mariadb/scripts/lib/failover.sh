# shellcheck shell=bash
# Purpose: take a node out and bring it back, for the life cycles of MariaDB and ProxySQL.
# Changes: files in /run that mark the node's data and wsrep_desync; starts MariaDB, and a container for its client.

DATA_MARK_FILE=/run/keybuzz-mariadb.before
DESYNCED_FILE=/run/keybuzz-mariadb.desynced
NODES_BEFORE=''
SPARE_CLIENT=keybuzz-mariadb-client

# galera_status <address> <name>: a status variable of that node; nothing when it does not respond.
galera_status() { ask_mariadb "$1" "$MARIADB_PORT" '' <<<"show global status like '$2'" 2>/dev/null | cut -f 2; }

has_status() { [[ $(galera_status "$1" "$2") == "$3" ]]; }

remove_spare_client() { ask_docker rm --force --volumes "$SPARE_CLIENT" >/dev/null || true; }

# start_spare_client: the host's only client stops with MariaDB's container, so run one from the same image. It ends by itself.
start_spare_client() {
  remove_spare_client
  if ! docker run --detach --rm --name "$SPARE_CLIENT" --network host --no-healthcheck --volumes-from "$CONTAINER:ro" \
    --entrypoint sleep "$(inspect_container "$CONTAINER" '{{.Image}}')" 300 >/dev/null; then
    fail "Can't start a container for the MariaDB client, so MariaDB was not stopped." "See the log for the cause."
  fi
  # shellcheck disable=SC2034 # for run_mariadb
  CLIENT_CONTAINER=$SPARE_CLIENT
}

# prepare_stop: keeps what others_took_over and report_rejoin need once this node is down.
prepare_stop() {
  if [[ -n $CONTAINER ]]; then start_spare_client; fi
  NODES_BEFORE=$(galera_status "$ADDRESS" wsrep_incoming_addresses) || true
  data_mark >"$DATA_MARK_FILE"
}

# data_mark: changes with a full copy (SST), which replaces the file or, with rsync, overwrites it; not with IST or a plain start.
data_mark() { stat -c '%i %Y' -- "$(mariadb_directory)/mysql/db.frm" 2>/dev/null || true; }

# others_took_over: each other node has dropped this one and has quorum. The list must also have changed, because a cluster that
# we didn't install may never have had our addresses in it.
others_took_over() {
  local address nodes
  for address in "${SERVER_ADDRESSES[@]}"; do
    if [[ $address == "$ADDRESS" ]]; then continue; fi
    nodes=$(galera_status "$address" wsrep_incoming_addresses) || return 1
    if [[ $nodes == "$NODES_BEFORE" ]] || lists_node "$nodes" "$ADDRESS"; then return 1; fi
    if ! has_status "$address" wsrep_cluster_status Primary; then return 1; fi
  done
}

# report_rejoin <uptime when this node was started>
report_rejoin() {
  local before
  before=$(cat -- "$DATA_MARK_FILE" 2>/dev/null || true)
  rm -f -- "$DATA_MARK_FILE"
  if [[ -z $before ]]; then
    check rejoin warn "$(seconds_since "$1")s" "$HOST is in sync again, but it is unknown whether it needed a full copy"
  elif [[ $before == "$(data_mark)" ]]; then
    check rejoin pass "$(seconds_since "$1")s" "$HOST rejoined without a full copy (IST)"
  else
    check rejoin warn "$(seconds_since "$1")s" "$HOST needed a full copy to rejoin (SST): it lost its position, or gcache was too small"
  fi
}

# A unit's container is only found once it listens.
has_rejoined() {
  find_mariadb
  has_status "$ADDRESS" wsrep_local_state 4 && has_status "$ADDRESS" wsrep_ready ON && has_status "$ADDRESS" wsrep_cluster_status Primary
}

# desync <ON|OFF>: ProxySQL routes no clients to a desynced node. A file in /run tells bring_back to undo it.
desync() {
  if [[ $1 == ON ]]; then : >"$DESYNCED_FILE"; fi
  if ! ask_root <<<"set global wsrep_desync = $1" >/dev/null; then return 1; fi
  if [[ $1 == OFF ]]; then rm -f -- "$DESYNCED_FILE"; fi
}

# bring_back: starts MariaDB if it is stopped, undoes desync, and waits until the node is synced.
bring_back() {
  local start
  read -r start _ </proc/uptime
  remove_spare_client
  start_again "$MARIADB_PORT" "$MARIADB_UNIT"
  # A restart resets wsrep_desync.
  if ((STARTED > 0)); then rm -f -- "$DESYNCED_FILE"; fi
  if [[ -e $DESYNCED_FILE ]]; then
    change node "$SERVICE" "accepts clients again"
    if ! desync OFF; then fail "Can't reset wsrep_desync." "As root in MariaDB, run: set global wsrep_desync = OFF."; fi
  fi
  if ! wait_for 150 has_rejoined; then
    fail "MariaDB is running again, but not in sync after 150 s." "See logs $HOST $SERVICE."
  fi
  # After a failover of ProxySQL the node has not stopped, and a reboot has deleted the mark.
  if [[ -e $DATA_MARK_FILE ]]; then report_rejoin "$start"; fi
}
