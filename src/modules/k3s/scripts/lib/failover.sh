# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this file
# Purpose: choose the master for a failover or drill, and check on the others meanwhile.
# Changes: nothing by itself.
# Exit codes: those of lib.sh.
# Safe to repeat: yes.

# choose_master: sets CHOSEN to the master that has been Ready longest, so that failovers rotate. Never the first, which runs the
# write probe.
choose_master() {
  local groups='' member since oldest=''
  CHOSEN=''
  if [[ $DISTRIBUTION == kubeadm ]]; then
    refuse "This cluster was set up with kubeadm, and KeyBuzz can only fail over K3s." "Take the master out by hand."
  fi
  for member in "${SERVERS[@]}"; do
    if groups=$(list_nodes "${member#*=}"); then break; fi
  done
  if [[ -z $groups ]]; then refuse "The K3s API is not responding on any master." "Run status k3s to find the cause."; fi
  for member in "${SERVERS[@]:1}"; do
    since=$(node_field "$groups" "${member%%=*}" since)
    if [[ -n $since && (-z $oldest || $since < $oldest) ]]; then CHOSEN=${member%%=*} oldest=$since; fi
  done
  if [[ -z $CHOSEN ]]; then refuse "The other masters are not in the cluster." "Run status k3s to find the cause."; fi
}

# require_all_masters: refuses unless every master is Ready and an etcd voter, so that one can be lost.
require_all_masters() {
  local member groups
  groups=$(list_nodes "${SERVER_ADDRESSES[0]}") || refuse "The API of $SEED is not responding." "Run status k3s to find the cause."
  for member in "${SERVERS[@]}"; do
    if [[ $(node_field "$groups" "${member%%=*}" ready) == True && $(node_field "$groups" "${member%%=*}" voter) == True ]]; then continue; fi
    refuse "${member%%=*} is not ready or not an etcd voter, so the cluster would lose its majority without $HOST." \
      "Run status k3s to find the cause."
  done
}

# others_ready: the API of every other master is ready, so etcd has its majority.
others_ready() {
  local member
  for member in "${SERVERS[@]}"; do
    if [[ $member != "$HOST="* ]] && ! api_ready "${member#*=}"; then return 1; fi
  done
}

# seen_not_ready: the first master reports this node as not Ready.
seen_not_ready() {
  local groups
  groups=$(list_nodes "${SERVER_ADDRESSES[0]}") || return 1
  [[ -n $groups && $(node_field "$groups" "$HOST" ready) != True ]]
}

# master_recovered: this master's API is ready, its node Ready and an etcd voter.
master_recovered() {
  local groups
  if ! api_ready "$ADDRESS"; then return 1; fi
  groups=$(list_nodes "$ADDRESS") || return 1
  [[ $(node_field "$groups" "$HOST" ready) == True && $(node_field "$groups" "$HOST" voter) == True ]]
}
