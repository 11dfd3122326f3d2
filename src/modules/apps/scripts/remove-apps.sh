#!/usr/bin/env bash
# needs: lib.sh preflight.sh kubectl.sh k3s/k3s.sh k3s/manifests.sh workloads.sh
#
# Purpose: remove the applications from the cluster.
# Changes: deletes the objects of the namespace keybuzz that KeyBuzz applied. The namespace and everything else in it stay.

# In the order in which they are deleted.
KINDS=ingresses,poddisruptionbudgets,deployments,services,configmaps,secrets

own_objects() {
  kube get -n "$APPS_NAMESPACE" "$KINDS" --show-managed-fields -o json | run_python manifests.print_own "$FIELD_MANAGER"
}

is_gone() {
  local left
  left=$(own_objects) && [[ -z $left ]]
}

# release <kind> <name>: applying an empty object removes the fields that only we have set.
release() {
  kube annotate -n "$APPS_NAMESPACE" -- "$1/$2" "$LAST_APPLIED-"
  printf '{"apiVersion": "v1", "kind": "%s", "metadata": {"name": "%s", "namespace": "%s"}}' "$1" "$2" "$APPS_NAMESPACE" | server_side_apply
}

main() {
  local objects action name kind
  if ! api_ready "$ADDRESS" || ! objects=$(own_objects); then refuse "The Kubernetes API is not ready." "Run status k3s to find the cause."; fi
  if [[ -z $objects ]]; then return 0; fi
  while read -r action name kind; do
    if [[ $action == release ]]; then
      change object "$name" "our keys deleted, those of others kept"
      if applying; then release "$kind" "${name#*/}"; fi
    else
      change object "$name" deleted
      # In the foreground, a Deployment is gone only once its pods are.
      if applying; then kube delete -n "$APPS_NAMESPACE" --cascade=foreground --wait=false --ignore-not-found -- "$name"; fi
    fi
  done <<<"$objects"
  if applying && ! wait_for 120 is_gone; then
    fail "Not all objects of the apps are gone after 120 s." "Run $KUBECTL_COMMAND -n $APPS_NAMESPACE get $KINDS to see which are left."
  fi
}

main "$@" </dev/null
