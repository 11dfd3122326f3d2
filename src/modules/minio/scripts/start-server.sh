#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh artifact.sh s3.sh minio.sh server.sh
#
# Purpose: start MinIO, or restart it if its files changed. Runs on all nodes at once: a node serves only once enough of them run,
#          and nodes with different configurations refuse each other.
# Inputs: DOWNLOAD_URL, DOWNLOAD_VERSION, DOWNLOAD_SHA256 (of the program).
# Secrets: ROOT_PASSWORD ROOT_USER? ADOPTED_USER?
# Changes: the unit enabled and started, or restarted if its files changed.

minio_serves() { [[ $(minio_health "$ADDRESS" live) == 200 && $(minio_health "$ADDRESS" cluster) == 200 ]]; }

main() {
  require_s3_user
  local drive directories=()
  if minio_files_differ && unit_is "$MINIO_UNIT" active; then note_pending "$MINIO_UNIT" restart; fi
  for ((drive = 1; drive <= DRIVES; drive++)); do directories+=("$MINIO_DATA/drive$drive"); done
  ensure_mount_dependency "$MINIO_UNIT" "${directories[@]}"
  ensure_service "$MINIO_UNIT"
  if applying && ! wait_for 120 minio_serves; then
    fail "MinIO is running, but writes still fail after 120 s." \
      "See journalctl -u $MINIO_UNIT on every node. At least two nodes must run, with the same configuration."
  fi
}

main "$@" </dev/null
