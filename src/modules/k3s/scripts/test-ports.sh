#!/usr/bin/env bash
# needs: lib.sh perl.sh
#
# Purpose: test before a deploy that this host reaches the cluster's ports on every other node.
# Inputs: WAIT_SECONDS (the timeout), OWN_PORTS (such as 6443 or 8472/udp), PEERS (name=address=port,port of each other node).
# Changes: nothing; listens on the cluster's free ports while it runs.

# Each node echoes the test packets it receives. Where K3s already holds the port, an accepted connection is enough (tcp), or the
# test is skipped (udp): the pod network shows whether the overlay works. A node that has reached everything tells the others, and
# keeps answering until they are done as well.
# shellcheck disable=SC2016 # perl's own variables
PORTS=$PERL_LIBRARY'
use Errno qw(EADDRINUSE ECONNREFUSED); use IO::Socket::INET; use IO::Select;
my ($seconds, $own, $ports, @peers) = @ARGV;
my ($select, %kind, %names, %pending, %done, $held) = (IO::Select->new);
sub parts { my ($port) = @_; return $port =~ m{\A(\d+)/udp\z} ? ($1, "udp") : ($port, "tcp") }
for my $port (split / /, $ports) {
  my ($number, $protocol) = parts($port);
  my $socket = IO::Socket::INET->new(LocalAddr => $own, LocalPort => $number, Proto => $protocol,
    ($protocol eq "tcp" ? (Listen => 32, ReuseAddr => 1) : ()));
  if (!defined $socket) { die "port $port: $!\n" unless $! == EADDRINUSE; $held = 1; next }
  $kind{$socket} = $protocol eq "tcp" ? "listener" : "udp";
  $select->add($socket);
}
for my $peer (@peers) {
  my ($name, $address, $needed) = split /=/, $peer;
  $names{$address} = $name;
  $pending{"$address $_"} = "$name:$_" for split /,/, $needed;
}
# serve(seconds): answers the other nodes for that long, at least once.
sub serve {
  my $end = now() + $_[0];
  do {
    for my $socket ($select->can_read(0.02)) {
      my $kind = $kind{$socket};
      if ($kind eq "listener") { my $client = $socket->accept or next; $kind{$client} = "client"; $select->add($client); next }
      my $text = "";
      my $from = $kind eq "udp" ? $socket->recv($text, 512) : sysread $socket, $text, 512;
      if ($kind eq "udp") { $socket->send("answer $text", 0, $from) if defined $from && $text =~ /\Aask/; next }
      if (!$from) { $select->remove($socket); close $socket; next }
      if ($text =~ /\Adone (\S+)/) { $done{$1} = 1 }
      syswrite $socket, "answer $text";
    }
  } while now() < $end;
}
# ask(address, port, text): yes, no, or held when another program (K3s) listens there.
sub ask {
  my ($address, $port, $text) = @_;
  my ($number, $protocol) = parts($port);
  my $socket = IO::Socket::INET->new(PeerAddr => $address, PeerPort => $number, Proto => $protocol, LocalAddr => $own, Blocking => 0) or return "no";
  my $wait = IO::Select->new($socket);
  my $end = now() + 1;
  if ($protocol eq "tcp") {
    serve(0) while now() < $end && !$wait->can_write(0);
    return "no" unless $wait->can_write(0) && $socket->connected;
  }
  $socket->send($text);
  $end = now() + 0.5;
  serve(0) while now() < $end && !$wait->can_read(0);
  return $protocol eq "tcp" ? "held" : "no" unless $wait->can_read(0);
  sysread $socket, my $answer, 512;
  return ($answer // "") =~ /\Aanswer/ ? "yes" : $protocol eq "tcp" ? "held" : "no";
}
my ($end, %notified, %held) = (now() + $seconds);
while (now() < $end) {
  for my $target (sort keys %pending) {
    my ($address, $port) = split / /, $target;
    my $answer = ask($address, $port, "ask $own");
    $held{$address} = 1 if $answer eq "held";
    delete $pending{$target} if $answer ne "no" || ($port =~ /udp/ && ($held || $held{$address}));
  }
  if (!%pending) {
    for my $peer (@peers) {
      my ($name, $address, $needed) = split /=/, $peer;
      next if $notified{$address} || $held{$address};
      my ($port) = grep { !/udp/ } split /,/, $needed;
      $notified{$address} = 1 if !defined $port || ask($address, $port, "done $own") eq "yes";
    }
    last unless grep { !$held{$_} && !($notified{$_} && $done{$_}) } keys %names;
  }
  serve(0.1);
}
my @blocked = map { $pending{$_} } sort keys %pending;
fact("ports.blocked", join(",", @blocked) || "none");
lose("Unreachable from this host for $seconds s: " . join(", ", @blocked) . ".",
  "Deploy base to open these ports, check your cloud firewall, then try again.") if @blocked;
'

main() {
  perl -e "$PORTS" -- "$WAIT_SECONDS" "$ADDRESS" "${OWN_PORTS[*]}" "${PEERS[@]}"
}

main "$@" </dev/null
