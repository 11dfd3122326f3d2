#!/usr/bin/env bash
# needs: lib.sh python.sh upload.py
#
# Purpose: on the backup host, upload the copy to MinIO.
# Changes: new buckets and objects; in a rebuilt MinIO also users and policies.

main() {
  change buckets minio "filled if empty or missing; what others lack goes into <bucket>-restored-<date>"
  change users minio "imported if MinIO was rebuilt and has none"
  if applying; then run_python upload.upload; fi
}

main "$@" </dev/null
