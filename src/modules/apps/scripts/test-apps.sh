#!/usr/bin/env bash
# needs: lib.sh preflight.sh perl.sh json.sh http.sh kubectl.sh k3s/k3s.sh workloads.sh
#
# Purpose: test that every application returns 200 for its host name, through every worker, several times in a row.
# Arguments: app=<name>,<host name>,<path>... way=<worker>,<address>...
# Secrets: none
# Changes: nothing.
# Exit codes: 0 proven, 64 wrong use, 69 refused, 1 not proven.
# Safe to repeat: yes.

REQUESTS=5

main() {
  need_args 2 "$@"
  local word app host path way address apps=() ways=() at code count=0 start
  for word; do
    case $word in
      app=*) apps+=("${word#app=}") ;;
      way=*) ways+=("${word#way=}") ;;
      *) exit 64 ;;
    esac
  done
  if ! command -v curl >/dev/null; then refuse "curl is not installed." "Deploy base to install it."; fi
  read -r start _ </proc/uptime
  for way in "${ways[@]}"; do
    IFS=, read -r way address <<<"$way"
    for app in "${apps[@]}"; do
      IFS=, read -r app host path <<<"$app"
      for ((at = 0; at < REQUESTS; at++)); do
        code=$(https_code "$address" "$host" "$path")
        if [[ $code != 200 ]]; then fail "https://$host$path through $way failed: expected status 200, got $code." "Run status apps to find the cause."; fi
        count=$((count + 1))
      done
    done
  done
  check probe pass "$(seconds_since "$start")s" "$count requests for ${#apps[@]} apps through ${#ways[@]} workers returned 200"
}

main "$@" </dev/null
