# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this file
# needs: python.sh k3s-config.sh k3s/kube.py k3s/nodes.py
#
# Purpose: K3s' paths and ports, and queries to its API and etcd.

K3S_UNIT=k3s.service
AGENT_UNIT=k3s-agent.service
K3S_SERVER_TOKEN=/etc/rancher/k3s/keybuzz-server-token
K3S_AGENT_TOKEN=/etc/rancher/k3s/keybuzz-agent-token
# The kubelet's own credentials: enough to read its node.
NODE_CONFIG=$K3S_DATA/agent/kubelet.kubeconfig
API_PORT=6443
ETCD_METRICS_PORT=2381
KUBELET_HEALTH_PORT=10248

# why_no_api: prints stopped or no-client; fails when this host has an API to query.
why_no_api() {
  if [[ $DISTRIBUTION == none ]] || ! listens "$API_PORT"; then
    printf stopped
  elif ! command -v "${KUBECTL[0]}" >/dev/null; then
    printf no-client
  else
    return 1
  fi
}

# api_get <path> [<address of another master>]: prints the API's JSON; fails without a response.
api_get() { kube ${2:+--server "https://$2:$API_PORT"} get --raw "$1" 2>/dev/null; }

# api_ready <address>: /readyz returns 200, which includes a majority of etcd.
api_ready() { api_get /readyz "$1" >/dev/null; }

# list_nodes <address>: the nodes as that master's API reports them, in one line of groups; fails when it does not respond.
list_nodes() {
  local json
  json=$(api_get /api/v1/nodes "$1") || return 1
  run_python nodes.print_all <<<"$json"
}

# node_field <groups> <name of a node> <field>: prints its value; nothing for an unknown node.
node_field() { if [[ " $1" =~ \ name="$2",([^ ]*,)?"$3"=([^,\ ]*) ]]; then printf '%s\n' "${BASH_REMATCH[2]}"; fi; }

# metric <metrics> <name>: prints a whole number; nothing when the metric is missing.
metric() { awk -v name="$2" '$1 == name { printf "%.0f", $2; exit }' <<<"$1"; }
