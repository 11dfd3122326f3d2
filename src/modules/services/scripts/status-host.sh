#!/usr/bin/env bash
# needs: lib.sh python.sh listing.py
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

main() {
  local index
  for index in "${!URLS[@]}"; do report_url "$index" & done
  run_python listing.report
  wait
}

main "$@" </dev/null
