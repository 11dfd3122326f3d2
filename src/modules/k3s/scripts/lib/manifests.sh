# shellcheck shell=bash
# needs: python.sh k3s/manifests.py
#
# Purpose: bring Kubernetes objects to their desired state by server-side apply, and show what that changes.
# Changes: the objects given to ensure_manifest, printed as `::change manifest`.

FIELD_MANAGER=keybuzz
# On an object with this annotation, kubectl deletes every field that its author set and we don't, and no dry run shows that.
LAST_APPLIED=kubectl.kubernetes.io/last-applied-configuration

server_side_apply() { kube apply --server-side --force-conflicts --field-manager="$FIELD_MANAGER" -f - "$@"; }

fail_to_compare() { fail "Could not compare $1 with its desired state." "See the log for the cause, or run status k3s."; }

# manifest_differs <name> <namespace> <manifest>: sets LIVE_OBJECTS and MANIFEST_DIFFERENCE; 1: there is none. Refuses objects
# that others manage.
manifest_differs() {
  local foreign merged
  LIVE_OBJECTS=$(printf '%s' "$3" | kube get -f - --ignore-not-found --show-managed-fields -o json) || fail_to_compare "$1"
  foreign=$(printf '%s\x1e%s' "$LIVE_OBJECTS" "$3" | run_python manifests.print_conflict "$FIELD_MANAGER") || fail_to_compare "$1"
  if [[ -n $foreign ]]; then refuse "${foreign%$'\n'*}" "${foreign##*$'\n'}"; fi
  # The API can't compare objects in a namespace that does not exist yet.
  if ! api_get "/api/v1/namespaces/$2" >/dev/null; then return 0; fi
  merged=$(printf '%s' "$3" | server_side_apply --dry-run=server -o json) || fail_to_compare "$1"
  MANIFEST_DIFFERENCE=$(printf '%s\x1e%s' "$LIVE_OBJECTS" "$merged" | run_python manifests.print_diff) || fail_to_compare "$1"
  [[ -n $MANIFEST_DIFFERENCE ]]
}

was_applied_by_hand() { [[ $LIVE_OBJECTS == *"\"$LAST_APPLIED\""* ]]; }

# plan_manifest <name> <namespace> <manifest, a List in JSON> [<the text that its hash is of>]: prints the change; returns 1 when
# there is none. A preview without a ready API predicts that everything changes.
plan_manifest() {
  LIVE_OBJECTS='' MANIFEST_DIFFERENCE=''
  if { applying || api_ready "$ADDRESS"; } && ! manifest_differs "$1" "$2" "$3"; then return 1; fi
  change manifest "$1" "sha256:$(printf '%s' "${4:-$3}" | sha256sum | cut -d ' ' -f 1)"
  if was_applied_by_hand; then MANIFEST_DIFFERENCE="-annotation $LAST_APPLIED"$'\n'$MANIFEST_DIFFERENCE; fi
  redact "$MANIFEST_DIFFERENCE" | print_diff
}

# apply_manifest <name> <manifest>: after plan_manifest.
apply_manifest() {
  if was_applied_by_hand && ! printf '%s' "$LIVE_OBJECTS" | kube annotate -f - "$LAST_APPLIED-"; then
    fail "Could not apply $1." "See the log for the cause."
  fi
  if ! printf '%s' "$2" | server_side_apply; then fail "Could not apply $1." "See the log for the cause."; fi
}

# ensure_manifest <arguments of plan_manifest>
ensure_manifest() { if plan_manifest "$@" && applying; then apply_manifest "$1" "$3"; fi; }
