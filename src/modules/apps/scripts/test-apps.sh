#!/usr/bin/env bash
# needs: lib.sh preflight.sh kubectl.sh k3s/k3s.sh workloads.sh
#
# Purpose: test that every application returns 200 for its host name, through every worker, several times in a row.

REQUESTS=5

main() {
  local worker index host path at code count=0 start
  if ! command -v curl >/dev/null; then refuse "curl is not installed." "Deploy base to install it."; fi
  read -r start _ </proc/uptime
  for worker in "${WORKERS[@]}"; do
    for index in "${!APPS[@]}"; do
      host=${APP_HOSTS[index]} path=${HEALTH_PATHS[index]}
      for ((at = 0; at < REQUESTS; at++)); do
        code=$(https_code "${worker#*=}" "$host" "$path")
        if [[ $code != 200 ]]; then fail "https://$host$path through ${worker%%=*} failed: expected status 200, got $code." "Run status apps to find the cause."; fi
        count=$((count + 1))
      done
    done
  done
  check probe pass "$(seconds_since "$start")s" "$count requests for ${#APPS[@]} apps through ${#WORKERS[@]} workers returned 200"
}

main "$@" </dev/null
