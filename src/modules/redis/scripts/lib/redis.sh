# shellcheck shell=bash
# needs: python.sh resp.py primary.py
#
# Purpose: talk to Redis and Sentinel, and find the primary of the cluster.

REDIS_PORT=6379
SENTINEL_PORT=26379

# redis_ask <address> <port> <name of the password variable> <word>... [";" <word>...]: prints each element of each
# reply on its own line. Status 2: an error reply (printed, `-CODE ...`); 3: nothing listens there; 4: timeout; 5: the
# password was refused.
# The words go through stdin, as they may contain a secret.
redis_ask() { printf '%s\0' "${@:4}" | run_python resp.ask "${@:1:3}"; }

# ask_redis and ask_sentinel <address> <word>...
ask_redis() { redis_ask "$1" "$REDIS_PORT" REDIS_PASSWORD "${@:2}"; }
ask_sentinel() { redis_ask "$1" "$SENTINEL_PORT" SENTINEL_PASSWORD "${@:2}"; }

# has_password <address> <port>: it rejects a client that has none.
has_password() { [[ $(redis_ask "$1" "$2" NO_PASSWORD PING) == -NOAUTH* ]]; }

# find_master_name <member>...: sets MASTER_NAME to the master name, from the first Sentinel that has one; empty when none has.
# shellcheck disable=SC2034 # MASTER_NAME is used by other scripts
find_master_name() { MASTER_NAME=$(run_python primary.print_name "$@"); }

# info_field <text> <name>: sets FOUND to the value in the line `name:value` of INFO; empty without such a line.
# shellcheck disable=SC2034 # FOUND is used by other scripts
info_field() {
  FOUND=''
  if [[ $'\n'$1 =~ $'\n'"$2":([^$'\n']*) ]]; then FOUND=${BASH_REMATCH[1]}; fi
}

# survey <function of survey.py> <argument>...: fills the array STATE. The script needs survey.py.
declare -A STATE=()
# shellcheck disable=SC2034 # STATE is used by other scripts
survey() {
  local text name value
  text=$(run_python "survey.$1" "${@:2}") || fail "Could not ask Redis and Sentinel on this host." "See the log for the cause."
  STATE=()
  while IFS=' ' read -r name value; do STATE[$name]=$value; done <<<"$text"
}

# read_config <file>: prints it as the service that was found last sees it. The service chooses the path, and a container's link
# must not lead root to a file or device of the host, so a container reads it itself. Needs services.sh.
read_config() { [[ -n $CONTAINER || -f $1 ]] && service_run 5 head -c 1000000 -- "$1" </dev/null 2>/dev/null; }

# saved_primary <Redis' file>: prints the node that Redis would follow if it started with this file and those that it includes, or
# `none`. Fails when one can't be read.
saved_primary() {
  local text name value
  text=$(read_config "$1") || return 1
  text=$(while read -r name value _; do
    if [[ ${name,,} == include ]]; then read_config "${value//\"/}" || return 1; else printf '%s %s' "$name" "$value"; fi
    printf '\n'
  done < <(grep -iE '^\s*(include|replicaof|slaveof)\s' <<<"$text")) || return 1
  awk 'tolower($1) ~ /^(replicaof|slaveof)$/ { gsub(/"/, ""); primary = $2 }
    END { print primary == "" || tolower(primary) == "no" ? "none" : primary }' <<<"$text"
}

# find_primary <seed address> <master name> <member>...: sets PRIMARY to the address of the primary, and PRIMARY_FROM to
# sentinels, nodes or nobody. The majority of the Sentinels decides; without any Sentinel, the only node that reports the
# role master; the seed only when nobody in the cluster knows a primary. An unreachable node might know one, so then it
# refuses.
# shellcheck disable=SC2034 # both are used by other scripts
find_primary() {
  local reply
  reply=$(run_python primary.print_primary "$@") || refuse "${reply%%$'\n'*}" "${reply#*$'\n'}"
  read -r PRIMARY PRIMARY_FROM <<<"$reply"
}
