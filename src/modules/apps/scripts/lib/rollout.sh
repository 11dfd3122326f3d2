# shellcheck shell=bash
# Purpose: watch an application's rollout, and go back to the previous version when it fails.
# Arguments: none; put before each script that says `# needs: ... k3s/k3s.sh workloads.sh rollout.sh`.
# Secrets: none; the template of somebody's Deployment may hold some, so kubectl gets it on stdin.
# Changes: await_rollout restores the pod template.
# Exit codes: those of lib.sh.
# Safe to repeat: yes.

# After being stuck for this long, a pod is not expected to start any more.
STUCK_SECONDS=20
LOG_LINES=20

# Gets `<pod>=<restarts>` of the pods that have been ready. Prints five lines: whole, waiting, stuck or crashed; the same list,
# updated; the pod with a problem; the option of kubectl that selects its log; and the cause. Only pods of the newest revision
# count, or the broken pods of an old one would fail the rollout that fixes them.
# shellcheck disable=SC2016 # perl's own variables
ROLLOUT_STATE='
my %was_ready = map { split /=/ } split / /, $ARGV[0];
sub report {
  my ($state, $pod, $cause) = @_;
  my $is_up_again = $pod && grep { $_->{state}{running} && $_->{restartCount} } containers($pod);
  print map { s/\s+/ /gr . "\n" } $state, join(" ", map { "$_=$was_ready{$_}" } keys %was_ready), $pod ? $pod->{metadata}{name} : "",
    "--previous=" . ($is_up_again ? "true" : "false"), substr($cause // "", 0, 400);
  exit 0;
}
report("waiting") unless $deployment && is_observed();
report("whole") if whole("availableReplicas");
sub revision { return $_[0]{metadata}{annotations}{"deployment.kubernetes.io/revision"} // "" }
my %newest = map { $_->{metadata}{uid} => 1 } grep { revision($_) eq revision($deployment) } @$replica_sets;
my @new = grep { grep { $newest{ $_->{uid} } } @{ $_->{metadata}{ownerReferences} // [] } } @pods;
for my $pod (@new) {
  my ($name, $restarts) = ($pod->{metadata}{name}, restarts($pod));
  my ($code) = map { $_->{state}{terminated}{exitCode} // $_->{lastState}{terminated}{exitCode} // () } containers($pod);
  my $exit = defined $code ? " (exit code $code)" : "";
  report("crashed", $pod, "$name stopped being ready$exit") if exists $was_ready{$name} && (!is_ready($pod) || $restarts > $was_ready{$name});
  report("crashed", $pod, "$name has restarted $restarts times$exit") if $restarts >= 2 && !is_ready($pod);
  $was_ready{$name} = $restarts if is_ready($pod);
}
# A pod that is stopping still takes up its quota and its room on a node.
my $no_room = @leaving ? "waiting" : "stuck";
my $failure = condition($deployment, "ReplicaFailure");
report($no_room, undef, $failure->{message}) if $failure->{status} eq "True";
for my $pod (@new) {
  my ($reason, $message) = stuck($pod);
  next if $reason eq "";
  # Each layer between the kubelet and the registry repeats the image, and the cause comes last.
  my ($image) = $message =~ /([^\s"]+)\@sha256:/;
  my $cause = defined $image ? "could not pull $image (" . $message =~ s/.*sha256:[0-9a-f]{64}\W*//sr . ")" : "$reason $message";
  report($reason eq "Unschedulable" ? $no_room : "stuck", $pod, "$pod->{metadata}{name}: $cause" =~ s/ (?:\(\))?\z//r);
}
report("waiting", grep({ !is_ready($_) } @new) ? (grep { !is_ready($_) } @new)[0] : undef);
'

# follow <application> <seconds>: waits until its rollout is complete. Returns 1 when it fails or takes too long, and sets CAUSE,
# POD (either may be empty) and LOG_OPTION.
follow() {
  local end=$((SECONDS + $2)) since=$SECONDS answer state was_ready=''
  CAUSE='' POD=''
  while ((SECONDS < end)); do
    if answer=$(ask_app "$1" "$ROLLOUT_STATE" "$was_ready"); then
      { read -r state; read -r was_ready; read -r POD; read -r LOG_OPTION; read -r CAUSE; } <<<"$answer" || true
      case $state in
        whole) return 0 ;;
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
  # shellcheck disable=SC2016 # perl's own variables
  api_get "/api/v1/namespaces/$APPS_NAMESPACE/events?fieldSelector=type=Warning,involvedObject.name=$1" "$SELF" | read_json '
    my @events = sort { ($a->{lastTimestamp} // "") cmp ($b->{lastTimestamp} // "") } @{ decode(join "", <STDIN>)->{items} // [] };
    print substr($events[-1]{message} // "", 0, 400) if @events'
}

# explain_failure <application> <seconds>: completes CAUSE and prints the end of the pod's log, which a rollback deletes.
explain_failure() {
  local warning='' log=''
  if [[ -n $POD ]]; then
    warning=$(last_warning "$POD") || true
    log=$(kube logs -n "$APPS_NAMESPACE" -c "$1" "$LOG_OPTION" --tail="$LOG_LINES" --limit-bytes=20000 -- "$POD" 2>/dev/null |
      sed 's/\x1b\[[0-9;]*m//g' | tr -d '\000-\010\013-\037') || true
  fi
  if [[ -z $CAUSE ]]; then CAUSE="${POD:-a pod} was not ready within $2 s${warning:+ ($warning)}"; fi
  CAUSE="${CAUSE%.}."
  if [[ -z $log ]]; then return 0; fi
  # With the prefix, no line of the application can pass for one of ours.
  awk '{ print "log: " $0 }' <<<"$log"
  log=${log##*$'\n'}
  CAUSE+=" Its log ends with: ${log:0:200}"
}

# template_of <application>: its pod template in JSON; nothing when it isn't deployed.
template_of() { kube get -n "$APPS_NAMESPACE" "deployment/$1" --ignore-not-found -o 'jsonpath={.spec.template}'; }

# restore_template <application> <template>: not `rollout undo`, whose previous revision may be one that failed earlier.
restore_template() {
  printf '[{"op": "replace", "path": "/spec/template", "value": %s}]' "$2" |
    kube patch -n "$APPS_NAMESPACE" "deployment/$1" --type=json --patch-file=/dev/stdin
}

# await_rollout <application> <seconds> <its template before the apply>: fails when the rollout does, after rolling it back.
await_rollout() {
  local cause outcome
  if follow "$1" "$2"; then return 0; fi
  explain_failure "$1" "$2"
  cause=$CAUSE
  if [[ -z $3 ]]; then
    outcome="failed, and there is no previous version to go back to"
  elif [[ $(template_of "$1") == "$3" ]]; then
    outcome="failed; its version did not change, so nothing was rolled back"
  else
    change rollout "$1" "rolled back"
    if ! wait_for 30 restore_template "$1" "$3"; then
      outcome="failed, and so did the rollback"
    elif follow "$1" "$2"; then
      outcome="failed and was rolled back: the previous version is running"
    else
      outcome="failed and was rolled back, but not all pods of the previous version are running"
    fi
  fi
  fail "The rollout of $1 $outcome. Cause: $cause" "Fix the cause, then deploy again."
}
