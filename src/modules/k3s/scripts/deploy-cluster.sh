#!/usr/bin/env bash
# needs: lib.sh preflight.sh kubectl.sh k3s.sh manifests.sh
#
# Purpose: apply the cluster-wide parts: the ingress, the pod network probe, and a first etcd snapshot.
# Inputs: MANIFESTS (each a List in JSON), MANIFEST_NAMES and NAMESPACES (of each manifest).
# Changes: objects that differ, by server-side apply; a snapshot in the data directory when there is none.

has_snapshot() { [[ -n $(ls -A "$K3S_DATA/server/db/snapshots" 2>/dev/null) ]]; }

main() {
  local index
  if applying && ! wait_for 60 api_ready "$ADDRESS"; then
    fail "The K3s API was not ready within 60 s." "Run status k3s to find the cause."
  fi
  for index in "${!MANIFESTS[@]}"; do
    ensure_manifest "${MANIFEST_NAMES[index]}" "${NAMESPACES[index]}" "${MANIFESTS[index]}"
  done
  if has_snapshot; then return 0; fi
  change snapshot "$K3S_DATA/server/db/snapshots" "first etcd snapshot, predicted"
  if applying && ! timeout 60 "$K3S" etcd-snapshot save --name=keybuzz; then
    fail "Could not take an etcd snapshot." "See the log for the cause, or run status k3s."
  fi
}

main "$@" </dev/null
