# shellcheck shell=bash
# Purpose: HTTP requests without curl: perl-base is enough.

# Timeout for a whole request, s; callers that wait for a slow operation set more.
HTTP_SECONDS=3

# stdin: a line with the credentials (base64 of `user:password`, or empty), then the body.
# shellcheck disable=SC2016 # perl's own variables
HTTP_CLIENT=$PERL_REACH'
my ($address, $port, $seconds, $method, $path) = @ARGV;
$SIG{ALRM} = $SIG{PIPE} = sub { exit 4 };
alarm $seconds;
my $credentials = <STDIN> // "";
chomp $credentials;
my $body = join "", <STDIN>;
my $socket = reach($address, $port);
my $header = $credentials eq "" ? "" : "Authorization: Basic $credentials\r\n";
print $socket "$method $path HTTP/1.0\r\nHost: $address\r\n${header}Content-Length: " . length($body) . "\r\n\r\n$body";
my ($code) = (<$socket> // "") =~ m{\AHTTP/\S+ (\d{3})};
exit 4 unless defined $code;
while (<$socket>) { last if /\A\r?\n\z/ }
print "$code\n", <$socket>;
'

# http_ask <address> <port> <method> <path> [<user> <name of the password variable>]: the body is on stdin. Prints the HTTP
# status on a line of its own, then the response's body. Returns 3 when nothing listens on the port, 4 when it doesn't answer.
http_ask() {
  local credentials=''
  if (($# > 5)); then credentials=$(printf '%s:%s' "$5" "${!6:-}" | base64 -w 0); fi
  { printf '%s\n' "$credentials" && cat; } | perl -we "$HTTP_CLIENT" -- "$1" "$2" "$HTTP_SECONDS" "$3" "$4"
}

# http_code <address> <port> <path>: prints the HTTP status of a GET; nothing when there is no answer.
http_code() { http_ask "$1" "$2" GET "$3" </dev/null | awk 'NR == 1' || true; }
