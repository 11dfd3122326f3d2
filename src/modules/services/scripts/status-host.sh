#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh list.sh
#
# Purpose: list the containers of this host, and the units that listen or have failed.

main() {
  local all line count=0
  all=$(list_services)
  while read -r line; do
    if [[ -n $line ]]; then fact "service.$((count += 1))" "$line"; fi
  done <<<"$all"
  fact services "$count"
}

main "$@" </dev/null
