#!/usr/bin/env bash
# needs: lib.sh preflight.sh services.sh s3.sh minio.sh heal.sh
#
# Purpose: heal all objects through this node, unless no node has been away since its last heal.
# Inputs: CAUSE (deploy, or failover: a node will have been away by then).
# Secrets: ROOT_PASSWORD ROOT_USER? ADOPTED_USER?
# Changes: objects get their missing parts; a record in /run.

main() {
  require_s3_user
  local start
  if [[ $CAUSE == deploy ]] && is_unbroken finished; then return 0; fi
  change heal minio "every node gets its part of every object"
  if ! applying; then return 0; fi
  read -r start _ </proc/uptime
  if ! heal_objects; then fail "$HEAL_ERROR" "Type status minio to find the cause, then repair minio to heal again."; fi
  report_heal "$start"
}

main "$@" </dev/null
