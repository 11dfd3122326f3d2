#!/usr/bin/env bash
# needs: lib.sh preflight.sh kubectl.sh k3s/k3s.sh workloads.sh release.py
#
# Purpose: after a failed release, wait until the previous version runs again, and report the outcome.
# Inputs: ENTRY_POINTS and RELEASE (as for release-app.sh), IS_REVERTED (yes once Git names the previous version again).
# Changes: the app's image, if release-app.sh could not put it back.

main() {
  if applying; then printf '%s' "$RELEASE" | run_python release.recover "$IS_REVERTED" "${ENTRY_POINTS[@]}"; fi
}

main "$@" </dev/null
