#!/usr/bin/env bash
# needs: lib.sh preflight.sh kubectl.sh
#
# Purpose: report whether a service is installed on this host, running or not.
# Inputs: TRACES (each a port in use, a unit that is enabled, a path, or <namespace>/<kind>/<name> in Kubernetes)

has_trace() {
  case $1 in
    /*) [[ -e $1 ]] && ! compgen -G "$1/removed-[0-9]*T[0-9]*Z" >/dev/null ;;
    *.service) systemctl --quiet is-enabled "$1" 2>/dev/null ;;
    */*/*) [[ $DISTRIBUTION != none ]] && may_have "$1" ;;
    *) listens "$1" ;;
  esac
}

# may_have <namespace/kind/name, or * for any name>: also succeeds when Kubernetes doesn't answer, as its objects still exist then.
may_have() {
  local object=${1#*/} found
  if ! found=$(kube get -n "${1%%/*}" "${object%/\*}" --ignore-not-found -o name 2>/dev/null); then return 0; fi
  [[ -n $found ]]
}

main() {
  local trace installed=no
  for trace in "${TRACES[@]}"; do
    if has_trace "$trace"; then installed=yes; fi
  done
  fact installed "$installed"
}

main "$@" </dev/null
