#!/usr/bin/env bash
# needs: lib.sh preflight.sh perl.sh json.sh http.sh kubectl.sh k3s/k3s.sh k3s/manifests.sh workloads.sh rollout.sh
#
# Purpose: apply the applications to the cluster, and wait for each rollout; one that fails is rolled back.
# Arguments: <own address> <seconds that a rollout may take> <number of applications> {<application>=<image>}...
#            {<name> <namespace> <manifest, a List in JSON>}... (first the shared one, then each application's)
# Secrets: SESSION_KEY APP_PASSWORD REDIS_PASSWORD
# Changes: objects of the namespace keybuzz where they differ, with server-side apply. kubectl gets the Secret on stdin.
# Exit codes: 0 done, 64 wrong use, 69 refused before any change, 1 a rollout failed.
# Safe to repeat: yes; objects that don't differ are not touched.

require_images() {
  local app
  for app; do
    if [[ ${app#*=} =~ @sha256:[0-9a-f]{64}$ ]]; then continue; fi
    refuse "The image of ${app%%=*} is not pinned." \
      "Enter version (tag), sha256 (digest) and path (registry and name) of ${app%%=*} under pins in artifacts.yaml, next to servers.tsv."
  done
}

# secret_manifest [placeholder]: prints the Secret with its values, or with placeholders for them.
secret_manifest() {
  local name data=''
  for name in "${SECRETS[@]}"; do
    data+=", \"$name\": \"$(if [[ ${1:-} == placeholder ]]; then printf '<%s>' "$name"; else printf '%s' "${!name}" | base64 -w 0; fi)\""
  done
  printf '{"apiVersion": "v1", "kind": "List", "items": [{"apiVersion": "v1", "kind": "Secret", "type": "Opaque", "metadata": {"name": "credentials", "namespace": "%s"}, "data": {%s}}]}' \
    "$APPS_NAMESPACE" "${data#, }"
}

# keep_scale <application> <manifest>: prints the manifest, with the current number of pods if an autoscaler sets that. Leaving
# the field out would reset it to 1, unless the autoscaler has changed it before.
keep_scale() {
  local scalers replicas=''
  if ! scalers=$(api_get "/apis/autoscaling/v2/namespaces/$APPS_NAMESPACE/horizontalpodautoscalers" "$SELF"); then
    # Without an API, a preview predicts that everything changes.
    if applying; then return 1; fi
    scalers='{}'
  fi
  # shellcheck disable=SC2016 # perl's own variables
  if printf '%s' "$scalers" | read_json '
    exit !grep { $_->{kind} eq "Deployment" && $_->{name} eq $ARGV[0] } map { $_->{spec}{scaleTargetRef} } @{ decode(join "", <STDIN>)->{items} // [] }' "$1"; then
    replicas=$(ask_app "$1" 'print wanted() if $deployment') || return 1
  fi
  if [[ -n $replicas && $2 =~ ^(.*\"replicas\":)[0-9]+(.*)$ ]]; then
    printf '%s' "${BASH_REMATCH[1]}$(number "$replicas")${BASH_REMATCH[2]}"
  else
    printf '%s' "$2"
  fi
}

# deploy_app <seconds> <name> <namespace> <manifest>
deploy_app() {
  local manifest unfinished differs=yes
  manifest=$(keep_scale "$2" "$4") || fail_to_compare "$2"
  unfinished=$(unfinished_rollout "$2") || ! applying || fail_to_compare "$2"
  if ! plan_manifest "$2" "$3" "$manifest" "$4"; then
    if [[ -z $unfinished ]]; then return 0; fi
    change rollout "$2" "unfinished; rolled back if it fails"
    differs=no
  fi
  if ! applying; then return 0; fi
  remember_version "$2" "$unfinished" || fail_to_compare "$2"
  if [[ $differs == yes ]]; then apply_manifest "$2" "$manifest"; fi
  await_rollout "$2" "$1"
}

main() {
  need_args 7 "$@"
  use_secrets SESSION_KEY APP_PASSWORD REDIS_PASSWORD
  local seconds count app
  seconds=$(number_argument "$2")
  count=$(number_argument "$3")
  SELF=$1
  shift 3
  local apps=("${@:1:count}")
  shift "$count"
  require_images "${apps[@]}"
  if applying && ! api_ready "$SELF"; then fail "The Kubernetes API is not ready." "Run status k3s to find the cause."; fi
  ensure_manifest "$1" "$2" "$3"
  ensure_manifest credentials "$2" "$(secret_manifest)" "$(secret_manifest placeholder)"
  shift 3
  for app in "${apps[@]}"; do
    progress "$((count - $# / 3))/$count" "rolling out ${app%%=*}"
    deploy_app "$seconds" "$1" "$2" "$3"
    shift 3
  done
}

main "$@" </dev/null
