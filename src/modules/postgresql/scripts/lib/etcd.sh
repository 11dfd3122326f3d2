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

# etcd_facts <answer of maintenance/status> <answer of cluster/member/list>: prints facts; fails when the answers are
# invalid.
etcd_facts() {
  printf '%s\n%s\n' "$1" "$2" | python3 -c '
import json, sys
from urllib.parse import urlsplit
try:
    status, listed = (json.loads(line) for line in sys.stdin.read().splitlines())
    names = {member["ID"]: member.get("name") or member["ID"] for member in listed["members"]}
    nodes = ["name=%s,address=%s,voter=%s" % (names[member["ID"]], urlsplit(member["peerURLs"][0]).hostname,
             "no" if member.get("isLearner") else "yes") for member in listed["members"]]
except (ValueError, LookupError, TypeError):
    sys.exit(1)
for key, value in ("members", " ".join(nodes)), ("leader", names.get(status.get("leader"), "none")):
    print(f"::fact etcd.{key} {value}".replace("\n", " "))'
}
