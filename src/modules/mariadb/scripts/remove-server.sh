#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh mariadb.sh server.sh
#
# Purpose: uninstall MariaDB from this host; its data is renamed, not deleted.
# Changes: MariaDB stopped and disabled, our configuration removed, the data directory renamed. Packages stay.
# Exit codes: 0 done, or nothing to remove; 64 usage error, 69 refused: not installed by KeyBuzz; 1 failed.
# Safe to repeat: yes.

main() {
  if ! is_our_mariadb; then
    if listens "$MARIADB_PORT"; then
      refuse "MariaDB on this host was not installed by KeyBuzz." "Uninstall it by hand."
    fi
    return 0
  fi
  stop_for_good "$MARIADB_UNIT"
  move_aside "$MARIADB_DATA"
  remove_file "$MARIADB_FILE"
  remove_drop_ins "$MARIADB_UNIT"
  if applying; then systemctl daemon-reload; fi
}

main "$@" </dev/null
