# shellcheck shell=bash
# needs: python.sh heal_status.py connections.py
#
# Purpose: heal what a node missed while it was away, and tell whether a node has been away since. MinIO does neither.
# Changes: heal_objects lets MinIO complete objects, and writes the record below.

# Its file `begun` lists this node's connections at the start of a heal, and becomes `finished`. A heal covers all nodes, so
# one node's record is enough. See docs/decisions/0060-minio-is-healed-after-every-absence.md.
HEAL_RECORD=/run/keybuzz-minio-heal
HEAL_PATH=/minio/admin/v3/heal/
# The bucket that ask_heal is about; empty for everything.
HEAL_SCOPE=

# minio_sockets: prints `<address> <inode>` of MinIO's connections with each other node, and `self <inode>` where it listens.
minio_sockets() { run_python connections.find_sockets "$API_PORT" "$ADDRESS" "${SERVER_ADDRESSES[@]}"; }

# is_unbroken <file of HEAL_RECORD>: for each node, one of its sockets in that file is still open. Nodes keep their connections until
# one of them restarts or stops responding.
is_unbroken() { [[ -s $HEAL_RECORD/$1 ]] && minio_sockets | run_python connections.are_unbroken "$HEAL_RECORD/$1" "$ADDRESS" "${SERVER_ADDRESSES[@]}"; }

# forget_heals_before <file>: a drive can be away while all connections stay open.
forget_heals_before() { if [[ -d $HEAL_RECORD ]]; then find "$HEAL_RECORD" -type f ! -newer "$1" -delete; fi; }

# ask_heal <address> <query> [<options as JSON>]: like s3_ask; fails unless the node answers.
ask_heal() {
  # shellcheck disable=SC2034 # for s3_ask
  local S3_SECONDS=60
  s3_prepare
  printf '%s' "${3:-}" >"$S3_DIRECTORY/options"
  s3_ask "$1:$API_PORT" POST "$HEAL_PATH$HEAL_SCOPE?$2" "$S3_DIRECTORY/options"
  [[ $S3_STATE == answers && $CODE == 200 ]]
}

# start_heal <address> <options as JSON>: replaces the node's running heal, and sets HEAL_QUERY for poll_heal.
start_heal() {
  ask_heal "$1" forceStart=true "$2" || return 1
  HEAL_QUERY=clientToken=$(run_python heal_status.print_token <"$S3_DIRECTORY/answer" 2>/dev/null)
}

# poll_heal <address>: sets HEAL_STATE (running, finished, stopped, bucket-gone), HEAL_VISITED, HEAL_GONE, HEAL_BAD and HEAL_FIRST_BAD.
poll_heal() {
  local visited gone incomplete
  ask_heal "$1" "$HEAL_QUERY" || return 1
  read -r HEAL_STATE visited gone incomplete HEAL_FIRST_BAD \
    < <(run_python heal_status.print_progress <"$S3_DIRECTORY/answer" 2>/dev/null) || return 1
  HEAL_VISITED=$(number "$visited") && HEAL_GONE=$(number "$gone") && HEAL_BAD=$(number "$incomplete")
}

has_heal_begun() { poll_heal "$1" && [[ $HEAL_VISITED != 0 || $HEAL_STATE != running ]]; }

# uses_all_drives <address>: a node connects to a drive up to 15 s after ServerInfo shows it online, and writes without it until
# then. Only a heal shows the node's own view, so this starts a dry one and reads its first item.
uses_all_drives() {
  local status=0
  start_heal "$1" '{"recursive":true,"dryRun":true}' || return 1
  wait_for 10 has_heal_begun "$1" && run_python heal_status.uses_all_drives <"$S3_DIRECTORY/answer" 2>/dev/null || status=1
  ask_heal "$1" forceStop=true '{}' || true
  return "$status"
}

# wait_for_drives <seconds>: until every node sees all drives online, and writes to them.
wait_for_drives() {
  local address end=$((SECONDS + $1))
  for address in "${SERVER_ADDRESSES[@]}"; do
    wait_for "$((end - SECONDS))" sees_all_drives "$address" && wait_for "$((end - SECONDS))" uses_all_drives "$address" || return 1
  done
}

