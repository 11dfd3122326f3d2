#!/bin/bash
# Makes a test host a node of a real Kubernetes cluster. Runs on the host; conda-forge's programs are in /srv/repo/kubernetes.
#   node.sh prepare ADDRESS REGISTRY ADDRESSES...   containerd, the kubelet, and routes to the pods of all nodes
#   node.sh init ADDRESS REGISTRY                   kubeadm init
#   node.sh join ADDRESS FIRST [master]             kubeadm join
#   node.sh ingress KUBECONFIG_TEXT                 Traefik on ports 80 and 443, for the class nginx
set -euo pipefail

programs=/srv/repo/kubernetes
token=keybuz.0123456789abcdef
certificate_key=$(printf '%064d' 1)

# Nested in systemd-nspawn, containers get neither control groups nor an overlay.
start_containerd() {
  local address=$1 registry=$2
  mkdir -p /etc/containerd/certs.d/_default /etc/cni/net.d
  cat >/etc/containerd/config.toml <<END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
disable_cgroup = true
disable_apparmor = true
restrict_oom_score_adj = true
sandbox_image = "$registry/pause:3.10.1"
containerd.snapshotter = "native"
cni.bin_dir = "/usr/lib/cni"
registry.config_path = "/etc/containerd/certs.d"
END
  printf 'server = "http://%s"\n[host."http://%s"]\n' "$registry" "$registry" >/etc/containerd/certs.d/_default/hosts.toml
  cat >/etc/cni/net.d/10-pods.conflist <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isDefaultGateway": true,
  "hairpinMode": true, "ipam": {"type": "host-local", "subnet": "10.42.${address##*.}.0/24"}}]}
END
  systemctl restart containerd
}

# The kubelet sets these, and they belong to the machine: it gets copies, like those of fleet-sysctl.
copy_kernel_settings() {
  local setting
  for setting in kernel/panic kernel/panic_on_oops vm/panic_on_oom kernel/keys/root_maxkeys kernel/keys/root_maxbytes; do
    cat "/proc/sys/$setting" >"/run/fleet-sysctl/${setting//\//.}"
    mount --bind "/run/fleet-sysctl/${setting//\//.}" "/proc/sys/$setting"
  done
}

# What a reboot undoes.
set_up_kernel() {
  local address=$1 other
  copy_kernel_settings
  mount --make-rshared /
  ln -s /dev/null /dev/kmsg
  sysctl -w net.ipv4.ip_forward=1
  ip route add 10.43.0.0/16 dev enp7s0
  for other in "${@:2}"; do
    if [[ $other != "$address" ]]; then ip route add "10.42.${other##*.}.0/24" via "$other"; fi
  done
}

set_up_kernel_at_boot() {
  { declare -f copy_kernel_settings set_up_kernel; echo "set_up_kernel $*"; } >/root/node-kernel.sh
  cat >/etc/systemd/system/node-kernel.service <<END
[Unit]
Before=containerd.service kubelet.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=bash -e /root/node-kernel.sh
[Install]
WantedBy=multi-user.target
END
  systemctl enable --now node-kernel
}

prepare() {
  local address=$1 registry=$2
  systemctl mask etcd.service docker-registry.service
  apt-get -q update
  apt-get -qy --no-install-recommends install containerd runc containernetworking-plugins iptables nftables conntrack curl
  ln -s "$programs"/{kubeadm,kubectl,kubelet} /usr/local/bin
  start_containerd "$address" "$registry"
  set_up_kernel_at_boot "$address" "${@:3}"
  touch /etc/resolv.conf
  cat >/etc/systemd/system/kubelet.service <<END
[Unit]
After=containerd.service
[Service]
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
ExecStart=/usr/local/bin/kubelet --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf \\
  --kubeconfig=/etc/kubernetes/kubelet.conf --config=/var/lib/kubelet/config.yaml --node-ip=$address \$KUBELET_KUBEADM_ARGS
Restart=always
RestartSec=1
[Install]
WantedBy=multi-user.target
END
  systemctl enable kubelet
}

init() {
  local address=$1 registry=$2
  cat >/root/kubeadm.yaml <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
bootstrapTokens: [{token: $token}]
certificateKey: "$certificate_key"
localAPIEndpoint: {advertiseAddress: $address}
nodeRegistration: {ignorePreflightErrors: [SystemVerification], imagePullSerial: false}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $(kubeadm version -o short)
controlPlaneEndpoint: $address:6443
imageRepository: $registry
networking: {serviceSubnet: 10.43.0.0/16}
etcd: {local: {imageTag: test, extraArgs: [{name: unsafe-no-fsync, value: "true"}]}}
dns: {imageTag: test}
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: cgroupfs
cgroupsPerQOS: false
enforceNodeAllocatable: [none]
failSwapOn: false
localStorageCapacityIsolation: false
evictionHard: {nodefs.available: 0%, nodefs.inodesFree: 0%, imagefs.available: 0%}
imageGCHighThresholdPercent: 100
---
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
mode: nftables
conntrack: {maxPerCore: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}
END
  kubeadm init --config /root/kubeadm.yaml --upload-certs
  # conda-forge's CoreDNS is older than kubeadm's Corefile.
  kubectl --kubeconfig /etc/kubernetes/admin.conf apply --server-side --force-conflicts -f - <<END
apiVersion: v1
kind: ConfigMap
metadata: {name: coredns, namespace: kube-system}
data: {Corefile: ".:53 {\n health\n ready\n kubernetes cluster.local\n}\n"}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: nginx}
spec: {controller: traefik.io/ingress-controller}
END
}

join() {
  local address=$1 first=$2 role=()
  if [[ ${3:-} == master ]]; then
    role=(--control-plane --certificate-key "$certificate_key" --apiserver-advertise-address "$address")
  fi
  kubeadm join "$first:6443" --token "$token" --discovery-token-unsafe-skip-ca-verification \
    --ignore-preflight-errors SystemVerification "${role[@]}"
}

ingress() {
  printf '%s\n' "$1" >/root/traefik.kubeconfig
  cat >/etc/systemd/system/traefik.service <<END
[Service]
Environment=KUBECONFIG=/root/traefik.kubeconfig
ExecStart=$programs/traefik --global.checknewversion=false --entrypoints.http.address=:80 --entrypoints.https.address=:443 \\
  --entrypoints.https.http.tls=true --providers.kubernetesingress.ingressclass=nginx
[Install]
WantedBy=multi-user.target
END
  systemctl enable --now traefik
}

"$@" </dev/null
