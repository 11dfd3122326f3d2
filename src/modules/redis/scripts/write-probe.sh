#!/usr/bin/env bash
# shellcheck disable=SC2034 # used by the shared write-probe.sh
# needs: lib.sh system.sh perl.sh redis.sh client.sh write-probe.sh
#
# Purpose: write to Redis through each HAProxy during a failover, and report the outage and lost writes.
# Secrets: REDIS_PASSWORD SENTINEL_PASSWORD?
# Changes: a transient unit and a directory in /run on this host, and keys keybuzz:probe:<token>:<endpoint>, which stop
#          removes.

PROBE_CHECK=haproxy-points-to-primary

# Each write sets one bit of the endpoint's key, so a thousand writes take 125 bytes; the keys expire after an hour. A
# node is identified by its run_id. Like an application, the writer keeps its connection until that is closed.
# shellcheck disable=SC2016 # perl's own variables
PROBE_WRITER=$RESP_LIBRARY'
my ($directory, $token, @endpoints) = @ARGV;
open my $file, "<", "$directory/secret" or die "no secret: $!";
my $password = <$file>; chomp $password; close $file; unlink "$directory/secret";
my ($link, $node, $attached, $patience) = (undef, "-", 2, '$PROBE_SECONDS_MAX');
sub write_one {
  my ($name, $address, $number) = @_;
  my $key = "keybuzz:probe:$token:$name";
  my ($answer, $had) = ("unreached", 0);
  eval {
    if (!defined $link) {
      $link = dial($address, 6379, $password, 1) or die "unreached\n";
      $node = ask($link, 1, "INFO", "server") =~ /^run_id:(\w+)/m ? $1 : "-";
    }
    $answer = "unanswered";
    put($link, "SETBIT", $key, $number, 1);
    my $reply = take($link, $patience);
    $answer = $reply =~ /\A-(\w+)/ ? $1 : "ok";
  };
  my $error = $@;
  my $answered = now();
  if ($answer eq "ok") {
    eval {
      put($link, "EXPIRE", $key, 3600) if $number % 50 == 0;
      put($link, "WAIT", $attached || 1, 40);
      put($link, "INFO", "replication");
      take($link, $patience) if $number % 50 == 0;
      my $by = take($link, $patience);
      my $now = take($link, $patience) =~ /^connected_slaves:(\d+)/m ? $1 : 0;
      $had = $now > 0 && $by >= $now && $by >= $attached ? 1 : 0;
      $attached = $now;
    };
    $error = $@;
  }
  undef $link if $error ne "";
  return ($answer, $answered, $node, $had);
}
'$PROBE_LOOP

# Arguments after COUNTER_ARGS: the master name, and the members' addresses.
# shellcheck disable=SC2016 # perl's own variables
PROBE_COUNTER=$PROBE_OUTAGE'
my ($redis, $sentinel) = passwords();
my ($master_name, @members) = @ARGV;
my %words = (primary => "primary", safe => "every attached replica");
my ($primary, %bits) = ("");
for (1 .. 100) {
  $primary = majority($master_name, $sentinel, 0.3, @members);
  if ($primary ne "" && (my $link = dial($primary, 6379, $redis, 1))) {
    my ($role) = eval { ask($link, 1, "ROLE") };
    if (defined $role && $role eq "master") {
      $bits{$_} = ask($link, 2, "GET", "keybuzz:probe:$token:$_") for @names;
      ask($link, 2, "DEL", map { "keybuzz:probe:$token:$_" } @names);
      last;
    }
  }
  $primary = "";
  nap(0.2);
}
sub kept {
  my ($who, $number) = @_;
  my $byte = unpack "C", substr($bits{$who} // "", $number >> 3, 1) . "\0";
  return $byte & (128 >> ($number & 7));
}
'$PROBE_REPORT

# shellcheck disable=SC2016 # perl's own variables
NODE_IDS='
my ($redis) = passwords();
for my $address (@ARGV) {
  my ($info) = once($address, 6379, $redis, 1, "INFO", "server");
  print "$1 $address\n" if defined $info && $info =~ /^run_id:(\w+)/m;
}
'

prepare_writes() {
  run_perl "$NODE_IDS" "${SERVER_ADDRESSES[@]}" >"$PROBE_DIRECTORY/nodes"
  printf '%s\n' "$REDIS_PASSWORD" >"$PROBE_DIRECTORY/secret"
}

count_writes() {
  find_name "${SERVER_ADDRESSES[@]}"
  run_perl "$PROBE_COUNTER" "${COUNTER_ARGS[@]}" "$NAME" "${SERVER_ADDRESSES[@]}"
}

main() { run_write_probe redis; }

main "$@" </dev/null
