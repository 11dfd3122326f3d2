#!/usr/bin/env bash
# needs: lib.sh
#
# Purpose: delete the journal files that are older than a week.
# Changes: /var/log/journal

main() {
  change journal /var/log/journal vacuum
  if ! applying; then return 0; fi
  journalctl --vacuum-time=7d || fail "Can't vacuum the journal." "Read the output of journalctl in the run's log."
}

main "$@" </dev/null
