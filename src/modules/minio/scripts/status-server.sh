#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh start-error.sh s3.sh minio.sh heal.sh health.py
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

# find_drives: sets DRIVES to the paths on this host of the drives in the last answer of ask_minio_info.
find_drives() {
  local path
  while read -r path; do
    path=$(service_file "$path") || path=/var/lib/docker
    if [[ -e $path ]]; then DRIVES+=("$path"); fi
  done < <(run_python server_info.print_drive_paths <"$S3_DIRECTORY/answer" | grep '^/' | sort -u)
}

report_info() {
  local status=0
  scratch_directory
  touch "$SCRATCH_DIRECTORY/asked"
  S3_DIRECTORY=$SCRATCH_DIRECTORY
  ask_minio_info "$ADDRESS"
  if [[ $S3_STATE != answers ]]; then
    fact minio.info "$S3_STATE"
    report_cut_off "$API_PORT" "${SERVER_ADDRESSES[@]}"
    return 0
  fi
  run_python server_info.report <"$S3_DIRECTORY/answer" || status=$?
  case $status in
    0) ;;
    "$SEES_ABSENCE")
      forget_heals_before "$S3_DIRECTORY/asked"
      report_cut_off "$API_PORT" "${SERVER_ADDRESSES[@]}"
      ;;
    *) return 1 ;;
  esac
  if [[ ! -e $NODES_FILE ]]; then find_drives; fi
}

# report_directories: MinIO only calls a drive offline that is missing, or that it may not write to, such as a new file system.
report_directories() {
  local drive
  for drive in $(seq "$DRIVES_PER_NODE"); do
    if [[ -e $NODES_FILE && ! -d $MINIO_DATA/drive$drive ]]; then fact minio.missing-drive "$MINIO_DATA/drive$drive"; fi
  done
  if [[ -e $NODES_FILE && -n $(find "$MINIO_DATA"/drive* -maxdepth 0 ! -user minio 2>/dev/null) ]]; then fact minio.unowned yes; fi
}

report_node() {
  run_python health.report "$ADDRESS" "$API_PORT" &
  report_info
  report_directories
  if [[ -e $NODES_FILE ]]; then fact minio.ours yes; fi
  if is_unbroken finished; then fact minio.healed yes; else fact minio.healed no; fi
}

# report_disk: usage of the fullest drive, and whether all drives are separate from the system's file system.
report_disk() {
  local drive own=yes
  if ((${#DRIVES[@]} == 0)); then
    # Only MinIO knows where the drives of another layout are.
    if [[ ! -d $MINIO_DATA && -n $(adopted_service "$API_PORT") ]]; then return 0; fi
    DRIVES=("$MINIO_DATA"/drive*)
  fi
  for drive in "${DRIVES[@]}"; do
    if [[ $(stat -L -c %d -- "$(nearest "$drive")") == "$(stat -c %d /)" ]]; then own=no; fi
  done
  report_data_disks "${DRIVES[@]}"
  fact disk.own "$own"
}

main() {
  require_s3_user
  DRIVES=()
  find_service "$API_PORT" "$MINIO_UNIT"
  report_names "${SERVER_FQDNS[@]}" "$S3_HOST"
  s3_prepare
  report_entry "$S3_HOST" &
  local is_running=true
  if listens "$API_PORT"; then report_node; else is_running=false; fi
  wait
  report_disk
  if ! $is_running; then
    fact minio stopped
    report_start_error minio
  fi
  report_service_volumes "$MINIO_DATA" "${DRIVES[@]}"
}

main "$@" </dev/null
