# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this file
# needs: http.sh server_info.py
#
# Purpose: MinIO's paths and ports, and queries to its nodes.
# Changes: nothing by itself; test_object writes an object and deletes it.

API_PORT=9000
CONSOLE_PORT=9001
MINIO_UNIT=minio.service
MINIO_HOME=/opt/keybuzz/minio
MINIO_DATA=$MINIO_HOME/data
MINIO_BIN=$MINIO_HOME/bin/minio
MINIO_ENV=/etc/default/minio
MINIO_UNIT_FILE=/etc/systemd/system/$MINIO_UNIT
# Kept with the data: the nodes and drives with which the cluster was created.
NODES_FILE=$MINIO_DATA/nodes

# dns_addresses <name>: prints them, separated by commas.
dns_addresses() { getent ahostsv4 "$1" | awk '{ print $1 }' | sort -u | paste -s -d ,; }

# minio_health <address> <path below /minio/health>: prints the HTTP status; nothing without an answer.
minio_health() { http_code "$1" "$API_PORT" "/minio/health/$2"; }

# ask_minio_info <address>: like s3_ask, for the node's ServerInfo (JSON).
ask_minio_info() {
  s3_ask "$1:$API_PORT" GET /minio/admin/v3/info
  if [[ $S3_STATE == answers && $CODE != 200 ]]; then S3_STATE=refuses; fi
}

# sees_all_drives <address>: the node accepts writes, and sees every drive of every node online.
sees_all_drives() {
  if [[ $(minio_health "$1" cluster) != 200 ]]; then return 1; fi
  ask_minio_info "$1"
  [[ $S3_STATE == answers ]] || return 1
  run_python server_info.sees_all_drives "${#SERVERS[@]}" <"$S3_DIRECTORY/answer" 2>/dev/null
}

has_healing_drive() {
  ask_minio_info "$ADDRESS"
  [[ $S3_STATE == answers ]] && run_python server_info.has_healing_drive <"$S3_DIRECTORY/answer" 2>/dev/null
}

# test_object <host:port for PUT> <host:port for DELETE> <host:port for GET>...: puts 64 KiB, compares them through each, and deletes
# object and bucket.
test_object() {
  local put=$1 delete=$2 bucket=keybuzz-probe-$HOST object get
  local sent=$SCRATCH_DIRECTORY/sent
  object=/$bucket/$(cat /proc/sys/kernel/random/uuid)
  head -c 65536 /dev/urandom >"$sent"
  s3_ask "$put" PUT "/$bucket"
  if [[ $CODE != 200 && $CODE != 409 ]]; then
    fail "Could not create the bucket $bucket through $put: $(s3_error)." "See the checks live and quorum of minio."
  fi
  s3_expect "write an object" "$put" PUT "$object" "$sent"
  for get in "${@:3}"; do
    s3_expect "read the object" "$get" GET "$object"
    if ! cmp -s -- "$sent" "$S3_DIRECTORY/answer"; then
      fail "An object written through $put was different when read through $get." "See the checks drives and healing of minio."
    fi
  done
  s3_expect "delete the object" "$delete" DELETE "$object"
  s3_ask "$put" GET "$object"
  if [[ $CODE != 404 ]]; then fail "A deleted object still exists: $(s3_error)." "See journalctl -u $MINIO_UNIT on the nodes."; fi
  s3_expect "delete the bucket" "$delete" DELETE "/$bucket"
}
