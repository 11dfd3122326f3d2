#!/usr/bin/env bash
# needs: lib.sh preflight.sh kubectl.sh k3s/k3s.sh workloads.sh app_details.py
#
# Purpose: report the end of the logs of one app's pods.
# Inputs: APP (as typed), APP_NAMESPACE (where it must be, or *).

main() { run_python app_details.report_logs "$APP" "$APP_NAMESPACE"; }

main "$@" </dev/null
