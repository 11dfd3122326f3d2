# shellcheck shell=bash
# Purpose: write through the real endpoints during a failover, then report the outage and lost writes.
# Inputs: ACTION (start, stop or verdict), ENDPOINTS (name=address of each), OUTAGE_SECONDS (the longest acceptable outage).
# Changes: a transient unit and a directory in /run; only the verdict, one word, stays there.
#
# A module's write-probe.sh sets
#   PROBE_CHECK      the module's check that explains why an endpoint accepts no writes
#   PROBE_PACKAGES   packages that the writer needs on this host
#   PROBE_WRITER     perl that writes: the module's part, then PROBE_LOOP
#   PROBE_COUNTER    perl that reports: PROBE_OUTAGE, the module's part, then PROBE_REPORT
# and defines two functions:
#   prepare_writes   creates the table (or the like) to write to, and the writer's files in PROBE_DIRECTORY; the one named
#                    `secret` is removed when the writer stops
#   count_writes     runs PROBE_COUNTER with "${COUNTER_ARGS[@]}" as its first arguments, and removes what was written

PROBE_PACKAGES=()
# A module may drop those that an adopted service lacks.
PROBE_ENDPOINTS=("${ENDPOINTS[@]}")
PROBE_PREFIX=/run/keybuzz-probe
# The writer stops by itself after this time, in case nobody else stops it.
PROBE_SECONDS_MAX=900

# The second part of the writer. The module's part sets $directory and @endpoints (`name=address`) and defines
# write_one(name, address, number). That returns the answer (`ok` or a word for the error), when it came, which node gave it,
# and whether the write was safe, that is, on all replicas that must have it (0 or 1). Each endpoint has a process and a log
# with a line per write: its number, when it was sent, and what write_one returned.
# shellcheck disable=SC2016,SC2034 # perl's own variables; used by the modules' parts
PROBE_LOOP='
my @children;
for my $endpoint (@endpoints) {
  my $child = fork() // die "fork: $!";
  if ($child == 0) { write_all(split /=/, $endpoint, 2); exit 0 }
  push @children, $child;
}
$SIG{TERM} = sub { kill "TERM", @children; exit 0 };
waitpid $_, 0 for @children;
sub write_all {
  my ($name, $address) = @_;
  open my $log, ">>", "$directory/log-$name" or die "log: $!";
  $log->autoflush(1);
  clock();
  for my $number (0 .. 60000) {
    my $sent = now();
    my ($answer, $answered, $node, $is_safe) = write_one($name, $address, $number);
    print $log "$number $sent $answered $answer $node $is_safe\n";
    nap(0.025);
  }
}
'

