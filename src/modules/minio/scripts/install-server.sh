#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh artifact.sh s3.sh minio.sh server.sh
#
# Purpose: install and configure MinIO on this host without starting it.
# Inputs: DOWNLOAD_URL, DOWNLOAD_VERSION, DOWNLOAD_SHA256 (of the program).
# Secrets: ROOT_PASSWORD ROOT_USER? ADOPTED_USER?
# Changes: see the module's README.md. Nothing is started or restarted.

main() {
  require_s3_user
  minio_preflight
  progress 1/2 "installing MinIO"
  minio_files
  # The checks need it, too.
  if is_artifact "$MINIO_BIN" "$DOWNLOAD_SHA256" && ! command -v curl >/dev/null; then ensure_packages curl; fi
  progress 2/2 "done"
}

main "$@" </dev/null
