#!/usr/bin/env bash
# needs: lib.sh preflight.sh kubectl.sh k3s/k3s.sh workloads.sh release.py
#
# Purpose: release, roll back or restart an app, watch the rollout, and go back when it fails.
# Inputs: APP (as typed), APP_NAMESPACE (where it must be, or *), ENTRY_POINTS (addresses of the ingress), and in JSON: REQUEST (the command),
#         GIT (what the worker has read there; null without Git), RELEASE (what the approved preview has found).
# Changes: the app's image or restart time; through Git, the objects of its file, unless Argo CD or Flux applies them.
# Not safe to repeat: it fails once the image has changed.

main() {
  if applying; then
    printf '%s\n' "$REQUEST" "$GIT" "$RELEASE" | run_python release.carry_out "${ENTRY_POINTS[@]}"
  else
    printf '%s\n' "$REQUEST" "$GIT" | run_python release_plan.plan "$APP" "$APP_NAMESPACE" "${ENTRY_POINTS[@]}"
  fi
}

main "$@" </dev/null
