#!/usr/bin/env bash
# needs: lib.sh preflight.sh s3.sh minio.sh heal.sh health.py drives.py
#
# Purpose: report this node's health, its view of the cluster, and how this host resolves the DNS names.
# Secrets: ROOT_PASSWORD ROOT_USER? ADOPTED_USER?
# Changes: only our record of the last heal, which it discards when it sees a node or drive away.

# MinIO waits 10 s for a node that doesn't respond before it answers us, so the requests run side by side.
# shellcheck disable=SC2034 # for s3.sh
S3_SECONDS=15
# As in server_info.py.
SEES_ABSENCE=3

# report_entry <name of the S3 endpoint>: whether it accepts signed requests, and how it answers unsigned ones.
report_entry() {
  s3_ask "$1:$API_PORT" GET /
  fact entry "$S3_STATE"
  if [[ $S3_STATE == answers ]]; then fact_if_set entry.unsigned "$(s3_unsigned "$1:$API_PORT")"; fi
}

report_names() {
  local name
  for name; do fact "dns.$name" "$(dns_addresses "$name")"; done
}

report_cut_off() { run_python drives.report_isolation "$ADDRESS" "${SERVER_ADDRESSES[@]}"; }

# report_info: also sets DRIVES to the paths of the drives, one on each line.
report_info() {
  local status=0
  scratch_directory
  touch "$SCRATCH_DIRECTORY/asked"
  S3_DIRECTORY=$SCRATCH_DIRECTORY
  ask_minio_info "$ADDRESS"
  if [[ $S3_STATE != answers ]]; then
    fact minio.info "$S3_STATE"
    report_cut_off
    return 0
  fi
  run_python server_info.report <"$S3_DIRECTORY/answer" || status=$?
  case $status in
    0) ;;
    "$SEES_ABSENCE")
      forget_heals_before "$S3_DIRECTORY/asked"
      report_cut_off
      ;;
    *) return 1 ;;
  esac
  DRIVES=$(run_python server_info.print_drive_paths <"$S3_DIRECTORY/answer")
}

report_node() {
  run_python health.report "$ADDRESS" "$API_PORT" &
  report_info
  if is_unbroken finished; then fact minio.healed yes; else fact minio.healed no; fi
}

main() {
  require_s3_user
  DRIVES=''
  report_names "${SERVER_FQDNS[@]}" "$S3_HOST"
  s3_prepare
  report_entry "$S3_HOST" &
  if listens "$API_PORT"; then report_node; fi
  wait
  run_python drives.report "$DRIVES_PER_NODE" "$DRIVES"
}

main "$@" </dev/null
