#!/usr/bin/env bash
# needs: lib.sh confirm-or-revert.sh sshd.sh host.sh
#
# Purpose: run a second sshd for one trial login of the worker, which reads from descriptor 4 and writes to descriptor 3.
# Inputs: TRIAL (new: with our new drop-in; current: with the files as they are). Before a reboot it gets no others.

# Gives sshd a TCP connection with the addresses and port of the worker's own, so that Match, AllowUsers and from= apply as they
# would after a reload. The connection is made in a network namespace of its own, where that port is free and no firewall is in
# the way; sshd runs in the host's.
# shellcheck disable=SC2016 # perl's own variables
RELAY='
use strict; use IO::Socket::INET;
my ($peer, $address, $port, @sshd) = @ARGV;
system("ip", @$_) == 0 or exit 1 for [qw(link set lo up)], map { ["address", "replace", $_, "dev", "lo"] } $peer, $address;
my $listener = IO::Socket::INET->new(LocalAddr => $address, LocalPort => $port, Listen => 1) or die "$@\n";
my $client = IO::Socket::INET->new(LocalAddr => $peer, PeerAddr => $address, PeerPort => $port) or die "$@\n";
my $server = $listener->accept;
sub start { my $pid = fork // die "$!\n"; return $pid if $pid; $_[0]->(); exit 1 }
sub copy { my ($from, $to) = @_; while (sysread $from, my $chunk, 16384) { print $to $chunk } }
my $sshd = start sub { open STDIN, "<&", $server; open STDOUT, ">&", $server; exec @sshd };
close $server;
my $input = start sub { copy(\*STDIN, $client); shutdown $client, 1 };
$| = 1;
copy($client, \*STDOUT);
kill "TERM", $input;
waitpid $sshd, 0;
'

# What sshd logs of any connection.
ROUTINE='^(Connection (from|closed|reset)|Received disconnect|Disconnected from|Accepted|Postponed|debug)'

main() {
  local directory=$SSHD_DIRECTORY log
  local -a options
  read_connection
  if [[ $TRIAL == new ]]; then
    candidate_sshd
    directory=$SCRATCH_DIRECTORY
  fi
  scratch_directory
  log=$SCRATCH_DIRECTORY/log
  mapfile -t options < <(sed -n 's/^SSHD_OPTS=//p' /etc/default/ssh 2>/dev/null | xargs -r printf '%s ' | xargs -r printf '%s\n')
  # In the journal, a refusal would make fail2ban ban the worker.
  if ! timeout 25 unshare --net perl -e "$RELAY" -- "$PEER" "$LOCAL_ADDRESS" "$LOCAL_PORT" nsenter --net="/proc/$$/ns/net" \
    "$(command -v sshd)" -f "$directory/sshd_config" "${options[@]}" -i -E "$log" <&3 >&4 3<&- 4>&-; then
    fail "Could not start a second sshd." "Check that unshare --net and perl work on the host, then try again."
  fi
  fact_if_set log "$(grep -sEv -m 1 "$ROUTINE" "$log" | tr -d '\r')"
}

main "$@" </dev/null
