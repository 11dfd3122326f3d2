#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh artifact.sh kubectl.sh k3s.sh install.sh
#
# Purpose: make this host a worker: a K3s agent that runs pods and the ingress.
# Secrets: AGENT_TOKEN
# Changes: see the module's README.md. Starts K3s if it is stopped; never restarts it.

# One master is enough: the agent learns of the others from it.
agent_configuration() {
  cat <<END
# Written by keybuzz.
server: https://${SERVER_ADDRESSES[0]}:$API_PORT
token-file: $K3S_AGENT_TOKEN
data-dir: $K3S_DATA
node-name: $HOST
node-ip: $ADDRESS
flannel-iface: $(find_interface "$ADDRESS")
node-label:
  - keybuzz.io/ingress=true
END
}

main() {
  require_plain AGENT_TOKEN
  preflight_node "$AGENT_UNIT" "$K3S_UNIT" 10250
  preflight_networks
  progress 1/2 "installing K3s"
  ensure_dir "${K3S_FILE%/*}" 0755 root:root
  ensure_file "$K3S_AGENT_TOKEN" 0600 root:root printf %s "$AGENT_TOKEN"
  deploy_k3s "$AGENT_UNIT" agent agent_configuration
  await_ready "$NODE_CONFIG" "$AGENT_UNIT"
  progress 2/2 "done"
}

main "$@" </dev/null
