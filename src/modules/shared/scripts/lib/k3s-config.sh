# shellcheck shell=bash
# needs: preflight.sh
#
# Purpose: where K3s has its configuration and data, and what must not change in them.

K3S_HOME=/opt/keybuzz/k3s
K3S_DATA=$K3S_HOME/data
K3S_DEFAULT_DATA=/var/lib/rancher/k3s
K3S_FILE=/etc/rancher/k3s/config.yaml

# read_config_state: whether K3s' configuration file is absent, ours or foreign.
read_config_state() {
  if [[ ! -e $K3S_FILE ]]; then printf absent; elif is_ours "$K3S_FILE"; then printf ours; else printf foreign; fi
}

# read_k3s_path <option>: a path from K3s' command line, or else from the last configuration file that sets it; nothing by default.
read_k3s_path() {
  local flag=--$1
  if [[ $1 == data-dir ]]; then flag+='|-d'; fi
  if [[ $(systemctl show -P ExecStart k3s.service k3s-agent.service 2>/dev/null) =~ \ ($flag)[=\ ](/[^\ ]+) ]]; then
    printf '%s' "${BASH_REMATCH[2]}"
  else
    sed -snE "s/^\"?$1\"?: *[\"']?([^\"' ]+).*/\1/p" "$K3S_FILE" "$K3S_FILE".d/*.y{a,}ml 2>/dev/null | tail -n 1 || true
  fi
}

# find_k3s_data: the data directory of this host's K3s, whoever installed it; without one, where a deploy would put it.
find_k3s_data() {
  local path=''
  if [[ $(read_config_state) != ours ]]; then
    path=$(read_k3s_path data-dir)
    if [[ -z $path && -d $K3S_DEFAULT_DATA ]]; then path=$K3S_DEFAULT_DATA; fi
  fi
  printf '%s' "${path:-$K3S_DATA}"
}

# require_same_network <option of K3s> <network> <key in platform.yaml>: nodes and Services keep their addresses in etcd, so K3s
# would not start again with another network.
require_same_network() {
  local current
  if [[ ! -d $K3S_DATA/server/db || $(read_config_state) != ours ]]; then return 0; fi
  current=$(sed -n "s/^$1: //p" "$K3S_FILE")
  if [[ -z $current || $current == "$2" ]]; then return 0; fi
  refuse "The cluster was created with the network $current, not $2, and K3s can't change its networks." \
    "Set $3 in platform.yaml back to $current."
}

# require_same_networks: refuses on a master that has data if platform.yaml has other networks. Workers don't record them.
require_same_networks() {
  require_same_network cluster-cidr "$POD_NETWORK" k3s.pods
  require_same_network service-cidr "$SERVICE_NETWORK" k3s.services
}
