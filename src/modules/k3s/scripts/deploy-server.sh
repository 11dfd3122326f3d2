#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh artifact.sh kubectl.sh k3s.sh install.sh
#
# Purpose: make this host a master: a K3s server with embedded etcd.
# Inputs: PARTNER, the address of the master that the worker has chosen. A master without data joins PARTNER's cluster. If that
#         master is PARTNER itself, it starts a new cluster. PARTNER is empty if no master is running but a cluster may exist.
# Secrets: SERVER_TOKEN AGENT_TOKEN
# Changes: see the module's README.md. Starts K3s if it is stopped; never restarts it.

# A new etcd member is a learner until it has caught up; K3s then promotes it to a voter.
VOTER_SECONDS=60

server_configuration() {
  local member
  cat <<END
# Written by keybuzz. What all masters share must be the same on each of them.
$JOIN_LINE
token-file: $K3S_SERVER_TOKEN
agent-token-file: $K3S_AGENT_TOKEN
data-dir: $K3S_DATA
node-name: $HOST
node-ip: $ADDRESS
advertise-address: $ADDRESS
flannel-iface: $(find_interface "$ADDRESS")
cluster-cidr: $POD_NETWORK
service-cidr: $SERVICE_NETWORK
cluster-dns: $CLUSTER_DNS
write-kubeconfig-mode: "0600"
secrets-encryption: true
etcd-snapshot-schedule-cron: "0 */6 * * *"
etcd-snapshot-retention: 20
disable:
  - traefik
  - servicelb
tls-san:
END
  for member in "${SERVERS[@]}"; do printf '  - %s\n  - %s\n' "${member%%=*}" "${member#*=}"; done
}

# preflight_cluster: sets JOIN_LINE, the line of the configuration that bootstraps or joins the cluster. A master that has data
# keeps its line.
preflight_cluster() {
  JOIN_LINE=''
  if [[ -d $K3S_DATA/server/db && $(read_config_state) == ours ]]; then
    JOIN_LINE=$(grep -E '^(cluster-init|server):' "$K3S_FILE" || true)
  fi
  if [[ -n $JOIN_LINE ]]; then return 0; fi
  if [[ -d $K3S_DATA/server/db ]]; then
    refuse "$K3S_DATA has data of a K3s server that KeyBuzz did not deploy." \
      "Stop $K3S_UNIT and move the directory away, then try again."
  fi
  if [[ -z $PARTNER ]]; then
    refuse "$HOST has no data and no cluster to join: the other masters are stopped or unreachable." \
      "Bring them back, then try again."
  elif [[ $PARTNER == "$ADDRESS" ]]; then
    run_python system.require_alone "$API_PORT" "$ADDRESS" "${SERVER_ADDRESSES[@]}"
    JOIN_LINE='cluster-init: true'
  # During the preview of a new cluster, the partner doesn't run yet.
  elif applying && [[ $(port_state "$PARTNER" "$API_PORT") != open ]]; then
    refuse "The master $PARTNER is not running, so $HOST can't join its cluster." "Resume the run to get a new plan."
  else
    JOIN_LINE="server: https://$PARTNER:$API_PORT"
  fi
}

is_voter() { [[ $(node_field "$(list_nodes "$ADDRESS")" "$HOST" voter) == True ]]; }

main() {
  require_plain SERVER_TOKEN AGENT_TOKEN
  preflight_node "$K3S_UNIT" "$AGENT_UNIT" "$API_PORT" 10250 2379 2380
  require_same_networks
  preflight_networks
  preflight_cluster
  progress 1/2 "installing K3s"
  ensure_dir "${K3S_FILE%/*}" 0755 root:root
  ensure_file "$K3S_SERVER_TOKEN" 0600 root:root printf %s "$SERVER_TOKEN"
  ensure_file "$K3S_AGENT_TOKEN" 0600 root:root printf %s "$AGENT_TOKEN"
  deploy_k3s "$K3S_UNIT" server server_configuration
  await_ready "$ADMIN_CONFIG" "$K3S_UNIT"
  if applying && ! wait_for "$VOTER_SECONDS" is_voter; then
    fail "The node is ready, but did not become an etcd voter within $VOTER_SECONDS s." \
      "Check that port 2380 is open between the masters, and see journalctl -u $K3S_UNIT on the host."
  fi
  progress 2/2 "done"
}

main "$@" </dev/null
