#!/usr/bin/env bash
# shellcheck disable=SC2034 # used by write-probe.sh
# needs: lib.sh system.sh preflight.sh perl.sh json.sh http.sh kubectl.sh k3s.sh write-probe.sh
#
# Purpose: write through every master's API during a failover or drill, and report the outage and lost writes. The writer
#          uses K3s' own admin certificate.
# Changes: a transient unit and a directory in /run on this host; ConfigMaps keybuzz-probe-<token>-<endpoint> in the namespace
#          default. Stop removes them.

PROBE_CHECK=api
PROBE_MAPS=/api/v1/namespaces/default/configmaps
K3S_TLS=$K3S_DATA/server/tls

# Each write puts the next number into the endpoint's ConfigMap. A 200 means that a majority of etcd has it. One connection is
# reused until it fails; it goes through openssl, since perl-base has no TLS.
# shellcheck disable=SC2016 # perl's own variables
PROBE_WRITER=$PERL_LIBRARY'
use IPC::Open2;
my ($tls, $maps) = ("'$K3S_TLS'", "'$PROBE_MAPS'");
my ($directory, $token, @endpoints) = @ARGV;
my ($pid, $to, $from, $buffer) = (0, undef, undef, "");
sub begin {
  my ($address) = @_;
  $buffer = "";
  open my $saved, ">&", \*STDERR or die "stderr: $!";
  open STDERR, ">", "/dev/null" or die "stderr: $!";
  $pid = open2($from, $to, "openssl", "s_client", "-quiet", "-verify_return_error", "-connect", $address,
    "-CAfile", "$tls/server-ca.crt", "-cert", "$tls/client-admin.crt", "-key", "$tls/client-admin.key");
  open STDERR, ">&", $saved or die "stderr: $!";
}
sub finish { kill "KILL", $pid; waitpid $pid, 0; close $to; close $from; $pid = 0 }
# more(end): waits for data until then and adds it to $buffer; false on timeout or end of file.
sub more {
  my $left = $_[0] - now();
  my $bits = ""; vec($bits, fileno $from, 1) = 1;
  return $left > 0 && select($bits, undef, undef, $left) > 0 && sysread $from, $buffer, 16384, length $buffer;
}
# reply(end): the HTTP status of a complete response; undef on timeout.
sub reply {
  my ($end) = @_;
  while ($buffer !~ /\r\n\r\n/) { return undef unless more($end) }
  my ($head) = $buffer =~ s/\A(.*?\r\n\r\n)//s ? $1 : "";
  my ($status) = $head =~ m{\AHTTP/\S+ (\d{3})};
  if ($head =~ /^Content-Length: *(\d+)/mi) {
    my $length = $1;
    while (length $buffer < $length) { return undef unless more($end) }
    substr $buffer, 0, $length, "";
  } else {
    while ($buffer !~ s/\A.*?\r\n0\r\n\r\n//s) { return undef unless more($end) }
  }
  return $status;
}
sub write_one {
  my ($name, $address, $number) = @_;
  begin($address) unless $pid;
  my $body = "{\"data\": {\"number\": \"$number\"}}";
  syswrite $to, "PATCH $maps/keybuzz-probe-$token-$name HTTP/1.1\r\nHost: $address\r\n"
    . "Content-Type: application/merge-patch+json\r\nContent-Length: " . length($body) . "\r\n\r\n$body";
  my $status = reply(now() + 3);
  my $answered = now();
  return ("ok", $answered, "-", 1) if ($status // 0) == 200;
  finish();
  nap(0.2);
  return (defined $status ? "refused" : "unreached", $answered, "-", 0);
}
'$PROBE_LOOP

# On stdin `endpoint number`: the last write that the cluster has. Argument after COUNTER_ARGS: the master that was queried.
# shellcheck disable=SC2016 # perl's own variables
PROBE_COUNTER=$PERL_LIBRARY$PROBE_OUTAGE'
my ($master) = @ARGV;
my %kept;
while (<STDIN>) { my ($who, $number) = split; $kept{$who} = $number if defined $number }
my $primary = keys %kept == @names ? $master : "";
my %words = (primary => "master", safe => "a majority", shared => 1, apart => 1);
# Numbers only grow, so a later one proves that this one was written.
sub kept { my ($who, $number) = @_; return ($kept{$who} // -1) >= $number }
'$PROBE_REPORT

prepare_writes() {
  local name
  for name in "${ENDPOINTS[@]%%=*}"; do
    printf '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "keybuzz-probe-%s-%s", "namespace": "default"}, "data": {"number": "-1"}}' \
      "$PROBE_TOKEN" "$name" | kube create --raw "$PROBE_MAPS" -f - >/dev/null ||
      fail "Could not create the ConfigMaps for test writes." "Run status k3s to find the cause."
  done
}

# last_numbers <address>: the numbers that this master has, as input for PROBE_COUNTER.
last_numbers() {
  local name json
  for name in "${ENDPOINTS[@]%%=*}"; do
    json=$(api_get "$PROBE_MAPS/keybuzz-probe-$PROBE_TOKEN-$name" "$1") || return 1
    # shellcheck disable=SC2016 # perl's own variables
    printf '%s %s\n' "$name" "$(read_json 'print decode(join "", <STDIN>)->{data}{number}' <<<"$json")"
  done
}

count_writes() {
  local numbers='' name
  numbers=$(last_numbers "$ADDRESS") || true
  perl -e "$PROBE_COUNTER" -- "${COUNTER_ARGS[@]}" "$ADDRESS" <<<"$numbers"
  for name in "${ENDPOINTS[@]%%=*}"; do
    kube delete --raw "$PROBE_MAPS/keybuzz-probe-$PROBE_TOKEN-$name" >/dev/null 2>&1 || true
  done
}

main() { run_write_probe k3s; }

main "$@" </dev/null
