# shellcheck shell=bash
# Purpose: a small Redis client for programs that keep connections open and measure milliseconds; it only needs
#          perl-base.

# dial(address, port, password, seconds): a connection, or undef.
# put(connection, words...): sends a command. take(connection, seconds): the reply, as a list for an array; dies with
# `timeout` or `closed`. An error reply is a string that begins with `-`. ask(connection, seconds, words...): both.
# shellcheck disable=SC2016,SC2034 # perl's own variables; programs of other files begin with it
RESP_LIBRARY=$PERL_LIBRARY'
use IO::Socket::INET;
sub dial {
  my ($address, $port, $password, $seconds) = @_;
  my $socket = IO::Socket::INET->new(PeerAddr => $address, PeerPort => $port, Proto => "tcp", Timeout => $seconds)
    or return undef;
  my $link = { socket => $socket, buffer => "" };
  return $link if $password eq "";
  my $answer = eval { ask($link, $seconds, "AUTH", $password) };
  # ERR: no password is set there.
  return defined $answer && $answer =~ /\A(OK|-ERR)/ ? $link : undef;
}
sub put {
  my ($link, @words) = @_;
  my $text = "*" . @words . "\r\n" . join "", map { "\$" . length($_) . "\r\n$_\r\n" } @words;
  my $wrote = syswrite $link->{socket}, $text;
  die "closed\n" unless defined $wrote && $wrote == length $text;
}
sub fill {
  my ($link, $end) = @_;
  my $left = $end - now();
  my $bits = ""; vec($bits, fileno $link->{socket}, 1) = 1;
  die "timeout\n" if select($bits, undef, undef, $left > 0 ? $left : 0) < 1;
  my $got = sysread $link->{socket}, $link->{buffer}, 65536, length $link->{buffer};
  die "closed\n" unless $got;
}
sub part {
  my ($link, $end) = @_;
  fill($link, $end) while $link->{buffer} !~ /\r\n/;
  $link->{buffer} =~ s/\A(.)(.*?)\r\n//s;
  my ($type, $rest) = ($1, $2);
  if ($type eq "*") { return map { part($link, $end) } 1 .. $rest }
  return $type eq "-" ? "-$rest" : $rest unless $type eq "\$";
  return "" if $rest < 0;
  fill($link, $end) while length $link->{buffer} < $rest + 2;
  my $text = substr $link->{buffer}, 0, $rest;
  substr($link->{buffer}, 0, $rest + 2) = "";
  return $text;
}
sub take { my ($link, $seconds) = @_; my @all = part($link, now() + $seconds); return wantarray ? @all : $all[0] }
sub ask { my ($link, $seconds, @words) = @_; put($link, @words); return take($link, $seconds) }
# once(address, port, password, seconds, words...): asks on a new connection; an empty list when there is no answer.
sub once {
  my ($address, $port, $password, $seconds, @words) = @_;
  my $link = dial($address, $port, $password, $seconds) or return ();
  my @reply = eval { ask($link, $seconds, @words) };
  return @reply;
}
# majority(name, password, seconds, addresses...): the primary reported by a majority of all Sentinels, or "".
sub majority {
  my ($name, $password, $seconds, @members) = @_;
  my %votes;
  for my $member (@members) {
    my ($address) = once($member, 26379, $password, $seconds, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", $name);
    $votes{$address}++ if defined $address && $address =~ /\A[0-9.]+\z/;
  }
  for my $address (keys %votes) { return $address if 2 * $votes{$address} > @members }
  return "";
}
# passwords(): those of Redis and of the Sentinels, from two lines on stdin.
sub passwords { my @lines = map { my $line = <STDIN> // ""; chomp $line; $line } 1 .. 2; return @lines }
'

# run_perl <program> <argument>...: with this client and the passwords on stdin.
run_perl() {
  printf '%s\n%s\n' "$REDIS_PASSWORD" "$SENTINEL_PASSWORD" | perl -e "$RESP_LIBRARY$1" -- "${@:2}"
}
