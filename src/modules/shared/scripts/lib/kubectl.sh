# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this file
# Purpose: find the Kubernetes cluster of which this host is a master, and run kubectl on it.

K3S=/usr/local/bin/k3s
ADMIN_CONFIG=/etc/rancher/k3s/k3s.yaml
KUBEADM_CONFIG=/etc/kubernetes/admin.conf

# find_cluster: sets DISTRIBUTION to k3s, kubeadm, or none on a host that is not a master. KUBECTL runs kubectl as the cluster's
# administrator, and KUBECTL_COMMAND is what people type for it.
find_cluster() {
  DISTRIBUTION=none KUBECTL=("$K3S" kubectl --kubeconfig "$ADMIN_CONFIG") KUBECTL_COMMAND='k3s kubectl'
  if [[ -x $K3S && -e $ADMIN_CONFIG ]]; then
    DISTRIBUTION=k3s
  elif [[ -e $KUBEADM_CONFIG ]]; then
    DISTRIBUTION=kubeadm KUBECTL=(kubectl --kubeconfig "$KUBEADM_CONFIG") KUBECTL_COMMAND=kubectl
  fi
  # The API's certificate always has this name, but by default only the address of the public network.
  KUBECTL+=(--tls-server-name=kubernetes)
}
find_cluster

# kube <argument>...: kubectl on a master, with timeouts.
kube() { timeout 60 "${KUBECTL[@]}" --request-timeout=10s "$@"; }
