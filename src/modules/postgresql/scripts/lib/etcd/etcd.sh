# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this one
# Purpose: talk to Patroni's etcd over its JSON gateway.

ETCD_PORT=2379
ETCD_PEER_PORT=2380
ETCD_UNIT=etcd.service
ETCD_FILE=/etc/default/etcd
ETCD_DATA=$POSTGRES_HOME/etcd
# Patroni's user in etcd.
ETCD_USER=keybuzz

# etcd_ask <address> <path>: JSON request on stdin; like http_ask, but fails unless etcd answers 200.
etcd_ask() {
  local reply
  reply=$(http_ask "$1" "$ETCD_PORT" POST "$2") || return 1
  printf '%s\n' "$reply"
  [[ ${reply%%$'\n'*} == 200 ]]
}

# password_works <address> <user> <name of the password variable>: authentication is on, and the password is right.
password_works() {
  etcd_ask "$1" /v3/auth/authenticate >/dev/null <<<"{\"name\": \"$2\", \"password\": \"${!3}\"}"
}

# etcd_healthy <address>: etcd answers and has a majority.
etcd_healthy() { [[ $(http_code "$1" "$ETCD_PORT" /health) == 200 ]]; }
