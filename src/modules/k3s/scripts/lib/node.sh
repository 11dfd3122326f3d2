# shellcheck shell=bash
# shellcheck disable=SC2034 # for life-cycle.sh
# needs: kubectl.sh k3s.sh drain.sh
#
# Purpose: the life cycle of a Kubernetes node. It runs on a master, as workers have no access to the API.
# Changes: a node that leaves is cordoned, and its pods move within their PodDisruptionBudgets.

NODE_PORT=$API_PORT
FAILOVER_STOPS=true
# etcd elects a leader within seconds. A node counts as not Ready 50 s after its last heartbeat (node-monitor-grace-period).
TAKEOVER_SECONDS=120
# Exists while the node is cordoned by us.
DRAINED_FILE=$K3S_HOME/drained-$NODE

# is_ready <groups> <name of a node>: it is Ready, and an etcd voter if it is a master. Only K3s reports the latter.
is_ready() {
  [[ $(node_field "$1" "$2" ready) == True ]] &&
    [[ $DISTRIBUTION != k3s || $(node_field "$1" "$2" master) != yes || $(node_field "$1" "$2" voter) == True ]]
}

node_is_ready() {
  local groups
  api_ready "$ADDRESS" && groups=$(list_nodes "$ADDRESS") && is_ready "$groups" "$NODE"
}

# Any node may be taken out, so the choice always holds.
node_confirm_choice() { :; }

# The pods of a node that is not Ready would never end, so it can't be drained.
node_serves() {
  local groups
  if ! api_ready "$ADDRESS"; then
    if [[ $NODE == "$HOST" || $DISTRIBUTION == none ]]; then return 1; fi
    refuse "Can't drain $NODE: the API of $HOST is not ready." "Run status k3s to find the cause."
  fi
  groups=$(list_nodes "$ADDRESS") ||
    refuse "Can't drain $NODE: the API of $HOST did not list the nodes." "Run status k3s to find the cause."
  require_listed "$groups" "$NODE"
  is_ready "$groups" "$NODE"
}

# Whether the pods can spare a worker shows when they are evicted.
node_can_leave() {
  local member groups
  # An abandoned run may have left it behind.
  if applying; then rm -f -- "$DRAINED_FILE"; fi
  if [[ $NODE != "$HOST" ]]; then return 0; fi
  groups=$(list_nodes "${SERVER_ADDRESSES[0]}") || refuse "The API of $SEED is not responding." "Run status k3s to find the cause."
  for member in "${SERVERS[@]%%=*}"; do
    if is_ready "$groups" "$member"; then continue; fi
    refuse "$member is not ready or not an etcd voter, so the cluster would lose its majority without $HOST." \
      "Run status k3s to find the cause."
  done
}

node_leave() {
  change pods "$NODE" "cordoned and drained, then uncordoned"
  plan_drain "$NODE"
  if ! applying; then return 0; fi
  mkdir -p "$K3S_HOME"
  touch "$DRAINED_FILE"
  drain_node "$NODE"
}

node_can_return() { :; }

node_before_stop() { :; }

# The API of every other master is ready, so etcd has its majority. Pods that were not drained move once the node is not Ready.
node_replaced() {
  local member groups
  for member in "${SERVERS[@]}"; do
    if [[ $member != "$HOST="* ]] && ! api_ready "${member#*=}"; then return 1; fi
  done
  if [[ -e $DRAINED_FILE ]]; then return 0; fi
  groups=$(list_nodes "${SERVER_ADDRESSES[0]}") || return 1
  [[ -n $groups && $(node_field "$groups" "$HOST" ready) != True ]]
}

node_rejoin() {
  local start
  read -r start _ </proc/uptime
  start_again "$API_PORT" "$K3S_UNIT"
  if ! wait_for 150 node_is_ready; then fail "$NODE is not ready after 150 s." "Run status k3s to find the cause."; fi
  if [[ -e $DRAINED_FILE ]]; then
    change node "$NODE" uncordoned
    kube uncordon "$NODE"
    rm -f -- "$DRAINED_FILE"
  fi
  check rejoin pass "$(seconds_since "$start")s" "$NODE is ready again"
}
