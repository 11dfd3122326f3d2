# shellcheck shell=bash
# shellcheck disable=SC2034 # used by write-probe.sh
# Purpose: the write probe for MariaDB, directly or through ProxySQL.
# Changes: package mariadb-client; the table keybuzz_probe, which count_writes removes.

PROBE_PACKAGES=(mariadb-client)
PROBE_TABLE=keybuzz_probe

# Each write inserts a row; a node acknowledges it once it has been sent to the whole cluster. One client session is reused until
# it fails. The client exits at the first error and prints its number: below 2000 it comes from the server.
# shellcheck disable=SC2016 # perl's own variables
PROBE_WRITER=$PERL_LIBRARY'
use IPC::Open2;
my $table = "'$PROBE_TABLE'";
my ($directory, $token, @endpoints) = @ARGV;
my ($pid, $to, $from, $buffer, $errors) = (0, undef, undef, "", "");
sub begin {
  my ($name, $host, $port) = @_;
  $buffer = "";
  $errors = "$directory/errors-$name";
  open my $saved, ">&", \*STDERR or die "stderr: $!";
  open STDERR, ">", $errors or die "errors: $!";
  my @client = ("mariadb", "--defaults-file=$directory/secret", qw(--connect-timeout=2 -N -B -n));
  $pid = open2($from, $to, @client, "-h", $host, "-P", $port);
  open STDERR, ">&", $saved or die "stderr: $!";
}
# row(seconds): the next line of the client; undef on timeout or when the client exits.
sub row {
  my $end = now() + $_[0];
  while ($buffer !~ /\n/) {
    my $left = $end - now();
    my $bits = ""; vec($bits, fileno $from, 1) = 1;
    return undef if select($bits, undef, undef, $left > 0 ? $left : 0) < 1;
    return undef unless sysread $from, $buffer, 4096, length $buffer;
  }
  return $buffer =~ s/\A(.*)\n// ? $1 : undef;
}
# finish(): ends the client, by force if it hangs, and returns the reason.
sub finish {
  my $exited = 0;
  for (1 .. 5) { last if ($exited = waitpid $pid, 1) != 0; nap(0.02) }
  if ($exited == 0) { kill "KILL", $pid; waitpid $pid, 0 }
  close $to; close $from; $pid = 0;
  return "unanswered" if $exited == 0;
  my $text = "";
  if (open my $file, "<", $errors) { local $/; $text = <$file> // "" }
  return $text =~ /\AERROR 1\d{3} / ? "refused" : "unreached";
}
sub write_one {
  my ($name, $address, $number) = @_;
  begin($name, split /:/, $address) unless $pid;
  syswrite $to, "insert into $table values (\x27$token\x27, \x27$name\x27, $number); select \@\@hostname;\n";
  my $row = row(2) // "";
  my $answered = now();
  return ("ok", $answered, $1, 1) if $row =~ /\A([\w.-]+)\z/;
  return (finish(), $answered, "-", 0);
}
'$PROBE_LOOP

# On stdin `endpoint<tab>number` of each row on each node. Arguments after COUNTER_ARGS: the number of nodes that responded, and
# whether to leave the endpoint with the longest outage out of the result (0 or 1). A write counts as kept if all of them have it.
# shellcheck disable=SC2016 # perl's own variables
PROBE_COUNTER=$PERL_LIBRARY$PROBE_OUTAGE'
my ($members, $apart) = @ARGV;
my %words = (primary => "node", safe => "the whole cluster", shared => 1, apart => $apart);
my $primary = $members > 0 ? "$members nodes" : "";
my %kept;
while (<STDIN>) { chomp; my ($who, $number) = split /\t/; $kept{$who}{$number}++ if defined $number }
sub kept { my ($who, $number) = @_; return ($kept{$who}{$number} // 0) == $members }
'$PROBE_REPORT

# client_options: the writer's option file, with the same login as ask_mariadb.
client_options() {
  local password=${APP_PASSWORD//\\/\\\\}
  printf '[client]\nuser=%s\npassword="%s"\nprotocol=tcp\nssl-verify-server-cert=0\n' "$APP" "${password//\"/\\\"}"
  printf 'database=%s\n' "$APP_SCHEMA"
}

prepare_writes() {
  local address
  for address in "${SERVER_ADDRESSES[@]}"; do
    if ask_mariadb "$address" "$MARIADB_PORT" "$APP_SCHEMA" <<<"drop table if exists $PROBE_TABLE; create table $PROBE_TABLE
      (token char(36), endpoint varchar(64), number int, primary key (token, endpoint, number)) engine=InnoDB" >/dev/null; then
      client_options >"$PROBE_DIRECTORY/secret"
      return 0
    fi
  done
  fail "Can't create the table for test writes on any node." "See status mariadb."
}

# collect_rows <address>...: the rows of each node, after it has applied all earlier commits; sets ANSWERED to their number.
collect_rows() {
  local address
  ANSWERED=0
  : >"$PROBE_DIRECTORY/rows"
  for address; do
    if ask_mariadb "$address" "$MARIADB_PORT" "$APP_SCHEMA" <<<"set session wsrep_sync_wait = 1;
      select endpoint, number from $PROBE_TABLE where token = '$PROBE_TOKEN'" >"$PROBE_DIRECTORY/member-rows"; then
      cat -- "$PROBE_DIRECTORY/member-rows" >>"$PROBE_DIRECTORY/rows"
      ANSWERED=$((ANSWERED + 1))
    fi
  done
  ((ANSWERED > 0))
}

count_writes() {
  local address
  wait_for 30 collect_rows "${SERVER_ADDRESSES[@]}" || true
  perl -e "$PROBE_COUNTER" -- "${COUNTER_ARGS[@]}" "$ANSWERED" "$PROBE_APART" <"$PROBE_DIRECTORY/rows"
  # If this fails, the next write probe drops the table.
  for address in "${SERVER_ADDRESSES[@]}"; do
    if ask_mariadb "$address" "$MARIADB_PORT" "$APP_SCHEMA" <<<"drop table if exists $PROBE_TABLE" >/dev/null; then break; fi
  done
}