# run_heal [<bucket>]: heals one bucket or everything, however long that takes, and adds to the counts of visit_objects.
# Fails and sets HEAL_ERROR if it does not get to the end.
run_heal() {
  local HEAL_SCOPE=${1:-}
  HEAL_STATE=running
  if ! start_heal "$ADDRESS" '{"recursive":true,"scanMode":1}'; then
    HEAL_ERROR="MinIO did not start to heal: $(s3_error)."
    return 1
  fi
  while [[ $HEAL_STATE == running ]]; do
    sleep 0.5
    if ! poll_heal "$ADDRESS"; then
      HEAL_ERROR="The heal broke off after $HEALED objects: $(s3_error)."
      return 1
    fi
    HEALED=$((HEALED + HEAL_VISITED - HEAL_GONE)) GONE=$((GONE + HEAL_GONE))
    INCOMPLETE=$((INCOMPLETE + HEAL_BAD)) FIRST_INCOMPLETE=${FIRST_INCOMPLETE:-$HEAL_FIRST_BAD}
  done
  # A heal that someone has stopped looks finished too, until MinIO forgets it a second later.
  if [[ $HEAL_STATE == finished ]]; then
    sleep 2
    poll_heal "$ADDRESS" || HEAL_STATE=stopped
  fi
  if [[ $HEAL_STATE != finished ]]; then
    HEAL_ERROR="The heal broke off after $HEALED objects: $(run_python heal_status.print_reason <"$S3_DIRECTORY/answer" 2>/dev/null)."
    return 1
  fi
}

is_bucket_deleted() {
  s3_ask "$ADDRESS:$API_PORT" GET "/$1?location="
  [[ $(s3_error) == NoSuchBucket ]]
}

# heal_each_bucket: like run_heal for all buckets, but gets past those that have been deleted.
heal_each_bucket() {
  local buckets bucket earlier=$INCOMPLETE
  s3_ask "$ADDRESS:$API_PORT" GET /
  if [[ $CODE != 200 ]] || ! buckets=$(run_python heal_status.print_buckets <"$S3_DIRECTORY/answer" 2>/dev/null); then
    HEAL_ERROR="MinIO did not list its buckets: $(s3_error)."
    return 1
  fi
  # An abandoned heal of shop-logs would block that of shop for a day.
  for bucket in $buckets; do HEAL_SCOPE=$bucket ask_heal "$ADDRESS" forceStop=true '{}' || true; done
  HEALED=0 INCOMPLETE=0
  for bucket in $buckets; do
    if run_heal "$bucket"; then continue; fi
    is_bucket_deleted "$bucket" || return 1
    if [[ $bucket != keybuzz-probe* ]]; then check buckets warn gone "The bucket $bucket has been deleted, or too few drives have it"; fi
  done
  # The first attempt visited some of the same objects, and MinIO's own.
  if ((earlier > INCOMPLETE)); then INCOMPLETE=$earlier; fi
}

# visit_objects: heals every object through this node. Sets HEALED to their number and GONE to that of the objects that no longer
# exist, or fails and sets HEAL_ERROR.
visit_objects() {
  HEALED=0 GONE=0 INCOMPLETE=0 FIRST_INCOMPLETE=''
  if ! run_heal; then
    # MinIO gives up at a deleted bucket, which it lists for as long as one of three nodes has some of it left.
    [[ $HEAL_STATE == bucket-gone ]] && heal_each_bucket || return 1
  fi
  HEAL_ERROR="MinIO could not heal $INCOMPLETE of $HEALED objects, first $FIRST_INCOMPLETE."
  ((INCOMPLETE == 0))
}

# heal_objects: gives every drive its part of every object, and records that. Sets HEALED and GONE, or fails and sets HEAL_ERROR.
# shellcheck disable=SC2034 # for the scripts that need this file
heal_objects() {
  if ! wait_for_drives 150; then
    HEAL_ERROR="Can't heal MinIO: some drives are still offline after 150 s."
    return 1
  fi
  # MinIO fills a new drive by itself, which takes as long as a heal.
  while has_healing_drive; do sleep 2; done
  mkdir -p "$HEAL_RECORD"
  minio_sockets >"$HEAL_RECORD/begun"
  visit_objects || return 1
  HEAL_ERROR="A node or drive was away during the heal."
  is_unbroken begun && mv -- "$HEAL_RECORD/begun" "$HEAL_RECORD/finished"
}

# report_heal <uptime at its start>: the result of heal_objects. MinIO deletes an object that has too few parts left, and then reports
# it just like one that an application deleted during the heal.
report_heal() {
  local took
  took="$(seconds_since "$1")s"
  if ((GONE == 0)); then
    check heal pass "$took" "all $HEALED objects are complete"
  else
    check heal warn "$took" "$HEALED objects are complete, $GONE gone: never fully uploaded, deleted during the heal, or damaged beyond repair"
  fi
}
