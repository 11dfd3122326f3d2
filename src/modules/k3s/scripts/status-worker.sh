#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh kubectl.sh k3s.sh worker_status.py
#
# Purpose: report the health of this worker's kubelet and ingress, on the ports that the load balancers use.

# The certificate is not verified, and loading the authorities would cost more than the handshake.
tls_answers() { timeout 3 openssl s_client -no-CAfile -connect "$1:443" </dev/null >/dev/null 2>&1; }

main() {
  local data=/var/lib/kubelet
  if [[ ! -e /etc/kubernetes/kubelet.conf ]]; then data=$(find_k3s_data); fi
  report_data_disks "$data"
  report_later_restart "$AGENT_UNIT"
  run_python worker_status.report "kubelet=127.0.0.1:$KUBELET_HEALTH_PORT" "ingress.http=$ADDRESS:80" "ingress.health=$ADDRESS:10254"
  if tls_answers "$ADDRESS"; then fact ingress.tls yes; else fact ingress.tls no; fi
}

main "$@" </dev/null
