#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh artifact.sh perl.sh json.sh http.sh s3.sh minio.sh server.sh
#
# Purpose: install and configure MinIO on this host without starting it.
# Arguments: <own name> <volumes> <drives of each node> <names in DNS, comma-separated> <address, version and SHA-256 of minio>
#            <name=address of each node, sorted by name>...
# Secrets: those of s3.sh.
# Changes: see the module's README.md. Nothing is started or restarted.
# Exit codes: 0 done, 64 usage error, 69 refused before any change, 1 failed.
# Safe to repeat: yes; changes only what differs.

main() {
  use_minio_secrets
  take_minio_args "$@"
  minio_preflight
  progress 1/2 "installing MinIO"
  minio_files
  # The checks need it, too.
  if is_artifact "$MINIO_BIN" "${SERVER_PIN[2]}" && ! command -v curl >/dev/null; then ensure_packages curl; fi
  progress 2/2 "done"
}

main "$@" </dev/null
