#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh perl.sh redis.sh client.sh services.sh
#
# Purpose: kill Redis on this host without warning if it is the primary, and wait for another primary.
# Secrets: REDIS_PASSWORD SENTINEL_PASSWORD?
# Changes: a drop-in in /run that keeps systemd from starting Redis again (recover-server.sh removes it); Redis is killed.
# Exit codes: 0 another node is primary, or this one was not; 64 usage error, 69 refused, 1 nobody took over, or the
#             kill failed.
# Safe to repeat: no: it kills the current primary each time.

TAKEOVER_SECONDS=60

# shellcheck disable=SC2016 # perl's own variables
AWAIT_MASTER='
my ($redis, $sentinel) = passwords();
my ($seconds, $old, $name, @members) = @ARGV;
my $start = now();
while (now() - $start < $seconds) {
  my $master = majority($name, $sentinel, 0.3, @members);
  if ($master ne "" && $master ne $old) {
    my ($role) = once($master, 6379, $redis, 0.3, "ROLE");
    if (defined $role && $role eq "master") {
      fact("new-master", $master);
      check("takeover", "pass", sprintf("%.2fs", now() - $start), "the Sentinels promoted $master");
      exit 0;
    }
  }
  nap(0.05);
}
lose("No replica was promoted within $seconds s.", "See the logs of the Sentinels, and status redis.");
'

main() {
  find_name "${SERVER_ADDRESSES[@]}"
  find_master "$ADDRESS" "$NAME" "${SERVER_ADDRESSES[@]}"
  if [[ $MASTER_FROM != sentinels ]]; then
    refuse "No Sentinel knows the primary, so there can be no failover." "Start the Sentinels, then try again."
  fi
  if [[ $MASTER != "$ADDRESS" ]]; then return 0; fi
  refuse_outside_candidates "$ADDRESS" "$NAME" "${SERVER_ADDRESSES[@]}"
  require_service "$REDIS_PORT"
  change primary "$SERVICE" "killed (SIGKILL), kept stopped until a replica is promoted"
  if ! applying; then return 0; fi
  keep_stopped
  fact old-master "$ADDRESS"
  service_kill "$REDIS_PORT"
  run_perl "$AWAIT_MASTER" "$TAKEOVER_SECONDS" "$ADDRESS" "$NAME" "${SERVER_ADDRESSES[@]}"
}

main "$@" </dev/null
