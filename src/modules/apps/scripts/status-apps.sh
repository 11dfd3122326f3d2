#!/usr/bin/env bash
# needs: lib.sh preflight.sh kubectl.sh k3s/k3s.sh workloads.sh app_status.py
#
# Purpose: report all apps as this master's API has them, and the responses of platform.yaml's through each worker and load balancer.
# Inputs: IS_PINNED (yes if platform.yaml has an image for any).

main() {
  local index
  for index in "${!APPS[@]}"; do
    printf '%s\n' "${APPS[index]}=https://${APP_HOSTS[index]}${HEALTH_PATHS[index]}"
  done | run_python app_status.report "$APPS_NAMESPACE" "$IS_PINNED" "$(why_no_api || true)" "${WORKERS[@]}" "${BALANCERS[@]}"
}

main "$@" </dev/null
