#!/usr/bin/env bash
# shellcheck disable=SC2034 # used by write-probe.sh
# needs: lib.sh system.sh perl.sh json.sh http.sh s3.sh minio.sh write-probe.sh
#
# Purpose: put objects through each endpoint during a failover or drill, and report the outage and lost writes.
# Secrets: ROOT_PASSWORD ROOT_USER? ADOPTED_USER?
# Changes: package curl if it is missing; a transient unit and a directory in /run on this host and the bucket keybuzz-probe,
#          which stop removes.

PROBE_CHECK=entry
PROBE_PACKAGES=(curl)
PROBE_BUCKET=keybuzz-probe
PROBE_BYTES=16384
# Writes a second through each endpoint.
PROBE_RATE=5

# One curl per endpoint puts one object after another. It reports each on stderr, which is not buffered. An acknowledged object is
# on a write quorum of drives. curl reads the login and the URLs from stdin.
# shellcheck disable=SC2016 # perl's own variables
PROBE_WRITER=$PERL_LIBRARY'
use IPC::Open2;
my ($directory, $token, @endpoints) = @ARGV;
open my $file, "<", "$directory/secret" or die "no secret: $!";
my $login = <$file>; my $hash = <$file>; chomp $hash; close $file; unlink "$directory/secret";
my ($from, $to);
sub begin {
  my ($name, $address) = @_;
  my @curl = ("curl", "-q", "-s", "-K", "-", "--noproxy", "*", "--rate", "'$PROBE_RATE'/s", "--connect-timeout", "1", "--max-time", "3",
    "--aws-sigv4", "aws:amz:us-east-1:s3", "-H", "x-amz-content-sha256: $hash",
    "-w", "%{stderr}%{http_code} %{remote_ip}\\n");
  open2($from, $to, "sh", "-c", "exec \"\$@\" 2>&1 >/dev/null", "sh", @curl);
  print $to $login;
  for my $number (0 .. 900 * '$PROBE_RATE') {
    print $to "url = \"http://$address/'$PROBE_BUCKET'/$token/$name/$number\"\nupload-file = \"$directory/body\"\n";
  }
  close $to;
}
sub write_one {
  my ($name, $address, $number) = @_;
  begin($name, $address) unless defined $from;
  my $line = <$from>;
  if (!defined $line) { nap(1); return ("ended", now(), "-", 0) }
  my ($code, $node) = $line =~ /\A(\d{3}) (\S*)/;
  my $answer = !defined $code || $code eq "000" ? "unreached" : $code eq "200" ? "ok" : "refused";
  return ($answer, now(), $node || "-", $answer eq "ok" ? 1 : 0);
}
'$PROBE_LOOP

# On stdin `endpoint<tab>number` of each intact object. Argument after COUNTER_ARGS: the number of nodes that served them.
# shellcheck disable=SC2016 # perl's own variables
PROBE_COUNTER=$PERL_LIBRARY$PROBE_OUTAGE'
my ($serving) = @ARGV;
my %words = (primary => "node", safe => "a write quorum", shared => 1, apart => 1);
my $primary = $serving > 0 ? "$serving nodes" : "";
my %kept;
while (<STDIN>) { chomp; my ($who, $number) = split /\t/; $kept{$who}{$number} = 1 if defined $number }
sub kept { my ($who, $number) = @_; return $kept{$who}{$number} }
'$PROBE_REPORT

