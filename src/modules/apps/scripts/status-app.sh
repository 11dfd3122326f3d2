#!/usr/bin/env bash
# needs: lib.sh preflight.sh kubectl.sh k3s/k3s.sh workloads.sh app_details.py
#
# Purpose: report one app's pods, host names, warnings and releases.
# Inputs: APP (as typed), APP_NAMESPACE (where it must be, or *), ENTRY_POINTS (addresses of the ingress).

main() { run_python app_details.report_status "$APP" "$APP_NAMESPACE" "${ENTRY_POINTS[@]}"; }

main "$@" </dev/null
