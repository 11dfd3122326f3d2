#!/usr/bin/env bash
# needs: lib.sh
#
# Purpose: report the version of the running kernel.

main() {
  fact version "$(uname -r)"
}

main "$@" </dev/null
