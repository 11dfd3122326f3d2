# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this one
# needs: python.sh promotion.py
#
# Purpose: find which remaining node has most of a lost primary's writes, and whether any may be lost.

# find_others: sets LOST_ADDRESS, and OTHERS to `name=address` of every node but the lost one.
find_others() {
  local node
  OTHERS=() LOST_ADDRESS=''
  for node in "${SERVERS[@]}"; do
    if [[ ${node%%=*} == "$LOST" ]]; then LOST_ADDRESS=${node#*=}; else OTHERS+=("$node"); fi
  done
  if [[ -z $LOST_ADDRESS ]]; then refuse "$LOST is not part of this cluster." "Choose one of: ${SERVERS[*]%%=*}."; fi
}

# find_other_primary: sets PRIMARY and PRIMARY_NAME to the remaining node that is primary with the lock.
find_other_primary() {
  local node primaries
  PRIMARY='' PRIMARY_NAME=''
  primaries=$(list_primaries "${OTHERS[@]#*=}") || fail_to_ask
  for node in "${OTHERS[@]}"; do
    if [[ " $primaries " == *" ${node#*=} "* ]]; then
      PRIMARY=${node#*=} PRIMARY_NAME=${node%%=*}
      return 0
    fi
  done
  return 1
}

# refuse_if_alive <name> <address>: refuses when Patroni or PostgreSQL there responds to this host. A refused connection
# is no response, but a check that can't run proves nothing.
refuse_if_alive() {
  local status=0
  if patroni_responds "$2"; then
    refuse "$1 is not lost: its Patroni responds to $HOST." "Use failover postgresql without --emergency."
  fi
  pg_isready -q -h "$2" -p "$POSTGRES_PORT" -t 3 || status=$?
  case $status in
    2) ;;
    0 | 1) refuse "$1 is not lost: its PostgreSQL responds to $HOST." "Use failover postgresql without --emergency." ;;
    *)
      refuse "Can't check PostgreSQL on $1: pg_isready failed on $HOST (status $status)." \
        "Install postgresql-client-common on $HOST, then try again."
      ;;
  esac
}

# read_cluster: sets CLUSTER_STATE to GET /cluster of this host's Patroni.
read_cluster() {
  local reply
  reply=$(ask_patroni "$ADDRESS" GET /cluster) || refuse "Patroni on this host is not responding." "See status postgresql."
  CLUSTER_STATE=${reply#*$'\n'}
}

# refuse_if_outsider_leads: refuses when Patroni has promoted a node that is not one of ours. Needs CLUSTER_STATE.
refuse_if_outsider_leads() {
  local address
  address=$(run_python promotion.print_leader <<<"$CLUSTER_STATE" 2>/dev/null) ||
    refuse "Patroni on this host did not report the nodes of its cluster." "See status postgresql."
  if [[ -n $address && " ${SERVER_ADDRESSES[*]} " != *" $address "* && $(http_code "$address" "$PATRONI_PORT" /primary) == 200 ]]; then
    refuse "Patroni has already promoted $address, which is not a PostgreSQL node in the inventory." \
      "Move the primary back with patronictl switchover."
  fi
}

# choose_replica: sets CHOSEN (an address), CHOSEN_NAME (as Patroni calls it), CHOSEN_LSN, CHOSEN_BEHIND, and the texts
# CHOSEN_LOSS and CHOSEN_WHY. Every remaining node must answer: Patroni can't promote without a majority.
choose_replica() {
  local node reply answers='' safety
  read_cluster
  refuse_if_outsider_leads
  for node in "${OTHERS[@]}"; do
    reply=$(ask_patroni "${node#*=}" GET /patroni) || refuse \
      "Patroni on ${node%%=*} is not responding to $HOST either, so there may be no majority to promote a replica." \
      "Bring ${node%%=*} back first. If that is impossible, see \"No majority\" in README.md of the module."
    reply=${reply#*$'\n'}
    answers+="${node#*=} ${reply//$'\n'/ }"$'\n'
  done
  read -r CHOSEN CHOSEN_NAME CHOSEN_LSN CHOSEN_BEHIND safety < <(printf '%s' "$answers" | run_python promotion.choose "$CLUSTER_STATE") || true
  if [[ -z $CHOSEN ]]; then
    refuse "No replica reports its LSN and lag." "See replicas and replication-lag in status postgresql."
  fi
  case $safety in
    safe)
      CHOSEN_LOSS="no acknowledged write is lost"
      CHOSEN_WHY="Commits waited for a synchronous replica, and $CHOSEN_NAME has everything that replica has."
      ;;
    *)
      CHOSEN_LOSS="acknowledged writes may be lost"
      CHOSEN_WHY="Commits may not have waited for it. These bytes may be lost, and whatever $LOST wrote afterwards."
      ;;
  esac
}
