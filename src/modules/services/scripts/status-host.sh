#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh list.sh
#
# Purpose: list the containers of this host, and the units that listen or have failed; request its URLs.
# Inputs: URLS.

# report_url <index>: reports the HTTP status, or why there is none. Private services seldom have a certificate for the address
# that is used here, and nothing secret is sent, so it isn't verified.
report_url() {
  local result status=0
  result=$(curl --disable --silent --insecure --max-time 10 --output /dev/null --write-out '%{response_code}' "${URLS[$1]}" 2>/dev/null) || status=$?
  case $status in
    0) ;;
    6) result=unresolved ;;
    7) result=refused ;;
    28) result=timeout ;;
    127) result=no-client ;;
    *) result=invalid ;;
  esac
  fact "url.$1" "$result"
}

# report_detached <list of services>: names the units with `docker run -d` that are down, and not needed: Docker itself starts
# their container again.
report_detached() {
  local name runtime state container units=()
  while read -r name runtime state _; do
    if [[ $runtime != systemd || $state =~ ^(running|exited)$ ]] || ! container=$(detached_container "$name"); then continue; fi
    case $(inspect_container "$container" '{{.HostConfig.RestartPolicy.Name}}' || true) in
      always | unless-stopped) units+=("$name") ;;
    esac
  done <<<"$1"
  fact_if_set detached "${units[*]}"
}

main() {
  local all line index count=0
  for index in "${!URLS[@]}"; do report_url "$index" & done
  all=$(list_services)
  while read -r line; do
    if [[ -n $line ]]; then fact "service.$((count += 1))" "$line"; fi
  done <<<"$all"
  fact services "$count"
  report_detached "$all"
  if [[ -s $ADOPTED_SERVICES ]]; then fact adopted "$(cut -d ' ' -f 1 "$ADOPTED_SERVICES" | paste -sd ,)"; fi
  wait
}

main "$@" </dev/null
