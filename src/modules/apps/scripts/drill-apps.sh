#!/usr/bin/env bash
# needs: lib.sh preflight.sh kubectl.sh k3s/k3s.sh k3s/drain.sh workloads.sh
#
# Purpose: delete a pod of each application, then drain a worker, and measure how long the applications don't respond.
# Inputs: DRAINED_WORKER (requests go through the first other worker), OUTAGE_SECONDS (the longest acceptable outage).
# Changes: pods are deleted and moved; the worker stays cordoned until uncordon-worker.sh runs.
# Not safe to repeat: it deletes pods each time.

READY_SECONDS=120

# await_apps <event>
await_apps() {
  if ! wait_for "$READY_SECONDS" are_ready "${APPS[@]}"; then
    fail "Not all apps are healthy $READY_SECONDS s after $1." "Run status apps to find the cause."
  fi
}

# watch_app <application> <address> <host name> <path>: writes a line `<uptime> <status>` for each answer, until it is killed.
watch_app() {
  while :; do
    printf '%s %s\n' "$(cut -d ' ' -f 1 /proc/uptime)" "$(https_code "$2" "$3" "$4")" >>"$SCRATCH_DIRECTORY/$1"
    sleep 0.1
  done
}

# delete_pod <application>: deletes its first pod by name.
delete_pod() {
  local pod
  pod=$(ask_app "$1" workloads.print_first_pod)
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
  local worker index app address='' watchers=() start
  for worker in "${WORKERS[@]}"; do
    if [[ $worker != "$DRAINED_WORKER="* ]]; then address=${address:-${worker#*=}}; fi
  done
  if [[ -z $address ]]; then
    refuse "Can't drain $DRAINED_WORKER: it is the only worker." "Add a second one, then try again."
  fi
  change pods "$APPS_NAMESPACE" "one pod of each app deleted"
  change node "$DRAINED_WORKER" "cordoned and drained, then uncordoned"
  plan_drain "$DRAINED_WORKER"
  if ! applying; then return 0; fi
  if ! are_ready "${APPS[@]}"; then refuse "Not all apps are healthy." "Run status apps to find the cause."; fi
  scratch_directory
  for index in "${!APPS[@]}"; do
    watch_app "${APPS[index]}" "$address" "${APP_HOSTS[index]}" "${HEALTH_PATHS[index]}" &
    watchers+=("$!")
  done
  read -r start _ </proc/uptime
  for app in "${APPS[@]}"; do delete_pod "$app"; done
  await_apps "pods were deleted"
  check replaced pass "$(seconds_since "$start")s" "all apps have all of their pods again"
  mkdir -p "$K3S_HOME"
  printf '%s\n' "$DRAINED_WORKER" >"$DRAINED_WORKER_FILE"
  read -r start _ </proc/uptime
  drain_node "$DRAINED_WORKER"
  await_apps "$DRAINED_WORKER was drained"
  check drained pass "$(seconds_since "$start")s" "all apps have all of their pods without $DRAINED_WORKER"
  kill "${watchers[@]}"
  wait "${watchers[@]}" 2>/dev/null || true
  report_outage "$OUTAGE_SECONDS"
}

main "$@" </dev/null
