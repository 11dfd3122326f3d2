#!/usr/bin/env bash
# shellcheck disable=SC2034 # used by write-probe.sh
# needs: lib.sh system.sh minio.sh driver.py write-probe.sh
#
# Purpose: put objects through each endpoint while a node leaves, and report the outage and lost writes.
# Secrets: ROOT_PASSWORD ROOT_USER? ADOPTED_USER?
# Changes: package curl if it is missing; a transient unit and a directory in /run on this host and the bucket keybuzz-probe,
#          which stop removes.

PROBE_CHECK=entry
PROBE_PACKAGES=(curl)

main() {
  # The last endpoint is the S3 endpoint, whose name an adopted MinIO may not have.
  if [[ $ACTION != verdict ]] && ! getent ahostsv4 "$S3_HOST" >/dev/null; then unset 'PROBE_ENDPOINTS[-1]'; fi
  PROBE_SETTINGS=("port=$API_PORT" "seconds=$PROBE_SECONDS_MAX" "directory=$PROBE_PREFIX-minio" "user=${ADOPTED_USER:-}")
  run_write_probe minio
}

main "$@" </dev/null
