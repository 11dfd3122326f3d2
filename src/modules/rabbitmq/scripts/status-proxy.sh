#!/usr/bin/env bash
# needs: lib.sh perl.sh amqp.sh json.sh http.sh rabbitmq.sh client.sh haproxy.sh
#
# Purpose: report whether the applications' user can log in through port 5672 of this HAProxy, and to which cluster.
# Secrets: APP_PASSWORD ADOPTED_USER? ADOPTED_VHOST?
# Changes: nothing; no queue is created.

# shellcheck disable=SC2016 # perl's own variables
LOGIN='
my $link = eval { enter($ARGV[0], 3) };
fact("entry", defined $link ? "answers" : $@ =~ /\A([a-z-]+)\n/ ? $1 : "silent");
exit 0 unless defined $link;
fact("entry.cluster", $link->{cluster}) if defined $link->{cluster};
hang_up($link);
'

main() {
  local servers
  run_client "$LOGIN" "$ADDRESS"
  if servers=$(haproxy_statistics); then fact entry.up "$(haproxy_up "$servers" "$BACKEND")"; fi
}

main "$@" </dev/null
