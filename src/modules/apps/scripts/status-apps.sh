#!/usr/bin/env bash
# needs: lib.sh preflight.sh kubectl.sh k3s/k3s.sh workloads.sh app_status.py
#
# Purpose: report the applications' state in this master's API, and their responses through each worker and load balancer.

# get_optional <path>: prints the API's JSON; nothing without a response.
get_optional() {
  local json
  if json=$(api_get "$1" "$ADDRESS"); then printf '%s' "$json"; fi
}

# get_all: prints get_app and the EndpointSlices of each application, then the ConfigMap and the Secret, with a record separator
# between them.
get_all() {
  local app
  for app in "${APPS[@]}"; do
    get_app "$app" || return 1
    printf '\x1e'
    get_optional "/apis/discovery.k8s.io/v1/namespaces/$APPS_NAMESPACE/endpointslices?labelSelector=kubernetes.io/service-name=$app"
    printf '\x1e'
  done
  get_optional "/api/v1/namespaces/$APPS_NAMESPACE/configmaps/back-ends"
  printf '\x1e'
  get_optional "/api/v1/namespaces/$APPS_NAMESPACE/secrets/credentials"
}

# report_apps: fails when the API doesn't answer.
report_apps() {
  local replies
  replies=$(get_all) || return 1
  printf '%s' "$replies" | run_python app_status.report "${APPS[@]}"
}

# report_way <fact> <address> <host name> <path>: the HTTP status, or `absent` when nothing listens on port 443.
report_way() {
  if ! command -v curl >/dev/null; then fact "$1" no-client; return 0; fi
  if ! port_status "$2" 443; then fact "$1" absent; return 0; fi
  fact "$1" "$(https_code "$2" "$3" "$4")"
}

main() {
  local way index state
  for way in "${WORKERS[@]}" "${BALANCERS[@]}"; do
    for index in "${!APPS[@]}"; do
      report_way "way.${way%%=*}.${APPS[index]}" "${way#*=}" "${APP_HOSTS[index]}" "${HEALTH_PATHS[index]}" &
    done
  done
  if state=$(why_no_api); then
    fact api "$state"
  elif ! report_apps; then
    fact api silent
  else
    fact api answers
  fi
  wait
}

main "$@" </dev/null
