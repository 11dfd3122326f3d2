#!/usr/bin/env bash
# needs: lib.sh preflight.sh perl.sh json.sh http.sh kubectl.sh k3s/k3s.sh k3s/drain.sh workloads.sh
#
# Purpose: delete a pod of each application, then drain a worker, and measure how long the applications don't respond.
# Arguments: <own address> <worker to drain> <acceptable outage, s> app=<name>,<host name>,<path>...
#            way=<worker>,<address>... (requests go to the first that is not drained)
# Secrets: none
# Changes: pods are deleted and moved; the worker stays cordoned until uncordon-worker.sh runs.
# Exit codes: 0 every application has all of its pods again, 64 wrong use, 69 refused, 1 failed.
# Safe to repeat: no: it deletes pods each time.

READY_SECONDS=120

# await_apps <event> <application>...
await_apps() {
  if ! wait_for "$READY_SECONDS" are_ready "${@:2}"; then
    fail "Not all apps are healthy $READY_SECONDS s after $1." "Run status apps to find the cause."
  fi
}

# watch_app <application>,<host name>,<path> <address>: writes a line `<uptime> <status>` for each answer, until it is killed.
watch_app() {
  local app host path
  IFS=, read -r app host path <<<"$1"
  while :; do
    printf '%s %s\n' "$(cut -d ' ' -f 1 /proc/uptime)" "$(https_code "$2" "$host" "$path")" >>"$SCRATCH_DIRECTORY/$app"
    sleep 0.1
  done
}

# delete_pod <application>: deletes its first pod by name.
delete_pod() {
  local pod
  # shellcheck disable=SC2016 # perl's own variables
  pod=$(ask_app "$1" 'print((sort map { $_->{metadata}{name} } @pods)[0] // "")')
  if [[ -n $pod ]]; then kube delete --raw "/api/v1/namespaces/$APPS_NAMESPACE/pods/$pod" >/dev/null; fi
}

# report_outage <acceptable outage, s>: the longest time between two answers with status 200, of all applications.
report_outage() {
  local file worst=0 gap each='' lines count=0
  for file in "$SCRATCH_DIRECTORY"/*; do
    gap=$(awk '$2 == 200 { if (seen && $1 - last > gap) gap = $1 - last; last = $1; seen = 1 } { end = $1 } END { if (!seen) print 9999; else { if (end - last > gap) gap = end - last; printf "%.2f", gap } }' "$file")
    lines=$(number "$(wc -l <"$file")")
    count=$((count + lines))
    each+=", ${file##*/} $gap s"
    worst=$(awk -v one="$worst" -v other="$gap" 'BEGIN { print (one > other ? one : other) }')
  done
  fact outage-seconds "$worst"
  check outage "$(awk -v gap="$worst" -v good="$1" 'BEGIN { print gap <= good ? "pass" : gap <= 60 ? "warn" : "fail" }')" "${worst}s" \
    "longest time without a successful response in $count requests: ${each#, }; target $1 s"
}

main() {
  need_args 5 "$@"
  local node=$2 target=$3 word app apps=() way='' watchers=() start
  # shellcheck disable=SC2034 # for the libraries
  SELF=$1
  for word in "${@:4}"; do
    case $word in
      app=*) apps+=("${word#app=}") ;;
      way=*) if [[ $word != "way=$node,"* ]]; then way=${way:-${word#*,}}; fi ;;
      *) exit 64 ;;
    esac
  done
  change pods "$APPS_NAMESPACE" "one pod of each app deleted"
  change node "$node" "cordoned and drained, then uncordoned"
  plan_drain "$node"
  if ! applying; then return 0; fi
  if ! are_ready "${apps[@]%%,*}"; then refuse "Not all apps are healthy." "Run status apps to find the cause."; fi
  scratch_directory
  for app in "${apps[@]}"; do
    watch_app "$app" "$way" &
    watchers+=("$!")
  done
  read -r start _ </proc/uptime
  for app in "${apps[@]}"; do delete_pod "${app%%,*}"; done
  await_apps "pods were deleted" "${apps[@]%%,*}"
  check replaced pass "$(seconds_since "$start")s" "all apps have all of their pods again"
  mkdir -p "$K3S_HOME"
  printf '%s\n' "$node" >"$DRAINED_WORKER_FILE"
  read -r start _ </proc/uptime
  drain_node "$node"
  await_apps "$node was drained" "${apps[@]%%,*}"
  check drained pass "$(seconds_since "$start")s" "all apps have all of their pods without $node"
  kill "${watchers[@]}"
  wait "${watchers[@]}" 2>/dev/null || true
  report_outage "$target"
}

main "$@" </dev/null
