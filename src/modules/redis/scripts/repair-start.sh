#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh node.sh data.sh
#
# Purpose: start this host's stopped Redis in the role that the Sentinels give it, whatever its arguments say.
# Inputs: ROLE (`primary`, then `replica`): a node with the other role is left alone.
# Changes: Redis started, and its role.

# Redis takes no role until it has loaded its data.
LOAD_SECONDS=600

start_primary() {
  control_service start
  if ! wait_for "$LOAD_SECONDS" set_role NO ONE; then fail_service "become the primary within $LOAD_SECONDS s"; fi
}

is_settled() { follow_primary || ! listens "$REDIS_PORT"; }

# A failure would pause the run, and keep the next replica from starting.
start_replica() {
  if (control_service start) >/dev/null && wait_for 30 listens "$REDIS_PORT" && wait_for "$LOAD_SECONDS" is_settled && follow_primary; then
    return 0
  fi
  check started fail no "Redis on $HOST did not start as a replica"
}

main() {
  local role=replica
  require_primary
  if [[ $PRIMARY == "$ADDRESS" ]]; then role=primary; fi
  find_service "$REDIS_PORT" redis-server.service
  if [[ $role != "$ROLE" || $(last_write) != [1-9]* ]]; then return 0; fi
  require_startable
  change service "$SERVICE" "started as $role"
  if ! applying; then return 0; fi
  if [[ $role == primary ]]; then start_primary; else start_replica; fi
}

main "$@" </dev/null
