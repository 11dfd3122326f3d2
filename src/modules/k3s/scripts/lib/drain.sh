# shellcheck shell=bash
# Purpose: plan the drain of a node, and drain it.
# Changes: drain_node cordons a node and evicts its pods.

DRAIN_SECONDS=120

# evict <namespace> <pod> [<query>]: unlike a deletion, it respects disruption budgets.
evict() {
  printf '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "%s"}}' "$2" |
    kube create --raw "/api/v1/namespaces/$1/pods/$2/eviction${3:+?$3}" -f - >/dev/null
}

# require_listed <output of list_nodes> <node>: a host may run pods under another name, such as its FQDN.
require_listed() {
  if [[ -n $(node_field "$1" "$2" ready) ]]; then return 0; fi
  refuse "Can't drain $2: Kubernetes has no node of that name." "Drain it by hand if it has another name, then do this on the host."
}

# plan_drain <node>: prints a change for each pod of others that a drain evicts; refuses when one can't be evicted.
plan_drain() {
  local nodes pods namespace pod kind error
  if ! nodes=$(list_nodes "$ADDRESS") || ! pods=$(api_get "/api/v1/pods?fieldSelector=spec.nodeName=$1" "$ADDRESS" | run_python nodes.print_evicted); then
    refuse "Could not list the pods of $1." "Run status k3s to find the cause."
  fi
  require_listed "$nodes" "$1"
  if [[ $(node_field "$nodes" "$1" cordoned) == yes ]]; then
    refuse "$1 is cordoned, and this run would uncordon it." "If it may take pods again, run $KUBECTL_COMMAND uncordon $1."
  fi
  while read -r namespace pod kind; do
    if [[ -z $pod ]]; then continue; fi
    if [[ $kind == bare ]]; then
      refuse "Can't drain $1: nothing would replace the pod $namespace/$pod, as it has no controller." "Move or delete it, then try again."
    fi
    if ! error=$(evict "$namespace" "$pod" dryRun=All 2>&1); then
      refuse "Can't drain $1: the pod $namespace/$pod can't be evicted (${error##*: })." "Check its PodDisruptionBudget, then try again."
    fi
    case $kind in
      empty-dir) change pod "$namespace/$pod" "evicted; the files in its emptyDir are lost" ;;
      other) change pod "$namespace/$pod" evicted ;;
      *) ;;
    esac
  done <<<"$pods"
}

# drain_node <node>
drain_node() {
  if timeout $((DRAIN_SECONDS + 20)) "${KUBECTL[@]}" drain "$1" --ignore-daemonsets --delete-emptydir-data --timeout="${DRAIN_SECONDS}s"; then
    return 0
  fi
  fail "Could not drain $1." "See the log for the pods that are left. KeyBuzz uncordons the node."
}
