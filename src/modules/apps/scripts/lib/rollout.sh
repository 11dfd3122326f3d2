# shellcheck shell=bash
# needs: workloads.sh rollout.py
#
# Purpose: watch an application's rollout, and go back to the previous version when it fails.
# Changes: await_rollout restores the pod template.

# After being stuck for this long, a pod is not expected to start any more.
STUCK_SECONDS=20
LOG_LINES=20

# follow <application> <seconds>: waits until its rollout is complete. Returns 1 when it fails or takes too long, and sets CAUSE
# and POD; either may be empty.
follow() {
  local end=$((SECONDS + $2)) since=$SECONDS answer state was_ready=''
  CAUSE='' POD=''
  while ((SECONDS < end)); do
    if answer=$(ask_app "$1" rollout.print_state "$was_ready"); then
      { read -r state; read -r was_ready; read -r POD; read -r CAUSE; } <<<"$answer" || true
      case $state in
        complete) return 0 ;;
        crashed) return 1 ;;
        stuck) if ((SECONDS - since >= STUCK_SECONDS)); then return 1; fi ;;
        *) since=$SECONDS ;;
      esac
    fi
    sleep 1
  done
  return 1
}

# last_warning <pod>: the message of its newest warning, such as that of a failing readiness probe.
last_warning() {
  api_get "/api/v1/namespaces/$APPS_NAMESPACE/events?fieldSelector=type=Warning,involvedObject.name=$1" "$ADDRESS" |
    run_python rollout.print_last_event
}

# shorten <characters>: cuts each line of stdin between two words: a part of a secret would not be recognised and redacted.
shorten() { awk -v most="$1" 'length($0) > most { $0 = substr($0, 1, most); sub(/[^ "]*$/, "...") } 1'; }

# read_log <application> <pod> [--previous]: the end of a container's log. The kubelet reports a deleted one with status 200.
read_log() {
  kube logs -n "$APPS_NAMESPACE" -c "$1" "${@:3}" --tail="$LOG_LINES" -- "$2" 2>/dev/null |
    sed 's/\x1b\[[0-9;]*m//g; /^unable to retrieve container logs for /d' | tr -d '\000-\010\013-\037' | shorten 1000 || true
}

# last_log <application> <pod>: that of its last crash, if there was one. In this order, a restart in between can't hide it.
last_log() {
  local current previous
  current=$(read_log "$1" "$2")
  previous=$(read_log "$1" "$2" --previous)
  printf '%s' "${previous:-$current}"
}

# explain_failure <application> <seconds>: completes CAUSE and prints the end of the pod's log, which a rollback deletes.
explain_failure() {
  local warning='' log=''
  if [[ -n $POD ]]; then
    warning=$(last_warning "$POD") || true
    log=$(last_log "$1" "$POD")
  fi
  if [[ -z $CAUSE ]]; then CAUSE="${POD:-a pod} was not ready within $2 s${warning:+ ($warning)}"; fi
  CAUSE="${CAUSE%.}."
  if [[ -z $log ]]; then return 0; fi
  # With the prefix, no line of the application can pass for one of ours.
  awk '{ print "log: " $0 }' <<<"$log"
  CAUSE+=" Its log ends with: $(tail -n 1 <<<"$log" | shorten 200)"
}

# read_field <kind>/<name> <path>: in JSON; nothing when the object doesn't exist.
read_field() { kube get -n "$APPS_NAMESPACE" --ignore-not-found --show-managed-fields -o "jsonpath={$2}" -- "$1"; }

# unfinished_rollout <application>: prints the oldest ReplicaSet that still serves, unless that is the newest.
unfinished_rollout() { ask_app "$1" rollout.print_unfinished; }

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
  local cause outcome
  if follow "$1" "$2"; then return 0; fi
  explain_failure "$1" "$2"
  cause=$CAUSE
  if [[ -z $TEMPLATE ]]; then
    outcome="failed, and there is no previous version to go back to"
  elif [[ $(read_field "deployment/$1" .spec.template) == "$TEMPLATE" ]]; then
    outcome="failed; its version did not change, so nothing was rolled back"
  else
    change rollout "$1" "rolled back"
    if ! wait_for 30 restore_version "$1"; then
      outcome="failed, and so did the rollback"
    elif follow "$1" "$2"; then
      outcome="failed and was rolled back: the previous version is running"
    else
      outcome="failed and was rolled back, but not all pods of the previous version are running"
    fi
  fi
  fail "The rollout of $1 $outcome. Cause: $cause" "Fix the cause, then deploy again."
}
