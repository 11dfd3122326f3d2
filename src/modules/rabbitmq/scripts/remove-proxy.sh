#!/usr/bin/env bash
# needs: lib.sh system.sh perl.sh json.sh http.sh rabbitmq.sh haproxy.sh
#
# Purpose: stop routing to RabbitMQ: removes this module's part of HAProxy.
# Changes: the fragment 50-rabbitmq.cfg; HAProxy is reloaded.
# Exit codes: 0 done, also when nothing was there; 64 usage error, 69 refused before any change, 1 failed.
# Safe to repeat: yes.

main() {
  if [[ -e $HAPROXY_FRAGMENTS/$FRAGMENT ]]; then haproxy_without "$FRAGMENT"; fi
  haproxy_remove "$FRAGMENT"
}

main "$@" </dev/null
