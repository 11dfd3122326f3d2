#!/usr/bin/env bash
# needs: lib.sh perl.sh amqp.sh json.sh http.sh rabbitmq.sh client.sh
#
# Purpose: test that a message published through this HAProxy is confirmed, and can be consumed through it.
# Secrets: APP_PASSWORD ADOPTED_USER? ADOPTED_VHOST?
# Changes: one quorum queue `keybuzz-probe-<host>-<random>`, deleted at the end; it expires after 60 s without use.

# shellcheck disable=SC2016 # perl's own variables
PROBE='
my ($name, $address, $token) = @ARGV;
my ($queue, $action, $link, $start) = ("keybuzz-probe-$name-$token", "log in", undef, now());
sub step { my ($number, $name) = @_; $action = $name; print "::progress $number/4 $name\n" }
eval {
  $link = enter($address, 3);
  step(1, "create a quorum queue");
  $link->{seconds} = 10;
  declare($link, $queue, "x-expires" => 60000);
  step(2, "publish a message");
  confirms($link);
  confirmed($link, publish($link, $queue, $token), 5);
  step(3, "consume the message");
  my ($tag, $body) = get($link, $queue);
  die "empty\n" unless defined $body;
  die "another-message\n" unless $body eq $token;
  ack($link, $tag);
  die "not-empty\n" if declare($link, $queue, "x-expires" => 60000) > 0;
};
my $error = $@;
my $took = now() - $start;
eval { step(4, "delete the queue") if $error eq ""; remove($link, $queue); hang_up($link) } if defined $link;
$error ||= $@;
if ($error ne "") {
  chomp $error;
  lose("Could not $action through HAProxy at $address: $error.", "See status rabbitmq.");
}
check("probe", "pass", sprintf("%.2fs", $took), "published and consumed a message through HAProxy, in a quorum queue");
'

main() {
  run_client "$PROBE" "$HOST" "$ADDRESS" "$(cat /proc/sys/kernel/random/uuid)"
}

main "$@" </dev/null
