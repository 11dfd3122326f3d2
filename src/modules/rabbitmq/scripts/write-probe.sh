#!/usr/bin/env bash
# shellcheck disable=SC2034 # used by the shared write-probe.sh
# needs: lib.sh system.sh perl.sh amqp.sh json.sh http.sh rabbitmq.sh client.sh write-probe.sh
#
# Purpose: publish through each HAProxy during a failover, and report the outage and lost messages.
# Secrets: MONITOR_PASSWORD APP_PASSWORD ADOPTED_USER? ADOPTED_VHOST?
# Changes: a transient unit and a directory in /run on this host, and quorum queues keybuzz-probe-<token>-<endpoint>,
#          which stop removes. The node that the failover takes leads these queues, to measure the worst case.

PROBE_CHECK=entry

# Each write is a persistent message in the endpoint's own quorum queue. It counts as acknowledged once confirmed, that
# is, once a majority has it on disk. The connection is reused while it lasts.
# shellcheck disable=SC2016 # perl's own variables
PROBE_WRITER=$AMQP_LIBRARY$ENTER'
my ($directory, $token, @endpoints) = @ARGV;
open my $file, "<", "$directory/secret" or die "no secret: $!";
read_login($file); close $file; unlink "$directory/secret";
my $link;
sub write_one {
  my ($name, $address, $number) = @_;
  my $answer = "ok";
  eval {
    if (!defined $link) { $link = enter($address, 1); confirms($link) }
    confirmed($link, publish($link, "keybuzz-probe-$token-$name", $number), 1);
  };
  if ($@ ne "") { ($answer) = $@ =~ /\A([a-z-]+)\n/ ? $1 : "unreached"; close $link->{socket} if defined $link; undef $link }
  return ($answer, now(), "-", $answer eq "ok" ? 1 : 0);
}
'$PROBE_LOOP

# The queue is led by the node that declares it, and expires an hour after its last use.
# shellcheck disable=SC2016 # perl's own variables
QUEUE_ARGUMENTS='
sub QUEUE_ARGUMENTS { return ("x-expires" => 3600000, "x-queue-leader-locator" => "client-local") }
'

# Arguments after COUNTER_ARGS: the members' addresses. A queue counts as empty when no message has come
# for a while after the number it reported.
# shellcheck disable=SC2016 # perl's own variables
PROBE_COUNTER=$QUEUE_ARGUMENTS$PROBE_OUTAGE'
my @members = @ARGV;
my %words = (primary => "node", safe => "a majority", shared => 1);
my ($primary, %kept) = ("");
sub drain {
  my ($address) = @_;
  my $link = enter($address, 3);
  $link->{seconds} = 10;
  for my $who (@names) {
    my $queue = "keybuzz-probe-$token-$who";
    my $remaining = declare($link, $queue, QUEUE_ARGUMENTS());
    consume($link, $queue);
    my $timeout = 10;
    while (1) {
      my $body = eval { delivered($link, $remaining > 0 ? $timeout : 0.5) };
      last if !defined $body && $@ eq "silent\n";
      die $@ unless defined $body;
      $kept{$who}{$body} = 1;
      $remaining--;
    }
    remove($link, $queue);
  }
  hang_up($link);
}
for (1 .. 10) {
  for my $address (@members) { if (eval { drain($address); 1 }) { $primary = $address; last } }
  last if $primary ne "";
  nap(0.5);
}
sub kept { my ($who, $number) = @_; return $kept{$who}{$number} }
'$PROBE_REPORT

# shellcheck disable=SC2016 # perl's own variables
MAKE_QUEUES='
my ($address, @queues) = @ARGV;
my $link = eval { enter($address, 3) };
if (defined $link) { $link->{seconds} = 10; eval { declare($link, $_, QUEUE_ARGUMENTS()) for @queues; hang_up($link) } }
if ($@ ne "") {
  chomp $@;
  lose("Could not create queues for test writes on $address: $@.", "See quorum-critical in status rabbitmq.");
}
'

prepare_writes() {
  local member address='' queues=("${ENDPOINTS[@]%%=*}")
  choose_node
  for member in "${SERVERS[@]}"; do
    if [[ ${member%%=*} == "$CHOSEN" ]]; then address=${member#*=}; fi
  done
  run_client "$QUEUE_ARGUMENTS$MAKE_QUEUES" "$address" "${queues[@]/#/keybuzz-probe-$PROBE_TOKEN-}"
  print_login >"$PROBE_DIRECTORY/secret"
}

count_writes() {
  run_client "$PROBE_COUNTER" "${COUNTER_ARGS[@]}" "${SERVER_ADDRESSES[@]}"
}

main() { run_write_probe rabbitmq; }

main "$@" </dev/null
