# shellcheck shell=bash
# shellcheck disable=SC2034 # for life-cycle.sh
# needs: perl.sh redis.sh client.sh
#
# Purpose: the life cycle of a Redis node.
# Secrets: REDIS_PASSWORD SENTINEL_PASSWORD?
# Changes: a primary that leaves pauses writes for less than Sentinel's down-after, becomes a replica, and saves that.

NODE_PORT=$REDIS_PORT
FAILOVER_STOPS=false
TAKEOVER_SECONDS=60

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
once($own, 6379, $redis, 1, "CLIENT", "KILL", "TYPE", $_) for qw(normal pubsub);
once($own, 6379, $redis, 1, "CLIENT", "UNPAUSE");
$paused = 0;
# This fails without a file that Redis can write, which the check keeps-state shows.
once($own, 6379, $redis, 5, "CONFIG", "REWRITE");
fact("new-master", $new);
until (majority($name, $sentinel, 0.3, @members) eq $new) {
  lose("$new is the primary, but the Sentinels do not agree after 20 s.", "See status redis.") if now() > $start + 20;
  nap(0.1);
}
'

# shellcheck disable=SC2016 # perl's own variables
NEW_MASTER='
my ($redis, $sentinel) = passwords();
my ($old, $name, @members) = @ARGV;
my $master = majority($name, $sentinel, 0.3, @members);
exit 1 if $master eq "" || $master eq $old;
my ($role) = once($master, 6379, $redis, 0.3, "ROLE");
exit 1 unless defined $role && $role eq "master";
fact("new-master", $master);
'

ask_for_master() {
  find_name "${SERVER_ADDRESSES[@]}"
  find_master "$ADDRESS" "$NAME" "${SERVER_ADDRESSES[@]}"
}

require_master() {
  ask_for_master
  if [[ $MASTER_FROM != sentinels ]]; then
    refuse "No Sentinel knows the primary, so there can be no failover." "Start the Sentinels, then try again."
  fi
}

node_rank() {
  require_master
  if [[ $MASTER == "$ADDRESS" ]]; then RANK=0; fi
}

node_serves() { ask_redis "$ADDRESS" PING >/dev/null; }

node_can_leave() {
  require_master
  if [[ $MASTER == "$ADDRESS" ]]; then refuse_outside_candidates "$ADDRESS" "$NAME" "${SERVER_ADDRESSES[@]}"; fi
}

proxies_follow() {
  local address
  for address in "${PROXY_ADDRESSES[@]}"; do [[ $(ask_redis "$address" ROLE) == master* ]] || return 1; done
}

node_leave() {
  local start
  if [[ $MASTER != "$ADDRESS" ]]; then return 0; fi
  change primary redis "fails over to a replica, with writes paused meanwhile"
  if ! applying; then return 0; fi
  read -r start _ </proc/uptime
  run_perl "$SWITCH" "$ADDRESS" "$NAME" "${SERVER_ADDRESSES[@]}"
  # The checks afterwards name a proxy that doesn't.
  wait_for 10 proxies_follow || true
  check switch pass "$(seconds_since "$start")s" "$HOST failed over with all replicas in sync"
}

has_other_replica() { ask_redis "$MASTER" INFO replication | grep ',state=online,' | grep -vF ":ip=$ADDRESS," >/dev/null; }

# Right after a failover this node may be the only replica, and without one the primary rejects writes.
node_before_stop() {
  require_master
  if [[ $MASTER != "$ADDRESS" ]] && ! wait_for 60 has_other_replica; then
    fail "The primary has no other replica, so $HOST was not stopped." "See replica-links in status redis."
  fi
}

node_replaced() { run_perl "$NEW_MASTER" "$ADDRESS" "$NAME" "${SERVER_ADDRESSES[@]}"; }

# set_role <arguments of REPLICAOF>: does what Sentinel does, which also saves the role and makes clients look for the primary.
# Saving fails without a file that Redis can write, which the check keeps-state shows.
set_role() {
  ask_redis "$ADDRESS" REPLICAOF "$@" >/dev/null || return 1
  ask_redis "$ADDRESS" CONFIG REWRITE ';' CLIENT KILL TYPE normal ';' CLIENT KILL TYPE pubsub >/dev/null || true
}

# Without a failover this node is still the primary, but its arguments may have made it a replica of its own replica.
lead_again() {
  local member
  for member in "${SERVER_ADDRESSES[@]}"; do
    if [[ $(ask_redis "$member" ROLE) != slave* ]]; then return 1; fi
  done
  set_role NO ONE
}

# An old primary returns as primary, or in a container with the role in its arguments. Sentinel takes 10 s to correct a second
# primary, and a minute for a replica of the wrong node, so tell it at once.
follow_master() {
  local reply
  ask_for_master
  if [[ $MASTER_FROM != sentinels ]]; then return 0; fi
  reply=$(ask_redis "$ADDRESS" ROLE) || return 1
  if [[ $MASTER == "$ADDRESS" ]]; then
    [[ $reply == master* ]] || lead_again
  elif [[ $reply != slave$'\n'"$MASTER"$'\n'* ]]; then
    # Only a node that confirms its role, or there would be no primary at all.
    [[ $(ask_redis "$MASTER" ROLE) == master* ]] && set_role "$MASTER" "$REDIS_PORT"
  fi
}

node_rejoin() {
  start_again "$SENTINEL_PORT" redis-sentinel.service "$REDIS_PORT" redis-server.service
  if ! wait_for 30 follow_master; then fail_service "follow the primary within 30 s"; fi
}
