#!/usr/bin/env bash
# shellcheck disable=SC2034 # used by the shared write-probe.sh
# needs: lib.sh system.sh perl.sh http.sh postgresql.sh write-probe.sh
#
# Purpose: write to PostgreSQL through each endpoint during a failover, and report the outage and lost writes.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE?
# Changes: package postgresql-client; a transient unit and a directory in /run on this host, and the table
#          keybuzz_probe, which stop removes.

PROBE_CHECK=write-entry
PROBE_PACKAGES=(postgresql-client)
PROBE_TABLE=keybuzz_probe

# Each write is a row. Whether a synchronous replica has it is taken from the primary's setting at that moment. Like an
# application, the writer keeps its session until that is closed: psql goes on after a refused write, and exits without a session.
# shellcheck disable=SC2016 # perl's own variables
PROBE_WRITER=$PERL_LIBRARY'
use IPC::Open2;
my $table = "'$PROBE_TABLE'";
my ($directory, $token, @endpoints) = @ARGV;
open my $login, "<", "$directory/login" or die "no login: $!";
chomp(my ($user, $database) = <$login>);
my ($pid, $to, $from) = (0);
@ENV{qw(PGPASSFILE PGCONNECT_TIMEOUT PGAPPNAME)} = ("$directory/secret", 2, "keybuzz-probe");
sub begin {
  my ($host, $port) = @_;
  my @psql = qw(stdbuf -oL psql -X -q -A -t);
  $pid = open2($from, $to, @psql, "-F", " ", "-h", $host, "-p", $port, "-U", $user, "-d", $database);
}
sub write_one {
  my ($name, $address, $number) = @_;
  begin(split /:/, $address) unless $pid;
  syswrite $to, "insert into $table values (\x27$token\x27, \x27$name\x27, $number) " .
    "returning host(inet_server_addr()), current_setting(\x27synchronous_standby_names\x27) <> \x27\x27;\n" .
    "\\echo error :ERROR\n";
  my $reply = "";
  while (my $line = <$from>) {
    $reply .= $line;
    next unless $line =~ /\Aerror /;
    return ("ok", now(), $1, $2 eq "t" ? 1 : 0) if $reply =~ /\A([0-9.]+) ([tf])\nerror false\n\z/;
    return ("refused", now(), "-", 0);
  }
  close $to; close $from; waitpid $pid, 0; $pid = 0;
  return ("unreached", now(), "-", 0);
}
'$PROBE_LOOP

# Reads `endpoint|number` of each row on the new primary from stdin. The argument after COUNTER_ARGS is the primary's
# address; empty when there is none.
# shellcheck disable=SC2016 # perl's own variables
PROBE_COUNTER=$PERL_LIBRARY$PROBE_OUTAGE'
my ($primary) = @ARGV;
my (%kept, %words);
%words = (primary => "primary", safe => "a synchronous replica");
while (<STDIN>) { chomp; my ($endpoint, $number) = split /\|/; $kept{$endpoint}{$number} = 1 if defined $number }
$nodes{$_->[1]} = $_->[1] for @oks;
sub kept { my ($endpoint, $number) = @_; return $kept{$endpoint}{$number} }
'$PROBE_REPORT

primary_answers() { PRIMARY=$(ask_primary 'select host(inet_server_addr())'); }

# drop_missing_poolers: an adopted cluster may have no PgBouncer at all. A stopped one has failed the preflight checks.
drop_missing_poolers() {
  local endpoint address others=()
  # shellcheck disable=SC2016 # the inner bash expands $0
  for endpoint in "${ENDPOINTS[@]}"; do
    address=${endpoint#*=}
    if [[ $address != *":$POOLER_PORT" ]]; then
      others+=("$endpoint")
    elif timeout 3 bash -c ': <"/dev/tcp/$0"' "${address/://}" 2>/dev/null; then
      return 0
    fi
  done
  PROBE_ENDPOINTS=("${others[@]}")
}

prepare_writes() {
  log_in_as "$CLIENT_USER" APP_PASSWORD
  if ! ask_primary "drop table if exists $PROBE_TABLE;
    create table $PROBE_TABLE (token uuid, endpoint text, number int, primary key (token, endpoint, number))" >/dev/null; then
    fail "Can't create the table for test writes on the primary." "See status postgresql."
  fi
  printf '%s\n' "$APP_PASSWORD" | sed 's/[\\:]/\\&/g; s/^/*:*:*:*:/' >"$PROBE_DIRECTORY/secret"
  printf '%s\n' "$CLIENT_USER" "$CLIENT_DATABASE" >"$PROBE_DIRECTORY/login"
  drop_missing_poolers
  printf '%s\n' "${PROBE_ENDPOINTS[@]%%=*}" | paste -s -d , >"$PROBE_DIRECTORY/endpoints"
}

count_writes() {
  log_in_as "$CLIENT_USER" APP_PASSWORD
  PRIMARY=''
  if wait_for 30 primary_answers; then
    ask_primary "select endpoint, number from $PROBE_TABLE where token = '$PROBE_TOKEN'"
  else
    PRIMARY=''
  fi >"$PROBE_DIRECTORY/rows" || PRIMARY=''
  perl -e "$PROBE_COUNTER" -- "${COUNTER_ARGS[@]:0:3}" "$(<"$PROBE_DIRECTORY/endpoints")" "$PRIMARY" <"$PROBE_DIRECTORY/rows"
  # If this fails, the next failover drops the table.
  ask_primary "drop table if exists $PROBE_TABLE" >/dev/null || true
}

main() { run_write_probe postgresql; }

main "$@" </dev/null
