#!/usr/bin/env bash
# needs: lib.sh postgresql.sh
#
# Purpose: wait until Patroni has copied the primary's data to this host.
# Changes: none of its own.

# Less than the timeout of the step.
COPY_SECONDS=3300

is_copying() { [[ $(patroni_field "$ADDRESS" /patroni state) == @(creating replica|starting) ]]; }

main() {
  change replica postgresql "copied from the primary"
  if ! applying; then return 0; fi
  until wait_for 120 node_healthy; do
    if ! is_copying && ! node_healthy; then
      fail "Patroni is not copying the primary's data." "Type services $HOST for its log, then resume the run."
    fi
    if ((SECONDS > COPY_SECONDS)); then fail "The copy is not finished yet." "Resume the run to keep waiting."; fi
  done
}

main "$@" </dev/null
