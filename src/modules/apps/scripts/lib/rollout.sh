# shellcheck shell=bash
# needs: workloads.sh deploy.py
#
# Purpose: watch an application's rollout, and go back to the previous version when it fails.
# Changes: await_rollout restores the pod template.

# As in deploy.py.
ROLLOUT_FAILED=3

# read_field <kind>/<name> <path>: in JSON; nothing when the object doesn't exist.
read_field() { kube get -n "$APPS_NAMESPACE" --ignore-not-found --show-managed-fields -o "jsonpath={$2}" -- "$1"; }

# unfinished_rollout <application>: prints the oldest ReplicaSet that still serves, unless that is the newest.
unfinished_rollout() { ask_app "$1" deploy.print_unfinished; }

# remember_version <application> <result of unfinished_rollout>: sets TEMPLATE to that of the pods that serve, and MANAGERS to
# who set which field of the Deployment. Both are empty when it isn't deployed.
remember_version() {
  TEMPLATE=$(read_field "${2:-deployment/$1}" .spec.template | sed -E 's/,"pod-template-hash":"[a-z0-9]+"//') &&
    MANAGERS=$(read_field "deployment/$1" .metadata.managedFields)
}

# replace_field <application> <JSON pointer> <value>
replace_field() {
  printf '[{"op": "replace", "path": "%s", "value": %s}]' "$2" "$3" |
    kube patch -n "$APPS_NAMESPACE" "deployment/$1" --type=json --patch-file=/dev/stdin
}

# restore_version <application>: not `rollout undo`, whose previous revision may be one that failed earlier. The first patch makes
# kubectl the manager of what it restores, and no later apply of ours could remove that.
restore_version() { replace_field "$1" /spec/template "$TEMPLATE" && replace_field "$1" /metadata/managedFields "$MANAGERS"; }

# await_rollout <application> <seconds>: after remember_version. Fails when the rollout does, after rolling it back.
await_rollout() {
  local cause outcome status=0
  cause=$(ask_app "$1" deploy.follow "$2") || status=$?
  if ((status == 0)); then return 0; fi
  if ((status != ROLLOUT_FAILED)); then
    outcome="could not be watched to its end, so nothing was rolled back"
  elif [[ -z $TEMPLATE ]]; then
    outcome="failed, and there is no previous version to go back to"
  elif [[ $(read_field "deployment/$1" .spec.template) == "$TEMPLATE" ]]; then
    outcome="failed; its version did not change, so nothing was rolled back"
  else
    change rollout "$1" "rolled back"
    if ! wait_for 30 restore_version "$1"; then
      outcome="failed, and so did the rollback"
    elif ask_app "$1" deploy.follow "$2" >/dev/null; then
      outcome="failed and was rolled back: the previous version is running"
    else
      outcome="failed and was rolled back, but not all pods of the previous version are running"
    fi
  fi
  fail "The rollout of $1 $outcome. Cause: $cause" "Fix the cause, then deploy again."
}
