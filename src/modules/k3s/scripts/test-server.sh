#!/usr/bin/env bash
# needs: lib.sh preflight.sh kubectl.sh k3s.sh
#
# Purpose: write a ConfigMap through this master's API, read it through every master, delete it.
# Changes: one ConfigMap `keybuzz-probe-<own name>-<random>` in the namespace default, deleted at the end.

CONFIGMAPS=/api/v1/namespaces/default/configmaps

main() {
  local token name start member took
  token=$(cat /proc/sys/kernel/random/uuid)
  name=keybuzz-probe-$HOST-${token%%-*}
  read -r start _ </proc/uptime
  progress 1/3 "writing"
  if ! printf '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "%s", "namespace": "default"}, "data": {"token": "%s"}}' "$name" "$token" |
    kube --server "https://$ADDRESS:$API_PORT" create --raw "$CONFIGMAPS" -f - >/dev/null; then
    fail "Could not write through the API of $HOST." "Run status k3s to find the cause."
  fi
  progress 2/3 "reading through each master"
  for member in "${SERVERS[@]}"; do
    if [[ $(api_get "$CONFIGMAPS/$name" "${member#*=}" | run_python kube.print_data token || true) != "$token" ]]; then
      kube delete --raw "$CONFIGMAPS/$name" >/dev/null || true
      fail "${member%%=*} does not return what was written through $HOST." "Run status k3s to find the cause."
    fi
  done
  progress 3/3 "deleting"
  if ! kube --server "https://$ADDRESS:$API_PORT" delete --raw "$CONFIGMAPS/$name" >/dev/null; then
    fail "Could not delete the ConfigMap $name in the namespace default." "Run $KUBECTL_COMMAND -n default delete configmap $name on a master."
  fi
  took=$(seconds_since "$start")
  check probe pass "${took}s" "written through $HOST, read through all ${#SERVERS[@]} masters, deleted"
}

main "$@" </dev/null
