#!/usr/bin/env bash
# needs: lib.sh perl.sh redis.sh client.sh
#
# Purpose: if this host is the primary, fail over to a replica that has every write.
# Secrets: REDIS_PASSWORD SENTINEL_PASSWORD?
# Changes: writes wait for less than Sentinel's down-after; the primary becomes a replica of the new one, and saves that.
# Exit codes: 0 another node is primary, or this one was not; 64 usage error, 69 refused, 1 the failover failed.
# Safe to repeat: no: it fails over each time.

# The pause must end before down-after, or the Sentinels may consider the primary down, but it should outlast the
# promotion: the old primary is made to follow the new one while its writes are still paused, so there are never two
# primaries. Sentinel itself would do that 10 s later. Since it no longer has to, the rest of its work is ours, too: closing the
# clients' connections, so that they look for the new primary, and saving the role.
# shellcheck disable=SC2016 # perl's own variables
SWITCH='
my ($redis, $sentinel) = passwords();
my ($own, $name, @members) = @ARGV;
my @others = grep { $_ ne $own } @members;
my ($paused, $requested) = (0, 0);
my $old = dial($own, 6379, $redis, 1) or lose("Redis on this host is not responding.", "See status redis.");
my $watch = dial($own, 26379, $sentinel, 1) or lose("Sentinel on this host is not responding.", "See status redis.");
my %links = map { $_ => dial($_, 6379, $redis, 1) // lose("Redis at $_ is not responding.", "See status redis.") }
  @others;
$SIG{TERM} = $SIG{INT} = sub { exit 1 };
END {
  my $status = $?;
  # After SENTINEL FAILOVER, writes accepted here would be lost: let the pause expire instead.
  if ($paused && !$requested) { once($own, 6379, $redis, 1, "CLIENT", "UNPAUSE") }
  $? = $status;
}
my %facts = ask($watch, 1, "SENTINEL", "MASTER", $name);
my $pause = 0.9 * ($facts{"down-after-milliseconds"} // 2000) / 1000;
sub offset { my ($link, $field) = @_; ask($link, 1, "INFO", "replication") =~ /^$field:(\d+)/m ? $1 : -1 }

my $start = now();
my $reply = ask($old, 1, "CLIENT", "PAUSE", int($pause * 1000), "WRITE");
lose("Redis could not pause writes: $reply", "Check its version: CLIENT PAUSE ... WRITE needs 6.2 or newer.")
  if $reply ne "OK";
$paused = 1;
my $level = 0;
until ($level) {
  lose("The replicas did not catch up, so there was no failover.", "See replication-lag in status redis.")
    if now() > $start + $pause / 3;
  my $wanted = offset($old, "master_repl_offset");
  $level = $wanted >= 0 && !grep { offset($_, "slave_repl_offset") < $wanted } values %links;
  nap(0.01) unless $level;
}
$reply = ask($watch, 1, "SENTINEL", "FAILOVER", $name);
lose("Sentinel rejected the failover: $reply", "Wait until the last failover is over, then try again.")
  if $reply ne "OK";
$requested = 1;
my $new = "";
until ($new ne "") {
  lose("No replica was promoted within 20 s, but Sentinel may still do it.", "See status redis, then try again.")
    if now() > $start + 20;
  for my $address (@others) {
    # Sentinel makes the new primary close its connections, so open a new one each time.
    my ($role) = once($address, 6379, $redis, 0.3, "ROLE");
    $new = $address if defined $role && $role eq "master";
  }
  nap(0.01) if $new eq "";
}
$reply = ask($old, 1, "REPLICAOF", $new, 6379);
lose("The old primary does not follow $new: $reply", "Wait: Sentinel corrects it after about 10 s.")
  if $reply ne "OK";
my $moved = now() - $start;
once($own, 6379, $redis, 1, "CLIENT", "KILL", "TYPE", $_) for qw(normal pubsub);
once($own, 6379, $redis, 1, "CLIENT", "UNPAUSE");
$paused = 0;
# This fails without a file that Redis can write, which the check keeps-state shows.
once($own, 6379, $redis, 5, "CONFIG", "REWRITE");
fact("old-master", $own);
fact("new-master", $new);
until (majority($name, $sentinel, 0.3, @members) eq $new) {
  lose("$new is the primary, but the Sentinels do not agree after 20 s.", "See status redis.") if now() > $start + 20;
  nap(0.1);
}
check("switch", "pass", sprintf("%.2fs", $moved),
  "failed over to $new with all replicas in sync; writes were paused for this time");
'

main() {
  find_name "${SERVER_ADDRESSES[@]}"
  find_master "$ADDRESS" "$NAME" "${SERVER_ADDRESSES[@]}"
  if [[ $MASTER_FROM != sentinels ]]; then
    refuse "No Sentinel knows the primary, so there can be no failover." "Start the Sentinels, then try again."
  fi
  if [[ $MASTER != "$ADDRESS" ]]; then return 0; fi
  refuse_outside_candidates "$ADDRESS" "$NAME" "${SERVER_ADDRESSES[@]}"
  change primary redis "fails over to a replica, with writes paused meanwhile"
  if applying; then run_perl "$SWITCH" "$ADDRESS" "$NAME" "${SERVER_ADDRESSES[@]}"; fi
}

main "$@" </dev/null