# The first part of the counter, which reads the logs. It takes COUNTER_ARGS off @ARGV; the module's part gets the rest.
# shellcheck disable=SC2016,SC2034 # perl's own variables; used by the modules' parts
PROBE_OUTAGE='
my ($directory, $token, $target, $names) = splice @ARGV, 0, 4;
my @names = split /,/, $names;
my %nodes;
if (open my $file, "<", "$directory/nodes") { while (<$file>) { my ($id, $name) = split; $nodes{$id} = $name } }
my (@oks, %gaps, %gap_starts, %unreached, %answers, %acknowledged);
my $end = now();
for my $endpoint (@names) {
  my ($last, $gap, $log) = (undef, 0);
  open $log, "<", "$directory/log-$endpoint" or next;
  while (<$log>) {
    my ($number, $sent, $answered, $answer, $node, $is_safe) = split;
    next unless defined $is_safe;
    $answers{$answer}++;
    $last //= $sent;
    push @{ $unreached{$endpoint} }, $answered if $answer eq "unreached";
    next if $answer ne "ok";
    my $wait = $answered - $last;
    ($gap, $gap_starts{$endpoint}) = ($wait, $last) if $wait > $gap;
    $last = $answered;
    push @oks, [$answered, $node, $sent];
    $acknowledged{$endpoint}{$number} = $is_safe;
  }
  my $tail = $end - ($last // $end);
  ($gap, $gap_starts{$endpoint}) = ($tail, $last) if $tail > $gap;
  $gaps{$endpoint} = $gap;
}
# The longest time in which two nodes answered in turn. A failover changes the node only once.
@oks = sort { $a->[0] <=> $b->[0] } @oks;
my ($overlap, $overlap_start, $last_change) = (0);
for my $at (1 .. $#oks) {
  next if $oks[$at][1] eq $oks[$at - 1][1];
  my $time = $oks[$at][0];
  if (defined $last_change && $time - $last_change < 5) {
    $overlap = $time - $overlap_start if $time - $overlap_start > $overlap;
  }
  else { $overlap_start = $time }
  $last_change = $time;
}
'

# The last part of the counter. The module's part sets $primary (the node that was asked which writes it still has; empty when
# none could be asked) and %words, and defines kept(endpoint, number). %words has
#   primary   what the engine calls such a node
#   safe      who must have a write for it to be safe; losing a safe write is a failure, any other a warning
#   shared    true when every node accepts writes, so that it is no split brain when two do
#   apart     true when each endpoint is a node itself. The longest gap, that of the stopped node, then only counts until
#             a client would have lost its connection to that node, and written to another
# shellcheck disable=SC2016,SC2034 # perl's own variables; used by the modules' parts
PROBE_REPORT='
my ($all, $lost, $lost_safe, $safe) = (0, 0, 0, 0);
for my $endpoint (keys %acknowledged) {
  for my $number (keys %{ $acknowledged{$endpoint} }) {
    $all++;
    my $is_safe = $acknowledged{$endpoint}{$number};
    $safe++ if $is_safe;
    next if kept($endpoint, $number);
    $lost++;
    $lost_safe++ if $is_safe;
  }
}
my ($worst, $second) = sort { $b <=> $a } values %gaps, 0, 0;
if ($words{apart} && $worst > 0) {
  my ($stopped) = grep { $gaps{$_} == $worst } sort keys %gaps;
  my ($closed) = grep { $_ > $gap_starts{$stopped} } @{ $unreached{$stopped} // [] };
  my ($moved) = grep { defined $closed && $_->[2] >= $closed } @oks;
  my $pause = $moved ? $moved->[0] - $gap_starts{$stopped} : $worst;
  $worst = $pause > $second ? $pause : $second if $pause < $worst;
}
my $each = join ", ", map { sprintf "%s %.2f s", $_, $gaps{$_} } sort keys %gaps;
my $verdict = "pass";
sub result { my ($id, $answer, $value, $text) = @_; $verdict = "fail" if $answer eq "fail" || $answer eq "unknown"; check($id, $answer, $value, $text) }
if (!$all) { result("outage", "unknown", "-", "no test write succeeded") }
else {
  my $answer = $worst <= $target ? "pass" : $worst <= 60 ? "warn" : "fail";
  result("outage", $answer, sprintf("%.2fs", $worst), "longest time without an acknowledged write: $each; target $target s");
}
my $counted = "$all acknowledged through @{[scalar @names]} endpoints, $safe of them by $words{safe}";
if ($primary eq "") { result("lost-writes", "unknown", "-", "no $words{primary} was reachable to count them; $counted") }
else {
  result("lost-writes", $lost_safe ? "fail" : $lost ? "warn" : "pass", $lost_safe,
    ($lost ? "$lost writes lost, $lost_safe of them acknowledged by $words{safe}" : "no write lost") . "; $counted");
}
if (!$words{shared}) {
  my %seen = map { $_->[1] => 1 } @oks;
  my $by = join ", ", sort map { $nodes{$_} // substr $_, 0, 8 } keys %seen;
  result("two-primaries", $overlap > 1 ? "fail" : "pass", sprintf("%.2fs", $overlap),
    "longest time with two primaries; writes went to " . ($by || "no node"));
}
fact("outage-seconds", sprintf "%.2f", $worst);
fact("outage-$_", sprintf "%.2f", $gaps{$_}) for sort keys %gaps;
fact("acknowledged", $all);
fact("acknowledged-by-all", $safe);
fact("lost", $lost);
fact("lost-by-all", $lost_safe);
fact("answers", join " ", map { "$_=$answers{$_}" } sort keys %answers);
fact("verdict", $verdict);
'

# run_write_probe <module>
run_write_probe() {
  PROBE_UNIT=keybuzz-probe-$1.service
  PROBE_DIRECTORY=$PROBE_PREFIX-$1
  PROBE_VERDICT=$PROBE_DIRECTORY.verdict
  case $ACTION in
    start) start_probe ;;
    stop) stop_probe ;;
    *) check_verdict ;;
  esac
}

