# shellcheck shell=bash
# Purpose: take a node out for a failover or drill, and bring it back.
# Arguments: none; prepended to each script with
#            `# needs: lib.sh system.sh preflight.sh mariadb.sh services.sh failover.sh`.
# Secrets: the file written by use_client_file.
# Changes: files in /run that mark the node's data and wsrep_desync; starts MariaDB.
# Exit codes: those of lib.sh.
# Safe to repeat: yes.

DATA_MARK_FILE=/run/keybuzz-mariadb.before
DESYNCED_FILE=/run/keybuzz-mariadb.desynced
# The others drop a node 5 s after its last message (evs.suspect_timeout).
TAKEOVER_SECONDS=60
NODES_BEFORE=''

# member_status <address> <name>: a status variable of that node; nothing when it does not respond.
member_status() { ask_mariadb "$1" "$MARIADB_PORT" '' <<<"show global status like '$2'" 2>/dev/null | cut -f 2; }

member_is() { [[ $(member_status "$1" "$2") == "$3" ]]; }

# is_chosen: of our nodes, this one has the lowest index in the cluster's current view; index 0 may be an arbitrator's. All nodes
# agree on the indexes, which change whenever one joins, so failovers rotate.
is_chosen() {
  local member index own lowest=''
  for member in "${MEMBERS[@]}"; do
    index=$(member_status "${member#*=}" wsrep_local_index)
    if [[ -z $index ]]; then
      if applying; then refuse "MariaDB on ${member%%=*} is not responding." "See status mariadb."; fi
      # The preflight checks refuse the run, and name the cause.
      return 1
    fi
    if [[ ${member%%=*} == "$OWN" ]]; then own=$index; fi
    if [[ -z $lowest ]] || ((index < lowest)); then lowest=$index; fi
  done
  ((own == lowest))
}

# remember_state: saves the cluster's nodes, and the inode of the data file. A full copy (SST) replaces the file; IST and a plain
# start don't.
remember_state() {
  NODES_BEFORE=$(member_status "$SELF" wsrep_incoming_addresses) || true
  data_mark >"$DATA_MARK_FILE"
}

data_mark() { stat -c %i -- "$(mariadb_directory)/ibdata1" 2>/dev/null || true; }

# others_took_over: each other node has dropped this one and has quorum. The list must also have changed, because a cluster that
# we didn't install may never have had our addresses in it.
others_took_over() {
  local address nodes
  for address in "${ADDRESSES[@]}"; do
    if [[ $address == "$SELF" ]]; then continue; fi
    nodes=$(member_status "$address" wsrep_incoming_addresses) || return 1
    if [[ $nodes == "$NODES_BEFORE" ]] || lists_node "$nodes" "$SELF"; then return 1; fi
    if ! member_is "$address" wsrep_cluster_status Primary; then return 1; fi
  done
}

# await_others <uptime when this node stopped> <check>
await_others() {
  if ! wait_for "$TAKEOVER_SECONDS" others_took_over; then
    fail "The other nodes did not take over within $TAKEOVER_SECONDS s." "See status mariadb."
  fi
  check "$2" pass "$(seconds_since "$1")s" "The other nodes took over from $OWN"
}

# report_rejoin <uptime when this node was started>
report_rejoin() {
  local before
  before=$(cat -- "$DATA_MARK_FILE" 2>/dev/null || true)
  rm -f -- "$DATA_MARK_FILE"
  if [[ -z $before ]]; then
    check rejoin warn "$(seconds_since "$1")s" "$OWN is in sync again, but it is unknown whether it needed a full copy"
  elif [[ $before == "$(data_mark)" ]]; then
    check rejoin pass "$(seconds_since "$1")s" "$OWN rejoined without a full copy (IST)"
  else
    check rejoin warn "$(seconds_since "$1")s" "$OWN needed a full copy to rejoin (SST): gcache no longer held the writes it missed"
  fi
}

member_is_synced() {
  member_is "$SELF" wsrep_local_state 4 && member_is "$SELF" wsrep_ready ON && member_is "$SELF" wsrep_cluster_status Primary
}

# desync <ON|OFF>: ProxySQL routes no clients to a desynced node. A file in /run tells bring_back to undo it.
desync() {
  if [[ $1 == ON ]]; then : >"$DESYNCED_FILE"; fi
  if ! ask_root <<<"set global wsrep_desync = $1"; then return 1; fi
  if [[ $1 == OFF ]]; then rm -f -- "$DESYNCED_FILE"; fi
}

# bring_back: starts MariaDB if it is stopped, undoes desync, and waits until the node is synced.
bring_back() {
  local start
  read -r start _ </proc/uptime
  start_again "$MARIADB_PORT" "$MARIADB_UNIT"
  # A restart resets wsrep_desync.
  if ((STARTED > 0)); then rm -f -- "$DESYNCED_FILE"; fi
  if [[ -e $DESYNCED_FILE ]]; then
    change member "$MARIADB_UNIT" "accepts clients again"
    if ! desync OFF; then fail "Can't reset wsrep_desync." "Run on the host: mariadb -e 'set global wsrep_desync = OFF'."; fi
  elif ((STARTED == 0)); then
    return 0
  fi
  if ! wait_for 150 member_is_synced; then
    fail "MariaDB is running again, but not in sync after 150 s." "See status mariadb, and journalctl -u $MARIADB_UNIT on the host."
  fi
  if ((STARTED > 0)); then report_rejoin "$start"; fi
}
