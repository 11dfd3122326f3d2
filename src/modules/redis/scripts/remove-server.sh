#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh perl.sh redis.sh data.sh
#
# Purpose: uninstall Redis and Sentinel from this host; the data is kept under another name.
# Changes: both services are stopped and disabled, our configuration is removed, the data directory is moved aside.
#          Packages and sysctl stay.
# Exit codes: 0 done, also when nothing was there; 64 usage error, 69 not ours: nothing was changed; 1 failed.
# Safe to repeat: yes.

UNITS=(redis-sentinel.service redis-server.service)
FILES=(/etc/redis/keybuzz.conf /etc/redis/redis.conf /etc/redis/sentinel.conf)

refuse_foreign() {
  local state
  state=$(state_of /etc/redis/redis.conf redis-server '^include /etc/redis/keybuzz.conf$')
  if [[ $state == foreign || ($state != ours && -n $(listener_of "$REDIS_PORT")) ]]; then
    refuse "KeyBuzz did not deploy Redis on this host." "Uninstall it by hand, or deploy redis first to take it over."
  fi
}

main() {
  local unit file
  refuse_foreign
  for unit in "${UNITS[@]}"; do stop_for_good "$unit"; done
  move_aside "$DATA"
  for file in "${FILES[@]}"; do
    if [[ $file == /etc/redis/keybuzz.conf ]] || is_ours "$file"; then remove_file "$file"; fi
  done
  for unit in "${UNITS[@]}"; do remove_drop_ins "$unit"; done
  if applying; then systemctl daemon-reload; fi
}

# is_ours <path>: we wrote it; the package's own default file stays.
is_ours() {
  if [[ $1 == */sentinel.conf ]]; then
    [[ $(state_of "$1" redis-sentinel "^sentinel monitor \"?$CLUSTER\"? ") == ours ]]
  else
    [[ $(state_of "$1" redis-server '^include /etc/redis/keybuzz.conf$') == ours ]]
  fi
}

main "$@" </dev/null