# start_probe: runs the writer in a unit of its own, so that it outlives this script and the worker. The file
# `secret` is removed when it stops. The file `token` shows stop_probe that a writer was started.
start_probe() {
  ensure_packages "${PROBE_PACKAGES[@]}"
  change probe "$PROBE_UNIT" "writes through ${PROBE_ENDPOINTS[*]%%=*}, ends by itself after $PROBE_SECONDS_MAX s"
  if ! applying; then return 0; fi
  remove_probe
  umask 077
  mkdir "$PROBE_DIRECTORY"
  PROBE_TOKEN=$(cat /proc/sys/kernel/random/uuid)
  prepare_writes
  printf '%s\n' "$PROBE_TOKEN" >"$PROBE_DIRECTORY/token"
  printf '%s\n' "$PROBE_WRITER" >"$PROBE_DIRECTORY/writer"
  systemd-run --quiet --collect --unit="$PROBE_UNIT" --description="KeyBuzz test writes" --setenv=LC_ALL=C \
    --property=RuntimeMaxSec="$PROBE_SECONDS_MAX" --property=StandardInput=null --property=UMask=0077 \
    --property=ExecStopPost="/bin/rm -f $PROBE_DIRECTORY/secret" \
    perl "$PROBE_DIRECTORY/writer" "$PROBE_DIRECTORY" "$PROBE_TOKEN" "${PROBE_ENDPOINTS[@]}"
  if wait_for 10 every_endpoint_writes; then return 0; fi
  remove_probe
  fail "Test writes failed for 10 s on at least one of ${PROBE_ENDPOINTS[*]}." "See the check $PROBE_CHECK of the module."
}

remove_probe() {
  systemctl stop "$PROBE_UNIT" 2>/dev/null || true
  rm -rf -- "$PROBE_DIRECTORY" "$PROBE_VERDICT"
}

# every_endpoint_writes: succeeds when each log has an acknowledged write.
every_endpoint_writes() {
  local endpoint
  for endpoint in "${PROBE_ENDPOINTS[@]}"; do
    if ! grep -q ' ok ' "$PROBE_DIRECTORY/log-${endpoint%%=*}" 2>/dev/null; then return 1; fi
  done
}

# stop_probe: stops the writer, if there is one, and reports. As clean-up it must succeed
# whatever was lost, so another step fails because of the verdict.
stop_probe() {
  local names
  if ! applying; then return 0; fi
  systemctl stop "$PROBE_UNIT" 2>/dev/null || true
  if [[ -e $PROBE_DIRECTORY/token ]]; then
    umask 077
    PROBE_TOKEN=$(cat -- "$PROBE_DIRECTORY/token")
    names=$(printf '%s\n' "${PROBE_ENDPOINTS[@]%%=*}" | paste -s -d ,)
    # shellcheck disable=SC2034 # for count_writes
    COUNTER_ARGS=("$PROBE_DIRECTORY" "$PROBE_TOKEN" "$OUTAGE_SECONDS" "$names")
    count_writes >"$PROBE_DIRECTORY/report"
    sed -n 's/^::fact verdict //p' "$PROBE_DIRECTORY/report" >"$PROBE_VERDICT"
    cat -- "$PROBE_DIRECTORY/report"
  fi
  rm -rf -- "$PROBE_DIRECTORY"
}

check_verdict() {
  local verdict=''
  if [[ -f $PROBE_VERDICT ]]; then verdict=$(cat -- "$PROBE_VERDICT"); fi
  case $verdict in
    pass) ;;
    fail)
      fail "The outage was too long, or writes were lost." \
        "See the results of the test writes, and \"What can go wrong\" in the README of the module."
      ;;
    *) fail "No test writes were running, so the outage is unknown." "Check whether $PROBE_UNIT or this host was restarted." ;;
  esac
}
