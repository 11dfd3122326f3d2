# shellcheck shell=bash
# shellcheck disable=SC2034 # for the scripts that use this library
# needs: python.sh k3s/kube.py k3s/manifests.py workloads.py
#
# Purpose: ask the API about apps and their pods.

APPS_NAMESPACE=keybuzz
# On the master that ran a drill: the name of the worker it drained.
DRAINED_WORKER_FILE=$K3S_HOME/drained-worker

# For api.py and git_file.py.
export KUBE_ADDRESS=$ADDRESS KUBE_CONFIG=$ADMIN_CONFIG KUBE_COMMAND=${KUBECTL[*]}
if [[ $DISTRIBUTION == kubeadm ]]; then KUBE_CONFIG=$KUBEADM_CONFIG; fi

# ask_app <one of platform.yaml's apps> <Python function> [<argument>...]: the function gets its full name first.
ask_app() { run_python "$2" "$APPS_NAMESPACE/$1" "${@:3}"; }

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
