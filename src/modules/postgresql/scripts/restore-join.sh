#!/usr/bin/env bash
# needs: lib.sh source.sh
#
# Purpose: let Patroni copy the restored data from the primary to this host.
# Changes: empties the data directory, which has only our placeholder and the settings that Patroni has written since.

main() {
  if ! applying; then return 0; fi
  recall_layout
  # Without one, an empty node may create a new cluster.
  if ! wait_for 120 has_primary; then fail "The restored primary is not running." "Start $SEED, then resume the run."; fi
  if [[ -e $DATA/$PLACEHOLDER ]]; then find "$DATA" -maxdepth 1 -type f -delete; fi
  rm -f -- "$RESTORE_FILE"
  start_patroni
}

main "$@" </dev/null
