#!/usr/bin/env bash
# needs: lib.sh preflight.sh perl.sh json.sh http.sh kubectl.sh k3s/k3s.sh workloads.sh
#
# Purpose: report the applications' state in this master's API, and their responses through each worker and load balancer.

# A fact is cut at 16 KiB, so only so many pods of an application are reported.
PODS_MAX=20

# report_app <application>: its Deployment, and those of its pods that are not ready or have restarted, the worst first.
report_app() {
  # shellcheck disable=SC2016 # perl's own variables
  ask_app "$1" '
    use POSIX qw(mktime);
    sub seconds_since {
      my @time = reverse $_[0] =~ /\A(\d+)-(\d+)-(\d+)T(\d+):(\d+):(\d+)Z\z/ or return 0;
      return mktime((gmtime)[0 .. 5], 0, 0, 0) - mktime(@time[0 .. 3], $time[4] - 1, $time[5] - 1900, 0, 0, 0);
    }
    my @troubled = map {
      my $since = condition($_, "Ready")->{lastTransitionTime} // $_->{metadata}{creationTimestamp} // "";
      +{ name => $_->{metadata}{name}, reason => (stuck($_))[0], restarts => restarts($_), unready => is_ready($_) ? 0 : seconds_since($since) };
    } grep { !is_ready($_) || restarts($_) } @pods;
    @troubled = sort { !$a->{reason} <=> !$b->{reason} || $b->{unready} <=> $a->{unready} || $b->{restarts} <=> $a->{restarts} } @troubled;
    splice @troubled, $ARGV[0] if @troubled > $ARGV[0];
    sub group { my %fields = @_; return join ",", map { "$_=" . word($fields{$_}) } sort keys %fields }
    fact("pods.$app", join(" ", map { group(%$_) } @troubled) || "none");
    if (!$deployment) { fact("deployment.$app", "none"); exit 0 }
    my @containers = @{ $deployment->{spec}{template}{spec}{containers} };
    my ($container) = (grep({ $_->{name} eq $app } @containers), @containers);
    fact("deployment.$app", group(wanted => wanted(), ready => $deployment->{status}{readyReplicas} // 0, pods => scalar @pods,
      nodes => node_count(), whole => whole("readyReplicas") ? "yes" : "no", image => $container->{image}));
  ' "$PODS_MAX"
}

# report_endpoints <application>: how many endpoints of its Service are ready.
report_endpoints() {
  local slices
  slices=$(api_get "/apis/discovery.k8s.io/v1/namespaces/$APPS_NAMESPACE/endpointslices?labelSelector=kubernetes.io/service-name=$1" "$ADDRESS") || return 0
  # shellcheck disable=SC2016 # perl's own variables
  fact "endpoints.$1" "ready=$(read_json '
    print scalar grep { $_->{conditions}{ready} // 1 } map { @{ $_->{endpoints} // [] } } @{ decode(join "", <STDIN>)->{items} // [] }' <<<"$slices")"
}

# report_apps: fails when the API doesn't answer.
report_apps() {
  local app
  for app in "${APPS[@]}"; do
    report_app "$app" || return 1
    report_endpoints "$app"
  done
}

# report_keys <fact> <kind> <name>: the keys of a ConfigMap or a Secret, never its values.
report_keys() {
  local object
  object=$(api_get "/api/v1/namespaces/$APPS_NAMESPACE/$2/$3" "$ADDRESS") || object='{}'
  # shellcheck disable=SC2016 # perl's own variables
  fact "$1" "$(read_json 'print join(",", sort keys %{ decode(join "", <STDIN>)->{data} // {} }) || "none"' <<<"$object")"
}

# report_way <fact> <address> <host name> <path>: the HTTP status, or `absent` when nothing listens on port 443.
report_way() {
  if ! command -v curl >/dev/null; then fact "$1" no-client; return 0; fi
  if ! port_status "$2" 443; then fact "$1" absent; return 0; fi
  fact "$1" "$(https_code "$2" "$3" "$4")"
}

main() {
  local way index state
  for way in "${WORKERS[@]}" "${BALANCERS[@]}"; do
    for index in "${!APPS[@]}"; do
      report_way "way.${way%%=*}.${APPS[index]}" "${way#*=}" "${APP_HOSTS[index]}" "${HEALTH_PATHS[index]}" &
    done
  done
  if state=$(why_no_api); then
    fact api "$state"
  elif ! report_apps; then
    fact api silent
  else
    fact api answers
    report_keys apps.configuration configmaps back-ends
    report_keys apps.secret secrets credentials
  fi
  wait
}

main "$@" </dev/null
