#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh mariadb/mariadb.sh proxysql.sh
#
# Purpose: uninstall ProxySQL from this host.
# Changes: ProxySQL stopped and disabled, its configuration file and database removed (both contain passwords). Packages stay.
# Exit codes: 0 done, or nothing to remove; 64 usage error, 69 refused: not installed by KeyBuzz; 1 failed.
# Safe to repeat: yes.

main() {
  local file
  if [[ $(state_of "$PROXYSQL_FILE" proxysql '^# Written by keybuzz') != ours ]]; then
    if listens "$MARIADB_PORT"; then
      refuse "ProxySQL on this host was not installed by KeyBuzz." "Uninstall it by hand."
    fi
    return 0
  fi
  stop_for_good "$PROXYSQL_UNIT"
  for file in "$PROXYSQL_DATA"/proxysql*.db* "$PROXYSQL_FILE"; do remove_file "$file"; done
  remove_drop_ins "$PROXYSQL_UNIT"
  if applying; then systemctl daemon-reload; fi
}

main "$@" </dev/null
