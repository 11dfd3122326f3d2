#!/usr/bin/env bash
# needs: lib.sh preflight.sh kubectl.sh k3s/k3s.sh k3s/drain.sh workloads.sh
#
# Purpose: uncordon the worker that a drill drained, and spread the applications over the nodes again.
# Changes: the worker accepts pods again; a pod of each healthy application that is left on one node is evicted.

# takes_pods <node>: its taint is removed a moment after the uncordon.
takes_pods() { api_get "/api/v1/nodes/$1" "$ADDRESS" | run_python nodes.takes_pods; }

# spread <application>: Kubernetes never moves a running pod by itself. If this fails, the check `spread` says so.
spread() {
  local pod
  pod=$(ask_app "$1" workloads.print_crowded_pod) || return 0
  if [[ -n $pod ]] && evict "$APPS_NAMESPACE" "$pod"; then wait_for 60 are_ready "$1" || true; fi
}

main() {
  local node app
  if ! applying; then
    change node worker "uncordoned if it is drained; pods move back to it"
    return 0
  fi
  if [[ ! -e $DRAINED_WORKER_FILE ]]; then return 0; fi
  node=$(cat -- "$DRAINED_WORKER_FILE")
  change node "$node" uncordoned
  if ! wait_for 60 kube uncordon "$node" || ! wait_for 30 takes_pods "$node"; then
    fail "Could not uncordon $node." "Run $KUBECTL_COMMAND uncordon $node on a master."
  fi
  rm -f -- "$DRAINED_WORKER_FILE"
  for app in "${APPS[@]}"; do spread "$app"; done
}

main "$@" </dev/null
