# shellcheck shell=bash
# shellcheck disable=SC2034 # for the scripts that use this library
# needs: python.sh k3s/kube.py workloads.py
#
# Purpose: ask the API about the applications' Deployments and pods.

APPS_NAMESPACE=keybuzz
# On the master that ran a drill: the name of the worker it drained.
DRAINED_WORKER_FILE=$K3S_HOME/drained-worker

# get_app <application>: prints the lists of its Deployments, ReplicaSets and pods, with a record separator between them. Fails when
# the API doesn't answer.
get_app() {
  local own="labelSelector=app.kubernetes.io/name=$1" deployments pods replica_sets
  deployments=$(api_get "/apis/apps/v1/namespaces/$APPS_NAMESPACE/deployments?fieldSelector=metadata.name=$1" "$ADDRESS") || return 1
  replica_sets=$(api_get "/apis/apps/v1/namespaces/$APPS_NAMESPACE/replicasets?$own" "$ADDRESS") || return 1
  pods=$(api_get "/api/v1/namespaces/$APPS_NAMESPACE/pods?$own" "$ADDRESS") || return 1
  printf '%s\x1e%s\x1e%s' "$deployments" "$replica_sets" "$pods"
}

# ask_app <application> <Python function> [<argument>...]: the function gets the name first, and the output of get_app on stdin.
ask_app() {
  local replies
  replies=$(get_app "$1") || return 1
  printf '%s' "$replies" | run_python "$2" "$1" "${@:3}"
}

# are_ready <application>...: succeeds when each has all of its pods, and they are ready.
are_ready() {
  local app
  for app; do
    ask_app "$app" workloads.has_all_pods || return 1
  done
}

# https_code <address> <host name> <path>: prints the HTTP status of a request to the ingress there, or none.
https_code() {
  local code=''
  code=$(curl -q -sk --noproxy '*' -o /dev/null -w '%{http_code}' --max-time 5 --resolve "$2:443:$1" "https://$2$3" 2>/dev/null) || true
  if [[ -z $code || $code == 000 ]]; then code=none; fi
  printf '%s' "$code"
}