# find_serving <address>...: sets SERVING to the nodes that can be read from.
find_serving() {
  local address
  SERVING=()
  for address; do
    if [[ $(minio_health "$address" cluster/read) == 200 ]]; then SERVING+=("$address"); fi
  done
  ((${#SERVING[@]} > 0))
}

# attempted_objects: `endpoint number` of every logged object.
attempted_objects() {
  local name
  for name in "${PROBE_ENDPOINTS[@]%%=*}"; do
    if [[ ! -e $PROBE_DIRECTORY/log-$name ]]; then continue; fi
    awk -v name="$name" 'NF > 5 { print name, $1 }' "$PROBE_DIRECTORY/log-$name"
  done
}

# fetch_objects <address of a node>: saves each `endpoint number` on stdin as got/<endpoint>.<number>.
fetch_objects() {
  local name number
  {
    s3_login
    while read -r name number; do
      printf 'url = "http://%s:%s/%s/%s/%s/%s"\noutput = "%s"\n' "$1" "$API_PORT" \
        "$PROBE_BUCKET" "$PROBE_TOKEN" "$name" "$number" "$PROBE_DIRECTORY/got/$name.$number"
    done
  } | curl -q -s -f -K - --noproxy '*' --parallel --parallel-max 10 --connect-timeout 2 --max-time 10 \
    --aws-sigv4 aws:amz:us-east-1:s3 -H "x-amz-content-sha256: $EMPTY_HASH" || true
}

# intact_objects <SHA-256 of the body>: `endpoint<tab>number` of each file in `got` that matches.
intact_objects() {
  find "$PROBE_DIRECTORY/got" -type f -exec sha256sum {} + |
    awk -v hash="$1" '$1 == hash { sub(/.*\//, "", $2); at = match($2, /\.[0-9]+$/); print substr($2, 1, at - 1) "\t" substr($2, at + 1) }'
}

# read_back <SHA-256 of the body>: asks one node after the other for what is still missing. A node that has just come back may
# not find an object that the others have.
read_back() {
  local address
  for address in "${SERVING[@]}"; do
    intact_objects "$1" | tr '\t' ' ' >"$PROBE_DIRECTORY/intact"
    attempted_objects | { grep -vxFf "$PROBE_DIRECTORY/intact" || true; } | fetch_objects "$address"
  done
}

# delete_bucket: like `mc rb --force`. Deleting the logged objects does not always empty it after a node was killed.
delete_bucket() {
  local S3_OPTIONS=(-H 'x-minio-force-delete: true')
  s3_ask "${SERVING[0]}:$API_PORT" DELETE "/$PROBE_BUCKET"
  [[ $CODE == 2* || $CODE == 404 ]]
}

prepare_writes() {
  s3_ask "${SERVER_ADDRESSES[0]}:$API_PORT" PUT "/$PROBE_BUCKET"
  if [[ $CODE != 200 && $CODE != 409 ]]; then
    fail "Could not create the bucket for test writes: $(s3_error)." "See the checks live, quorum and entry of minio."
  fi
  head -c "$PROBE_BYTES" /dev/urandom >"$PROBE_DIRECTORY/body"
  { s3_login && hash_file "$PROBE_DIRECTORY/body"; } >"$PROBE_DIRECTORY/secret"
  printf '%s\n' "${SERVERS[@]}" | sed -E 's/(.*)=(.*)/\2 \1/' >"$PROBE_DIRECTORY/nodes"
}

count_writes() {
  local hash
  hash=$(hash_file "$PROBE_DIRECTORY/body")
  wait_for 30 find_serving "${SERVER_ADDRESSES[@]}" || true
  mkdir -p "$PROBE_DIRECTORY/got"
  # The counter takes its own start as the end of the writes, so it must not wait for the objects to be read.
  { read_back "$hash" && intact_objects "$hash"; } | perl -e "$PROBE_COUNTER" -- "${COUNTER_ARGS[@]}" "${#SERVING[@]}"
  if ((${#SERVING[@]} == 0)); then return 0; fi
  if ! wait_for 20 delete_bucket; then fact left "bucket $PROBE_BUCKET: $(s3_error)"; fi
}

main() {
  # The last endpoint is the S3 endpoint, whose name an adopted MinIO may not have.
  if [[ $ACTION != verdict ]] && ! getent ahostsv4 "$S3_HOST" >/dev/null; then unset 'PROBE_ENDPOINTS[-1]'; fi
  run_write_probe minio
}

main "$@" </dev/null
