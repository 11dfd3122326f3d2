# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this one
# Purpose: connect to RabbitMQ as the applications' user.

# read_login(file): reads what print_login prints. enter(address, seconds): a connection with it, like dial of amqp.sh.
# shellcheck disable=SC2016 # perl's own variables
ENTER='
my %login;
sub read_login { my ($file) = @_; chomp(@login{qw(user vhost password)} = <$file>) }
sub enter {
  my ($address, $seconds) = @_;
  return dial(address => $address, port => '$AMQP_PORT', seconds => $seconds, %login);
}
'

print_login() { printf '%s\n' "$APP" "$APP_VHOST" "$APP_PASSWORD"; }

# run_client <program> [<argument>...]: with both libraries, and the login on stdin.
run_client() { print_login | perl -e "$AMQP_LIBRARY${ENTER}read_login(*STDIN);$1" -- "${@:2}"; }
