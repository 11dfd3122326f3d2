# shellcheck shell=bash
# Purpose: what masters and workers share: preflight checks, program, unit, and waiting until the node is Ready.
# Changes: see the module's README.md.

# A node is Ready 10 to 20 s after K3s reports to systemd that it has started.
READY_SECONDS=60

# overlaps <network a.b.c.d/len> <another>
overlaps() {
  local words word part=() difference=0 index
  IFS=./ read -ra words <<<"$1.$2"
  for word in "${words[@]}"; do
    part+=("$(number "$word")") || fail "Can't compare $1 with $2: one is not an IPv4 network." "See ip route on the host."
  done
  for index in 0 1 2 3; do difference=$((difference << 8 | part[index] ^ part[index + 5])); done
  ((difference >> (32 - (part[4] < part[9] ? part[4] : part[9])) == 0))
}

# host_networks: `<network> <interface>` of each route and address that K3s did not create.
host_networks() {
  {
    ip -4 -o route show | awk '$1 ~ /^[0-9]/ { for (i = 2; i < NF; i++) if ($i == "dev") print $1, $(i + 1) }'
    ip -4 -o address show | awk '{ print $4, $2 }'
  } | awk '$2 !~ /^(lo|cni0|flannel.*|veth.*|kube-.*)$/ { if ($1 !~ /\//) $1 = $1 "/32"; print }' | sort -u
}

# preflight_networks: refuses if this host already routes to the network of pods or services.
preflight_networks() {
  local network device cluster_network
  while read -r network device; do
    for cluster_network in "$POD_NETWORK" "$SERVICE_NETWORK"; do
      if overlaps "$cluster_network" "$network"; then
        refuse "This host reaches $network over $device, which overlaps with $cluster_network of K3s." \
          "Change the network of $device, or correct k3s.pods or k3s.services in platform.yaml."
      fi
    done
  done < <(host_networks)
}

# preflight_node <unit> <the other unit> <port>...
preflight_node() {
  require_host "$ADDRESS"
  if [[ $(read_config_state) == foreign ]]; then
    refuse_run "$K3S_FILE was not written by KeyBuzz." \
      "status, validate and drill work with this cluster as it is. To take it over, move the file away."
  fi
  if unit_is "$2" active; then
    refuse "$2 is running, but this host needs $1." "Run remove k3s first, or remove this node by hand."
  fi
  require_unit "$1"
  require_ports "$1" "${@:3}"
  require_space "$K3S_DATA" 2048
  require_mount "$K3S_DATA"
}

# find_interface <address>: the interface for flannel.
find_interface() { ip -4 -o address show to "$1" | awk 'NR == 1 { print $2 }'; }

# k3s_unit <server|agent>: containers keep running while K3s restarts (KillMode=process).
k3s_unit() {
  cat <<END
# Written by keybuzz.
[Unit]
Description=K3s $1
Documentation=https://docs.k3s.io
Wants=network-online.target
After=network-online.target
StartLimitIntervalSec=0

[Service]
Type=notify
KillMode=process
Delegate=yes
LimitNOFILE=1048576
LimitNPROC=infinity
LimitCORE=infinity
TasksMax=infinity
TimeoutStartSec=240
Restart=always
RestartSec=5
ExecStartPre=-/sbin/modprobe br_netfilter
ExecStartPre=-/sbin/modprobe overlay
ExecStart=$K3S $1

[Install]
WantedBy=multi-user.target
END
}

# deploy_k3s <unit> <server|agent> <function that prints the configuration>: never restarts a running K3s.
deploy_k3s() {
  # A server exits when it joins while etcd is still adding another one; systemd restarts it, and it tries again.
  # shellcheck disable=SC2034 # ensure_service reads it
  local START_SECONDS=60
  with_later_restart "$1" fetch_artifact k3s "$K3S"
  ensure_dir "$K3S_HOME" 0755 root:root
  ensure_dir "$K3S_DATA" 0755 root:root
  with_later_restart "$1" ensure_file "$K3S_FILE" 0600 root:root "$3"
  with_later_restart "$1" ensure_file "/etc/systemd/system/$1" 0644 root:root k3s_unit "$2"
  ensure_mount_dependency "$1" "$K3S_DATA"
  ensure_service "$1"
}

# is_node_ready <kubeconfig>: sets NODE_STATE to a description for people.
is_node_ready() {
  local json
  NODE_STATE="its state is unknown"
  json=$(timeout 20 "$K3S" kubectl --kubeconfig "$1" --request-timeout=5s get --raw "/api/v1/nodes/$HOST" 2>/dev/null) || return 1
  NODE_STATE=$(run_python nodes.print_state <<<"$json")
  [[ $NODE_STATE == Ready ]]
}

# await_ready <kubeconfig> <unit>
await_ready() {
  if ! applying || wait_for "$READY_SECONDS" is_node_ready "$1"; then return 0; fi
  journalctl --no-pager -q -n 20 -u "$2" || true
  fail "The node is not ready $READY_SECONDS s after $2 started: $NODE_STATE." \
    "Fix the cause (see journalctl -u $2 on the host), then resume the run."
}
