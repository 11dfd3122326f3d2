# shellcheck shell=bash
# Purpose: functions for small perl programs: a monotonic clock, and the output of lib.sh. They need only perl-base.

# now(): seconds since boot, with two decimals; setting the clock doesn't affect it. nap(seconds) sleeps. check, fact and lose
# are check, fact and fail of lib.sh. Call clock() in a forked process: it opens a file handle of its own.
# shellcheck disable=SC2016,SC2034 # perl's own variables; used by other files
PERL_LIBRARY='
use strict; use warnings;
$SIG{PIPE} = "IGNORE"; $| = 1;
my $UPTIME;
sub clock { open $UPTIME, "<", "/proc/uptime" or die "could not open /proc/uptime" }
clock();
sub now { sysseek $UPTIME, 0, 0; sysread $UPTIME, my $text, 64; return (split / /, $text)[0] }
sub nap { select undef, undef, undef, $_[0] }
sub protocol_line { print "::", "@_" =~ tr/\n/ /r, "\n" }
sub check { protocol_line("check", @_) }
sub fact { protocol_line("fact", @_) }
sub lose { fact("reason", $_[0]); fact("fix", $_[1]); exit 1 }
'

# reach(address, port): connects to an IPv4 address. Exits with 3 when nothing listens there and with 4 for any other error;
# the program sets its own alarm. It doesn't use IO::Socket::INET, as scripts connect often and loading that takes 11 ms, the
# rest of such a program 4 ms. 2, 1 and 6 are AF_INET, SOCK_STREAM and TCP on Linux.
# shellcheck disable=SC2016,SC2034 # perl's own variables; used by other files
PERL_REACH='
use strict; use Errno qw(ECONNREFUSED);
sub reach {
  my ($address, $port) = @_;
  my $packed = gethostbyname $address or exit 4;
  socket my $socket, 2, 1, 6 or exit 4;
  connect $socket, pack "S n a4 x8", 2, $port, $packed or exit($! == ECONNREFUSED ? 3 : 4);
  select((select($socket), $| = 1)[0]);
  return $socket;
}
'
