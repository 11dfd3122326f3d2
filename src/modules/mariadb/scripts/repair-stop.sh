#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh repair.sh
#
# Purpose: stop a node that has no quorum, and find its last write.
# Secrets: APP_PASSWORD APP_USER? APP_DATABASE? ROOT_PASSWORD?
# Changes: MariaDB stopped; those of recover_position.

main() {
  if ! find_node; then return 0; fi
  require_manageable
  require_volumes "$DIRECTORY"
  require_network
  if has_quorum || is_copying; then refuse "MariaDB on $HOST is in a cluster again." "See status mariadb."; fi
  read_last_write
  change node "$SERVICE" "stopped; $(describe_last_write)"
  if ! applying; then return 0; fi
  halt_node
  rm -f -- "$POSITION_FILE"
  read_position "$DIRECTORY"
  if [[ $POSITION == unknown ]]; then recover_position "$DIRECTORY" 'See "All nodes are down" in the README of mariadb.'; fi
}

main "$@" </dev/null
