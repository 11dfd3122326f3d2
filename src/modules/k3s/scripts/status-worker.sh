#!/usr/bin/env bash
# needs: lib.sh preflight.sh perl.sh json.sh http.sh kubectl.sh k3s.sh
#
# Purpose: report the health of this worker's kubelet and ingress, on the ports that the load balancers use.

tls_answers() { timeout 3 openssl s_client -connect "$1:443" </dev/null >/dev/null 2>&1; }

probe_http() {
  local code
  code=$(http_code "$1" "$2" "$3")
  printf '%s' "${code:-none}"
}

main() {
  if [[ -e /etc/kubernetes/kubelet.conf ]]; then report_data_disks /var/lib/kubelet; else report_data_disks "$K3S_DATA"; fi
  report_volumes "$K3S_DATA"
  fact kubelet "$(probe_http 127.0.0.1 "$KUBELET_HEALTH_PORT" /healthz)"
  fact ingress.http "$(probe_http "$ADDRESS" 80 /healthz)"
  fact ingress.health "$(probe_http "$ADDRESS" 10254 /healthz)"
  if tls_answers "$ADDRESS"; then fact ingress.tls yes; else fact ingress.tls no; fi
}

main "$@" </dev/null
