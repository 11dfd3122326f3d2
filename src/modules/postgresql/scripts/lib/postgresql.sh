# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this one
# Purpose: talk to PostgreSQL and Patroni, and find the primary of the cluster.

POSTGRES_PORT=5432
REPLICA_PORT=5433
POOLER_PORT=6432
PATRONI_PORT=8008
RAFT_PORT=7000
POSTGRES_HOME=/opt/keybuzz/postgresql
POSTGRES_DATA=$POSTGRES_HOME/data
RAFT_DATA=$POSTGRES_HOME/raft
PATRONI_UNIT=patroni.service
PATRONI_FILE=/etc/patroni/config.yml
POOLER_UNIT=pgbouncer.service
FRAGMENT=30-postgresql.cfg
WRITE_BACKEND=be_postgresql_primary
SUPERUSER=postgres
REPLICATION_USER=replicator
PATRONI_USER=keybuzz
# The user and database for the endpoints. Only the credentials of an adopted cluster have these names.
CLIENT_USER=${APP_USER:-$DATABASE}
CLIENT_DATABASE=${APP_DATABASE:-$DATABASE}

# read_store: raft or etcd3, from this host's Patroni configuration; nothing when we didn't write it.
read_store() {
  if grep -qs '^# Written by keybuzz' "$PATRONI_FILE"; then sed -nE 's/^(raft|etcd3):$/\1/p' "$PATRONI_FILE"; fi
}

# require_same_cluster <file> <text before the name>: refuses when we wrote the file for a cluster of another name. Under a
# new name Patroni would find an empty store, and each node could become a primary.
require_same_cluster() {
  local present
  if ! grep -qs '^# Written by keybuzz' "$1"; then return 0; fi
  present=$(sed -n "s/^$2//p" "$1")
  if [[ -z $present || $present == "$CLUSTER" ]]; then return 0; fi
  refuse "This host belongs to the cluster $present, not $CLUSTER, and a cluster can't be renamed." \
    "Set postgresql.cluster to $present in platform.yaml."
}

# ask_patroni <address> <method> <path>: like http_ask, with the body on stdin; everything but GET is authenticated.
ask_patroni() {
  if [[ $2 == GET ]]; then
    http_ask "$1" "$PATRONI_PORT" "$2" "$3" </dev/null
  else
    http_ask "$1" "$PATRONI_PORT" "$2" "$3" "$PATRONI_USER" PATRONI_PASSWORD
  fi
}

# patroni_ok <address> <path>: Patroni there answers 200. For `/primary` that means: it runs as primary and holds
# Patroni's lock.
patroni_ok() { [[ $(http_code "$1" "$PATRONI_PORT" "$2") == 200 ]]; }

# find_primary: sets PRIMARY to the address of the node that is primary with the lock; empty when there is none.
find_primary() {
  local address
  PRIMARY=''
  for address in "${SERVER_ADDRESSES[@]}"; do
    if ! patroni_ok "$address" /primary; then continue; fi
    if [[ -n $PRIMARY ]]; then
      refuse "There are two primaries: $PRIMARY and $address." "Decide whose data to keep. See status postgresql."
    fi
    PRIMARY=$address
  done
}

has_primary() {
  find_primary
  [[ -n $PRIMARY ]]
}

# member_healthy: this host's node is the primary, or a replica that accepts reads.
member_healthy() { patroni_ok "$ADDRESS" /primary || patroni_ok "$ADDRESS" /replica; }

# log_in_as <user> <name of the password variable>: for ask_sql.
log_in_as() { SQL_USER=$1 SQL_PASSWORD=${!2}; }

# Not psql: adopted proxies have none, and it can't tell a wrong password from an outage except in its message.
# See postgresql.org/docs, Frontend/Backend Protocol. stdin: the password on a line of its own, then SQL.
SQL_CLIENT='
import hashlib, hmac, os, socket, struct, sys
from base64 import b64decode, b64encode
address, port, user, database = map(os.fsencode, sys.argv[1:])
password, _, sql = sys.stdin.buffer.read().partition(b"\n")
def send(kind, body):
    link.sendall(kind + struct.pack("!i", len(body) + 4) + body)
