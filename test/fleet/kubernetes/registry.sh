#!/bin/bash
# The test cluster's image registry, with one-layer images made from local programs. Runs on the first master.
#   registry.sh start                  starts it on port 5000, with the images that kubeadm needs
#   registry.sh app NAME TAG SCRIPT    pushes an image of BusyBox that runs this shell script; prints its digest
set -euo pipefail

programs=/srv/repo/kubernetes
api=http://127.0.0.1:5000/v2

format_digest() { printf 'sha256:%s' "$(sha256sum <"$1" | cut -d ' ' -f 1)"; }

# push_blob NAME FILE MEDIA_TYPE: prints its descriptor.
push_blob() {
  local digest upload
  digest=$(format_digest "$2")
  upload=$(curl -fsS -X POST -w '%header{location}' "$api/$1/blobs/uploads/")
  curl -fsS -T "$2" "$upload&digest=$digest"
  printf '{"mediaType": "application/vnd.oci.image.%s", "digest": "%s", "size": %s}' "$3" "$digest" "$(stat -c %s "$2")"
}

# push NAME TAG ENTRYPOINT_JSON SCRIPT PROGRAMS...: the script becomes /start. Prints the image's digest.
push() {
  local name=$1 tag=$2 entrypoint=$3 work program layer config
  work=$(mktemp -d)
  mkdir -p "$work"/root/{usr/local/bin,tmp}
  printf '%s\n' "$4" >"$work/root/start"
  for program in "${@:5}"; do
    cp "$program" "$work/root/usr/local/bin"
    # Even programs that ldd calls statically linked need the loader.
    { ldd "$program" 2>/dev/null || true; echo /lib64/ld-linux-x86-64.so.2; } | grep -oE '/lib[^ ]+' |
      xargs cp --parents -t "$work/root"
  done
  # The same content must have the same digest, or pinning a version again would be a new release.
  tar -C "$work/root" --sort=name --mtime=@0 -cf "$work/layer" .
  printf '{"architecture": "amd64", "os": "linux", "config": {"Env": ["PATH=/usr/local/bin"], "Entrypoint": %s},
    "rootfs": {"type": "layers", "diff_ids": ["%s"]}}' "$entrypoint" "$(format_digest "$work/layer")" >"$work/config"
  layer=$(push_blob "$name" "$work/layer" layer.v1.tar)
  config=$(push_blob "$name" "$work/config" config.v1+json)
  printf '{"schemaVersion": 2, "config": %s, "layers": [%s]}' "$config" "$layer" >"$work/manifest"
  curl -fsS -T "$work/manifest" -H 'Content-Type: application/vnd.oci.image.manifest.v1+json' "$api/$name/manifests/$tag"
  format_digest "$work/manifest"
  rm -r "$work"
}

app() { push "$1" "$2" '["busybox", "sh", "/start"]' "$3" /usr/bin/busybox; }

start() {
  local version name
  apt-get -qy --no-install-recommends install docker-registry busybox-static etcd-server
  cat >/root/registry.yaml <<END
version: 0.1
storage: {filesystem: {rootdirectory: /var/lib/docker-registry}}
http: {addr: ":5000"}
END
  cat >/etc/systemd/system/registry.service <<END
[Service]
ExecStart=docker-registry serve /root/registry.yaml
[Install]
WantedBy=multi-user.target
END
  systemctl enable --now registry
  curl -fsS --retry 60 --retry-delay 1 --retry-connrefused "$api/"
  version=$(kubeadm version -o short)
  for name in kube-apiserver kube-controller-manager kube-scheduler; do push "$name" "$version" null '' "$programs/$name"; done
  push kube-proxy "$version" null '' "$programs/kube-proxy" /usr/sbin/nft
  push etcd test null '' /usr/bin/etcd
  push coredns test '["coredns"]' '' "$programs/coredns"
  app pause 3.10.1 'trap exit TERM; sleep 1000000 & wait'
}

"$@" </dev/null
