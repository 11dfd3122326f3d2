#!/usr/bin/env bash
# needs: lib.sh preflight.sh perl.sh json.sh http.sh k3s/k3s.sh k3s/manifests.sh workloads.sh
#
# Purpose: apply the applications to the cluster, and wait for each rollout; one that fails is undone.
# Arguments: <own address> <seconds that a rollout may take> <number of applications> {<application>=<image>}...
#            {<name> <namespace> <manifest, a List in JSON>}... (first the shared one, then each application's)
# Secrets: SESSION_KEY APP_PASSWORD REDIS_PASSWORD
# Changes: objects of the namespace keybuzz where they differ, with server-side apply. kubectl gets the Secret on stdin.
# Exit codes: 0 done, 64 wrong use, 69 refused before any change, 1 a rollout failed (the previous revision still serves).
# Safe to repeat: yes; objects that don't differ are not touched.

# After being stuck for this long, a pod is not expected to start any more.
STUCK_SECONDS=20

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

# rollout <application>: prints whole, goes-on, late, or stuck with the reasons. Pods that aren't ready are those of the new
# revision: the old ones still serve.
rollout() {
  # shellcheck disable=SC2016 # perl's own variables
  ask_apps '
    my ($deployment) = grep { $_->{metadata}{name} eq $ARGV[0] } @$deployments;
    if (!defined $deployment) { print "goes-on"; exit 0 }
    if (whole($deployment)) { print "whole"; exit 0 }
    my @reasons;
    for my $pod (grep { ($_->{metadata}{labels}{"app.kubernetes.io/name"} // "") eq $ARGV[0] && !is_ready($_) } @$pods) {
      my ($reason, $message) = stuck($pod);
      push @reasons, "$pod->{metadata}{name}: $reason" . ($message eq "" ? "" : " ($message)") if $reason ne "";
    }
    my ($progress) = grep { $_->{type} eq "Progressing" } @{ $deployment->{status}{conditions} // [] };
    my $late = ($progress->{status} // "") eq "False";
    print @reasons ? "stuck " . join("; ", @reasons) : $late ? "late" : "goes-on";
  ' "$1"
}

# follow <application> <seconds>: waits until its rollout is complete, and sets ROLLOUT to its last state; returns 1 when it
# fails or takes too long.
follow() {
  local end=$((SECONDS + $2)) since=''
  while ((SECONDS < end)); do
    ROLLOUT=$(rollout "$1") || ROLLOUT=goes-on
    case $ROLLOUT in
      whole) return 0 ;;
      late) return 1 ;;
      stuck*)
        since=${since:-$SECONDS}
        if ((SECONDS - since >= STUCK_SECONDS)); then return 1; fi
        ;;
      *) since='' ;;
    esac
    sleep 0.5
  done
  return 1
}

# has_previous_revision <application>: succeeds when the application can be rolled back.
has_previous_revision() {
  local reply count
  # shellcheck disable=SC2016 # perl's own variables
  reply=$(api_get "/apis/apps/v1/namespaces/$APPS_NAMESPACE/replicasets" "$SELF" | read_json '
    print scalar grep { grep { $_->{name} eq $ARGV[0] } @{ $_->{metadata}{ownerReferences} // [] } } @{ decode(join "", <STDIN>)->{items} // [] }' "$1")
  count=$(number "$reply") && ((count > 1))
}

# await_rollout <application> <seconds>: fails when the rollout does, after rolling back if possible.
await_rollout() {
  local reason after="There is no previous revision to roll back to"
  if follow "$1" "$2"; then return 0; fi
  reason=${ROLLOUT#stuck }
  case $reason in
    goes-on | late) reason="not all of its pods are ready" ;;
    *) ;;
  esac
  if has_previous_revision "$1"; then
    change rollout "$1" "rolled back"
    if kube rollout undo "deployment/$1" -n "$APPS_NAMESPACE" && follow "$1" "$2"; then
      after="The previous revision is running"
    else
      after="The rollback failed, too"
    fi
  fi
  fail "The rollout of $1 failed: $reason. $after." \
    "Run k3s kubectl -n $APPS_NAMESPACE describe pods to find the cause, then deploy again."
}

main() {
  need_args 7 "$@"
  use_secrets SESSION_KEY APP_PASSWORD REDIS_PASSWORD
  local seconds count app before
  seconds=$(number_argument "$2")
  count=$(number_argument "$3")
  SELF=$1
  shift 3
  local apps=("${@:1:count}")
  shift "$count"
  require_images "${apps[@]}"
  if applying && ! api_ready "$SELF"; then fail "The K3s API is not ready." "Run status k3s to find the cause."; fi
  ensure_manifest "$1" "$2" "$3"
  ensure_manifest credentials "$2" "$(secret_manifest)" "$(secret_manifest placeholder)"
  shift 3
  for app in "${apps[@]}"; do
    progress "$((count - $# / 3))/$count" "rolling out ${app%%=*}"
    before=$CHANGES
    ensure_manifest "$1" "$2" "$3"
    shift 3
    if applying && ((CHANGES > before)); then await_rollout "${app%%=*}" "$seconds"; fi
  done
}

main "$@" </dev/null
