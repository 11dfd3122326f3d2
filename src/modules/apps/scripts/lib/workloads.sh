# shellcheck shell=bash
# shellcheck disable=SC2034 # for the scripts that use this library
# Purpose: ask the API about the applications' Deployments and pods.

APPS_NAMESPACE=keybuzz
# On the master that ran a drill: the name of the worker it drained.
DRAINED_WORKER_FILE=$K3S_HOME/drained-worker

# The first part of a program that gets an application's Deployment, pods and ReplicaSets on stdin, with a record separator between
# them, and its name as first argument. It sets $app, $deployment (undefined if there is none), $replica_sets, @pods, and @leaving
# for the pods that are being deleted.
# shellcheck disable=SC2016 # perl's own variables
APP_READER='
my $app = shift @ARGV;
my ($deployments, $all_pods, $replica_sets) = map { decode($_)->{items} // [] } split /\x1e/, join "", <STDIN>;
my ($deployment) = grep { $_->{metadata}{name} eq $app } @$deployments;
my @leaving = grep { $_->{metadata}{deletionTimestamp} } @$all_pods;
my @pods = grep { !$_->{metadata}{deletionTimestamp} && ($_->{status}{phase} // "") !~ /\A(?:Failed|Succeeded)\z/ } @$all_pods;
sub word { my ($text) = @_; $text = defined $text && $text ne "" ? $text : "none"; $text =~ s/[\s,=]+/_/g; return $text }
sub condition { my ($object, $type) = @_; return (grep { $_->{type} eq $type } @{ $object->{status}{conditions} // [] })[0] // { status => "" } }
sub containers { return map { @{ $_[0]{status}{$_} // [] } } qw(initContainerStatuses containerStatuses) }
sub is_ready { return condition($_[0], "Ready")->{status} eq "True" }
sub restarts { my $sum = 0; $sum += $_->{restartCount} // 0 for containers($_[0]); return $sum }
sub node_count { my %nodes = map { $_ => 1 } map { $_->{spec}{nodeName} // () } @pods; return scalar keys %nodes }
# stuck(pod): why the pod does not run, and a message; both are empty if it does. After each crash, a container is terminated for a
# while before it is waiting.
sub stuck {
  my ($pod) = @_;
  for my $container (containers($pod)) {
    my ($waiting, $ended) = @{ $container->{state} // {} }{qw(waiting terminated)};
    return ($waiting->{reason}, $waiting->{message} // "") if ($waiting->{reason} // "") =~ /\A(?:ErrImage|ImagePull|InvalidImage|Crash|Create|Run)/;
    return ($ended->{reason} // "Error", "") if $ended && $container->{restartCount} && !$container->{ready};
  }
  my $scheduled = condition($pod, "PodScheduled");
  return $scheduled->{status} eq "False" ? ($scheduled->{reason} // "Unschedulable", $scheduled->{message} // "") : ("", "");
}
sub revision { return $_[0]{metadata}{annotations}{"deployment.kubernetes.io/revision"} // "" }
sub wanted { return $deployment->{spec}{replicas} // 1 }
sub is_observed { return ($deployment->{status}{observedGeneration} // 0) >= $deployment->{metadata}{generation} }
# whole(field): true when all pods have the newest template, and this field of the status counts them all. A pod is ready at once,
# and available when it has stayed ready for minReadySeconds.
sub whole { return $deployment && is_observed() && !grep { ($deployment->{status}{$_} // 0) != wanted() } "replicas", "updatedReplicas", @_ }
'

# ask_app <application> <program> [<argument>...]: runs a perl program after APP_READER; fails when the API doesn't answer.
ask_app() {
  local own="labelSelector=app.kubernetes.io/name=$1" deployments pods replica_sets
  deployments=$(api_get "/apis/apps/v1/namespaces/$APPS_NAMESPACE/deployments?fieldSelector=metadata.name=$1" "$ADDRESS") || return 1
  replica_sets=$(api_get "/apis/apps/v1/namespaces/$APPS_NAMESPACE/replicasets?$own" "$ADDRESS") || return 1
  pods=$(api_get "/api/v1/namespaces/$APPS_NAMESPACE/pods?$own" "$ADDRESS") || return 1
  printf '%s\x1e%s\x1e%s' "$deployments" "$pods" "$replica_sets" | read_json "$APP_READER$2" "$1" "${@:3}"
}

# are_ready <application>...: succeeds when each has all of its pods, and they are ready. It counts the pods too, because right
# after a deletion the Deployment's status is out of date.
are_ready() {
  local app
  for app; do
    # shellcheck disable=SC2016 # perl's own variables
    ask_app "$app" 'exit !(whole("readyReplicas") && wanted() == grep { is_ready($_) } @pods)' || return 1
  done
}

# https_code <address> <host name> <path>: prints the HTTP status of a request to the ingress there, or none.
https_code() {
  local code=''
  code=$(curl -q -sk --noproxy '*' -o /dev/null -w '%{http_code}' --max-time 5 --resolve "$2:443:$1" "https://$2$3" 2>/dev/null) || true
  if [[ -z $code || $code == 000 ]]; then code=none; fi
  printf '%s' "$code"
}
