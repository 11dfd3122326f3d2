# shellcheck shell=bash
# Purpose: where K3s has its configuration and data, and what must not change in them.

K3S_HOME=/opt/keybuzz/k3s
K3S_DATA=$K3S_HOME/data
K3S_FILE=/etc/rancher/k3s/config.yaml

# read_config_state: whether K3s' configuration file is absent, ours or foreign.
read_config_state() {
  if [[ ! -e $K3S_FILE ]]; then printf absent; elif grep -q '^# Written by keybuzz' "$K3S_FILE"; then printf ours; else printf foreign; fi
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
