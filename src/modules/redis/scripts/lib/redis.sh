# shellcheck shell=bash
# shellcheck disable=SC2034 # the variables are for the scripts that need this file
# needs: python.sh resp.py
#
# Purpose: talk to Redis and Sentinel from shell.

REDIS_PORT=6379
SENTINEL_PORT=26379
DATA=/opt/keybuzz/redis/data
# The files `<this path>.redis` and `<this path>.sentinel` exist while a restore keeps that program stopped.
HOLD_FILE=/var/lib/keybuzz/redis.hold
# See start_guard.py.
START_PERMIT=/run/keybuzz-redis-may-start-empty

PYTHON_INPUTS=(host "${HOST:-}")

# permit_start: lets a deployed Redis start once, and only while this script runs, whatever its start guard would say.
permit_start() {
  SCRATCH+=("$START_PERMIT")
  : >"$START_PERMIT"
}

# redis_ask <address> <port> <name of the password variable> <word>... [";" <word>...]: prints each element of each
# reply on its own line. Status 2: an error reply (printed, `-CODE ...`); 3: nothing listens there; 4: timeout; 5: the
# password was refused.
# The words go through stdin, as they may contain a secret.
redis_ask() { printf '%s\0' "${@:4}" | run_python resp.ask "${@:1:3}"; }

# ask_redis and ask_sentinel <address> <word>...
ask_redis() { redis_ask "$1" "$REDIS_PORT" REDIS_PASSWORD "${@:2}"; }
ask_sentinel() { redis_ask "$1" "$SENTINEL_PORT" SENTINEL_PASSWORD "${@:2}"; }

# info_field <text> <name>: sets FOUND to the value in the line `name:value` of INFO; empty without such a line.
info_field() {
  FOUND=''
  if [[ $'\n'$1 =~ $'\n'"$2":([^$'\n']*) ]]; then FOUND=${BASH_REMATCH[1]}; fi
}
