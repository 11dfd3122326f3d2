#!/usr/bin/env bash
# needs: lib.sh preflight.sh kubectl.sh k3s/k3s.sh k3s/manifests.sh workloads.sh rollout.sh
#
# Purpose: apply the applications to the cluster, and wait for each rollout; one that fails is rolled back.
# Inputs: IMAGES and MANIFESTS (of each of APPS; a manifest is a List in JSON), SHARED_MANIFEST (namespace and ConfigMap),
#         ROLLOUT_SECONDS (how long one rollout may take).
# Secrets: SESSION_KEY APP_PASSWORD REDIS_PASSWORD
# Changes: objects of the namespace keybuzz where they differ, with server-side apply. kubectl gets the Secret on stdin.

require_images() {
  local index
  for index in "${!APPS[@]}"; do
    if [[ ${IMAGES[index]} =~ @sha256:[0-9a-f]{64}$ ]]; then continue; fi
    refuse "The image of ${APPS[index]} is not pinned." \
      "Set apps.${APPS[index]}.image in platform.yaml to <registry>/<name>:<tag>@sha256:<digest>."
  done
}

# secret_manifest [placeholder]: prints the Secret with its values, or with placeholders for them.
secret_manifest() {
  local name data=''
  for name in SESSION_KEY APP_PASSWORD REDIS_PASSWORD; do
    data+=", \"$name\": \"$(if [[ ${1:-} == placeholder ]]; then printf '<%s>' "$name"; else printf '%s' "${!name}" | base64 -w 0; fi)\""
  done
  printf '{"apiVersion": "v1", "kind": "List", "items": [{"apiVersion": "v1", "kind": "Secret", "type": "Opaque", "metadata": {"name": "credentials", "namespace": "%s"}, "data": {%s}}]}' \
    "$APPS_NAMESPACE" "${data#, }"
}

# deploy_app <application> <manifest> <seconds>
deploy_app() {
  local manifest unfinished differs=yes
  if ! manifest=$(printf '%s' "$2" | ask_app "$1" deploy.print_manifest); then
    # Without an API, a preview predicts that everything changes.
    if applying; then fail_to_compare "$1"; fi
    manifest=$2
  fi
  unfinished=$(unfinished_rollout "$1") || ! applying || fail_to_compare "$1"
  if ! plan_manifest "$1" "$APPS_NAMESPACE" "$manifest" "$2"; then
    if [[ -z $unfinished ]]; then return 0; fi
    change rollout "$1" "unfinished; rolled back if it fails"
    differs=no
  fi
  if ! applying; then return 0; fi
  remember_version "$1" "$unfinished" || fail_to_compare "$1"
  if [[ $differs == yes ]]; then apply_manifest "$1" "$manifest"; fi
  await_rollout "$1" "$3"
}

main() {
  local seconds index
  seconds=$(number_input "$ROLLOUT_SECONDS")
  require_images
  if applying && ! api_ready "$ADDRESS"; then fail "The Kubernetes API is not ready." "Run status k3s to find the cause."; fi
  ensure_manifest back-ends "$APPS_NAMESPACE" "$SHARED_MANIFEST"
  ensure_manifest credentials "$APPS_NAMESPACE" "$(secret_manifest)" "$(secret_manifest placeholder)"
  for index in "${!APPS[@]}"; do
    progress "$index/${#APPS[@]}" "rolling out ${APPS[index]}"
    deploy_app "${APPS[index]}" "${MANIFESTS[index]}" "$seconds"
  done
}

main "$@" </dev/null