def receive():
    kind, size = struct.unpack("!ci", stream.read(5))
    body = stream.read(size - 4)
    if kind == b"E":
        state = next(field[1:] for field in body.split(b"\0") if field[:1] == b"C")
        sys.exit(4 if state == b"28P01" else 2 if state[:2] in (b"08", b"57") else 3)
    return kind, body
def scram():
    first = b"n=,r=" + b64encode(os.urandom(18))
    send(b"p", b"SCRAM-SHA-256\0" + struct.pack("!i", len(first) + 3) + b"n,," + first)
    challenge = receive()[1][4:]
    nonce, salt, rounds = (part[2:] for part in challenge.split(b","))
    key = hmac.digest(hashlib.pbkdf2_hmac("sha256", password, b64decode(salt), int(rounds)), b"Client Key", "sha256")
    final = b"c=biws,r=" + nonce
    signature = hmac.digest(hashlib.sha256(key).digest(), b",".join((first, challenge, final)), "sha256")
    send(b"p", final + b",p=" + b64encode(bytes(a ^ b for a, b in zip(key, signature))))
def authenticate(method, salt):
    md5 = lambda data: hashlib.md5(data).hexdigest().encode()
    if method == 10:
        scram()
    elif method == 5:
        send(b"p", b"md5" + md5(md5(password + user) + salt) + b"\0")
    elif method not in (0, 12):
        sys.exit(3)
def columns(row):
    while row:
        end = 4 + max(0, *struct.unpack_from("!i", row))
        yield row[4:end]
        row = row[end:]
def request(kind, body):
    send(kind, body + b"\0")
    while kind != b"Z":
        kind, body = receive()
        if kind == b"R":
            authenticate(body[3], body[4:])
        elif kind == b"D":
            sys.stdout.buffer.write(b"|".join(columns(body[2:])) + b"\n")
link = socket.create_connection((address, int(port)), 3)
send(b"", struct.pack("!hh", 1234, 5679))
if link.recv(1) == b"S":
    import ssl
    link = ssl._create_unverified_context().wrap_socket(link)
stream = link.makefile("rb")
request(b"", b"\0\3\0\0user\0%s\0database\0%s\0application_name\0keybuzz\0" % (user, database))
link.settimeout(None)
request(b"Q", sql)
send(b"X", b"")
'

# ask_sql <address> <port> [<database>]: runs the SQL on stdin as one transaction; prints one row per line, with columns
# separated by `|`. Status 1 or 2: no session; 3: refused, or an error in the SQL; 4: wrong password; 124: timeout.
ask_sql() {
  { printf '%s\n' "$SQL_PASSWORD" && cat; } | timeout 8 python3 -IS -c "$SQL_CLIENT" "$1" "$2" "$SQL_USER" "${3:-$CLIENT_DATABASE}" 2>/dev/null
}

# ask_own_sql <database>: on this host's PostgreSQL.
ask_own_sql() { ask_sql "$ADDRESS" "$POSTGRES_PORT" "$1"; }

# takes_writes <address> <port>
takes_writes() { [[ $(ask_sql "$1" "$2" <<<'select pg_is_in_recovery()') == f ]]; }

# ask_primary <statement>: on the first node that accepts writes.
ask_primary() {
  local address
  for address in "${SERVER_ADDRESSES[@]}"; do
    if takes_writes "$address" "$POSTGRES_PORT"; then
      ask_sql "$address" "$POSTGRES_PORT" <<<"$1"
      return
    fi
  done
  return 2
}

# sql_word <status of ask_sql>: the word for it in facts.
sql_word() {
  case $1 in
    0) printf answers ;;
    3) printf refuses ;;
    4) printf wrong-password ;;
    127) printf no-client ;;
    *) printf silent ;;
  esac
}

# json_object <key> <value>...: a node chooses its own name, so that is encoded.
json_object() { python3 -c 'import json, sys; print(json.dumps(dict(zip(sys.argv[1::2], sys.argv[2::2]))))' "$@"; }

# json_get <text> <key>...: the value at this path of a JSON text; nothing when it is missing.
json_get() {
  printf '%s' "$1" | python3 -c '
import json, sys
try:
    value = json.load(sys.stdin)
    for key in sys.argv[1:]:
        value = value[key]
    print(value if isinstance(value, str) else json.dumps(value))
except (ValueError, KeyError, TypeError):
    pass' "${@:2}"
}
