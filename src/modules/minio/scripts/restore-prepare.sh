#!/usr/bin/env bash
# needs: lib.sh python.sh minio.sh backup-login.sh upload.py
#
# Purpose: on the backup host, make sure that MinIO can take the copy.
# Changes: the saved login, as a rebuilt MinIO may have another.

main() {
  local node
  for node in "${SERVERS[@]}"; do
    if [[ $(minio_health "${node#*=}" cluster) == 200 ]]; then continue; fi
    refuse "MinIO on ${node%%=*} is unreachable or accepts no writes." "Start or deploy all nodes, even without data. Then try again."
  done
  ensure_login
  change copy minio "compared with the present buckets"
  if applying; then run_python upload.prepare; fi
}

main "$@" </dev/null
