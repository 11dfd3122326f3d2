#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh perl.sh http.sh postgresql.sh haproxy.sh
#
# Purpose: stop routing to PostgreSQL: removes this module's part of HAProxy, and PgBouncer.
# Changes: PgBouncer is stopped and disabled, its configuration and drop-in are removed; the fragment 30-postgresql.cfg
#          is removed and HAProxy reloaded. Packages stay.
# Exit codes: 0 done, also when nothing was there; 64 usage error, 69 refused before any change, 1 failed.
# Safe to repeat: yes.

FILES=(/etc/pgbouncer/pgbouncer.ini /etc/pgbouncer/userlist.txt "/etc/systemd/system/$POOLER_UNIT.d/keybuzz.conf")

main() {
  local file
  if [[ -e $HAPROXY_FRAGMENTS/$FRAGMENT ]]; then haproxy_without "$FRAGMENT"; fi
  if [[ $(state_of "${FILES[0]}" pgbouncer '^; Written by keybuzz') == ours ]]; then
    stop_for_good "$POOLER_UNIT"
    for file in "${FILES[@]}"; do remove_file "$file"; done
    if applying; then systemctl daemon-reload; fi
  fi
  haproxy_remove "$FRAGMENT"
}

main "$@" </dev/null
