#!/usr/bin/env bash
# needs: lib.sh preflight.sh services.sh perl.sh json.sh http.sh s3.sh minio.sh heal.sh
#
# Purpose: heal all objects through this node, unless no node has been away since its last heal.
# Arguments: <own name> <deploy|failover: a node will have been away by then> <name=address of each node>...
# Secrets: those of s3.sh.
# Changes: objects get their missing parts; a record in /run.
# Exit codes: 0 done, or nothing to do; 64 usage error, 1 failed.
# Safe to repeat: yes.

main() {
  need_args 4 "$@"
  use_minio_secrets
  local start
  know_members "$1" "${@:3}"
  if [[ $2 == deploy ]] && is_unbroken finished; then return 0; fi
  change heal minio "every node gets its part of every object"
  if ! applying; then return 0; fi
  read -r start _ </proc/uptime
  if ! heal_objects; then fail "$HEAL_ERROR" "Type status minio to find the cause, then deploy minio to heal again."; fi
  report_heal "$start"
}

main "$@" </dev/null
