#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh perl.sh json.sh http.sh rabbitmq.sh
#
# Purpose: report this host's node, and how it sees the cluster and its queues; the worker compares the hosts.
# Secrets: MONITOR_PASSWORD ADOPTED_USER? ADOPTED_VHOST?

# Reports host names instead of node names: queue-01 for rabbit@queue-01.
# shellcheck disable=SC2016 # perl's own variables
QUEUES_REPORT='
my (%leaders, @short, @few);
for my $queue (@queues) {
  $leaders{host($queue->{leader})}++;
  my ($members, $online) = map { scalar @{ $queue->{$_} // [] } } qw(members online);
  my $label = "$queue->{vhost}/$queue->{name} ($online of $members)";
  if ($online < $members) { push @short, $label } elsif ($members < $ARGV[0]) { push @few, $label }
}
fact("queues.count", scalar @queues);
fact("queues.short", scalar @short);
fact("queues.few", scalar @few);
fact("queues.classic", scalar @classic);
my @named = @short ? @short : @few;
@named = @named[0 .. 4] if @named > 5;
fact("queues.named", join ", ", @named) if @named;
fact("queues.leaders", join " ", map { "host=$_,leads=$leaders{$_}" } sort keys %leaders) if %leaders;
'

# shellcheck disable=SC2016 # perl's own variables
FLAGS_REPORT='
my @off = grep { $_->{stability} ne "experimental" && $_->{state} ne "enabled" } @{ decode(join "", <STDIN>) };
fact("broker.flags-off", join(",", sort map { $_->{name} } @off) || "none");
'

# shellcheck disable=SC2016 # perl's own variables
OVERVIEW_REPORT='
my $overview = decode(join "", <STDIN>);
for my $name (qw(node cluster_name rabbitmq_version)) { fact("broker.$name", $overview->{$name}) if defined $overview->{$name} }
'

# Without a default queue type, RabbitMQ 3.12 reports the text "undefined".
# shellcheck disable=SC2016 # perl's own variables
VHOST_REPORT='
my ($vhost) = grep { $_->{name} eq $ARGV[0] } @{ decode(join "", <STDIN>) };
my $type = defined $vhost ? $vhost->{default_queue_type} // "undefined" : "missing";
fact("vhost.name", $ARGV[0]);
fact("vhost.type", $type eq "undefined" ? "classic" : $type);
'

# health <fact> <path of a health check>: holds or fails; no fact without an answer.
health() {
  ask_api "$ADDRESS" "/health/checks/$2"
  if [[ $WORD == answers ]]; then
    if [[ $CODE == 200 ]]; then fact "broker.$1" holds; else fact "broker.$1" fails; fi
  fi
}

# report <path> <perl program> [<argument>...]: facts from the answer; none without one.
report() {
  ask_api "$ADDRESS" "$1"
  if [[ $WORD == answers ]]; then read_json "$2" "${@:3}" <<<"$BODY"; fi
}

# data_directory: prints its path on the host. The API has it too, but not after a full disk has stopped the node.
data_directory() {
  local default=/var/lib/rabbitmq/mnesia path=$RABBITMQ_DATA
  if [[ -n $CONTAINER ]]; then
    path=$(service_file "$default") || path=/var/lib/docker
  elif [[ -f $ENVIRONMENT_FILE ]]; then
    path=$(sed -nE "s,^(export )?(RABBITMQ_)?MNESIA_(BASE|DIR)=[\"']?(/[^\"' ]*).*,\4,p" "$ENVIRONMENT_FILE" | tail -n 1)
  fi
  printf '%s' "${path:-$default}"
}

main() {
  local directory
  find_service "$AMQP_PORT" "$RABBITMQ_UNIT"
  directory=$(data_directory)
  report_data_disks "$directory"
  report_service_volumes "$directory"
  if listens "$AMQP_PORT"; then fact amqp listens; else fact amqp stopped; fi
  ask_api "$ADDRESS" '/nodes?columns=name,running,partitions,being_drained'
  fact broker "$WORD"
  if [[ $WORD != answers ]]; then return 0; fi
  fact broker.nodes "$BODY"
  report '/overview?columns=node,cluster_name,rabbitmq_version' "$OVERVIEW_REPORT"
  health alarms local-alarms
  health vhosts virtual-hosts
  health critical node-is-quorum-critical
  report '/feature-flags?columns=name,state,stability' "$FLAGS_REPORT"
  report '/vhosts?disable_stats=true' "$VHOST_REPORT" "$APP_VHOST"
  report "$QUEUES_PATH" "$QUORUM_QUEUES$QUEUES_REPORT" "${#SERVERS[@]}"
}

main "$@" </dev/null
