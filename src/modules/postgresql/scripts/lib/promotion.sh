# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this one
# Purpose: find which remaining node has most of a lost primary's writes, and whether any may be lost.

# know_others: sets LOST_ADDRESS, and OTHERS to `name=address` of every member but the lost one.
know_others() {
  local member
  OTHERS=() LOST_ADDRESS=''
  for member in "${SERVERS[@]}"; do
    if [[ ${member%%=*} == "$LOST" ]]; then LOST_ADDRESS=${member#*=}; else OTHERS+=("$member"); fi
  done
  if [[ -z $LOST_ADDRESS ]]; then refuse "$LOST is not part of this cluster." "Choose one of: ${SERVERS[*]%%=*}."; fi
}

# find_other_primary: sets PRIMARY and PRIMARY_NAME to the remaining node that is primary with the lock.
find_other_primary() {
  local member
  PRIMARY='' PRIMARY_NAME=''
  for member in "${OTHERS[@]}"; do
    if patroni_ok "${member#*=}" /primary; then
      PRIMARY=${member#*=} PRIMARY_NAME=${member%%=*}
      return 0
    fi
  done
  return 1
}

# refuse_if_alive <name> <address>: refuses when Patroni or PostgreSQL there responds to this host. A refused connection
# is no response, but a check that can't run proves nothing.
refuse_if_alive() {
  local status=0
  if [[ -n $(http_code "$2" "$PATRONI_PORT" /liveness) ]]; then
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
  address=$(python3 -c '
import json, sys
print(*(member.get("host", "") for member in json.load(sys.stdin)["members"] if member["role"] == "leader"))' <<<"$CLUSTER_STATE" 2>/dev/null) ||
    refuse "Patroni on this host did not report the nodes of its cluster." "See status postgresql."
  if [[ -n $address && " ${SERVER_ADDRESSES[*]} " != *" $address "* ]] && patroni_ok "$address" /primary; then
    refuse "Patroni has already promoted $address, which is not a PostgreSQL node in the inventory." \
      "Move the primary back with patronictl switchover."
  fi
}

# Reads a line for each remaining member from stdin, `<address> <JSON of GET /patroni>`; the argument is the JSON of GET
# /cluster. Prints address, name, LSN, lag in bytes, and `safe` or `open` for the best one; nothing when there is none.
# Best is the newest timeline, then the furthest LSN, then a synchronous replica. Safe: it has everything that a
# synchronous replica has. With quorum commit any one of them may have a write alone, so all must have been compared.
PROMOTION_CHOICE='
import json, sys
def number(value):
    return value if isinstance(value, int) and not isinstance(value, bool) and value >= 0 else None
def dictionary(value):
    return value if isinstance(value, dict) else {}
try:
    cluster = dictionary(json.loads(sys.argv[1]))
except ValueError:
    cluster = {}
members = cluster.get("members")
listed = {dictionary(member).get("name"): dictionary(member) for member in members} if isinstance(members, list) else {}
candidates = []
for line in sys.stdin:
    address, _, text = line.partition(" ")
    try:
        own = dictionary(json.loads(text))
    except ValueError:
        continue
    name = dictionary(own.get("patroni")).get("name")
    if not isinstance(name, str):
        continue
    entry, wal = listed.get(name, {}), dictionary(own.get("xlog"))
    positions = [lsn for lsn in (number(wal.get("received_location")), number(wal.get("replayed_location"))) if lsn is not None]
    timeline, behind = number(own.get("timeline")), number(entry.get("lag"))
    is_sync = entry.get("role") in ("sync_standby", "quorum_standby")
    tags = dictionary(entry.get("tags"))
    if own.get("state") != "running" or not positions or timeline is None or behind is None or tags.get("nofailover"):
        continue
    candidates.append((timeline, max(positions), is_sync, address, name, behind))
if candidates:
    best = max(candidates, key=lambda candidate: candidate[:3])
    quorum = {name for name, entry in listed.items() if entry.get("role") == "quorum_standby"}
    is_compared = quorum <= {candidate[4] for candidate in candidates}
    is_safe = is_compared and any(candidate[2] and best[:2] >= candidate[:2] for candidate in candidates)
    lsn = f"{best[1] >> 32:X}/{best[1] & 0xFFFFFFFF:X}"
    print(best[3], best[4], lsn, best[5], "safe" if is_safe else "open")
'

# choose_member: sets CHOSEN (an address), CHOSEN_NAME (as Patroni calls it), CHOSEN_LSN, CHOSEN_BEHIND, and the texts
# CHOSEN_LOSS and CHOSEN_WHY. Every remaining member must answer: Patroni can't promote without a majority.
choose_member() {
  local member reply answers='' safety
  read_cluster
  refuse_if_outsider_leads
  for member in "${OTHERS[@]}"; do
    reply=$(ask_patroni "${member#*=}" GET /patroni) || refuse \
      "Patroni on ${member%%=*} is not responding to $HOST either, so there may be no majority to promote a replica." \
      "Bring ${member%%=*} back first. If that is impossible, see \"No majority\" in README.md of the module."
    reply=${reply#*$'\n'}
    answers+="${member#*=} ${reply//$'\n'/ }"$'\n'
  done
  read -r CHOSEN CHOSEN_NAME CHOSEN_LSN CHOSEN_BEHIND safety < <(printf '%s' "$answers" | python3 -c "$PROMOTION_CHOICE" "$CLUSTER_STATE") || true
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
