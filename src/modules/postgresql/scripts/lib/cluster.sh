# shellcheck shell=bash
# Purpose: what all nodes of the PostgreSQL cluster share: Patroni's dynamic settings and password verifiers.

# cluster_settings: prints them as JSON, which is also YAML. Patroni requires loop_wait + 2 * retry_timeout <= ttl. The
# superuser may connect from members only, applications from the private network.
cluster_settings() {
  local address rules=('local all postgres peer' 'local all all scram-sha-256')
  # Patroni reads its own PostgreSQL's position over this connection, to detect when a rewind is needed.
  rules+=("host replication $REPLICATION_USER 127.0.0.1/32 scram-sha-256")
  for address in "${SERVER_ADDRESSES[@]}"; do
    rules+=("host replication $REPLICATION_USER $address/32 scram-sha-256" "host all $SUPERUSER $address/32 scram-sha-256")
  done
  rules+=("host all $SUPERUSER,$REPLICATION_USER all reject" "host all all $NETWORK scram-sha-256")
  rules+=('host all all 127.0.0.1/32 scram-sha-256')
  printf '{"ttl": 20, "loop_wait": 10, "retry_timeout": 5, "maximum_lag_on_failover": 1048576, "synchronous_mode": %s,' "$SYNCHRONOUS"
  printf ' "postgresql": {"use_pg_rewind": true, "use_slots": true, "parameters": {"max_connections": 200}, "pg_hba": ['
  printf '"%s", ' "${rules[@]}" | sed 's/, $//'
  printf ']}}\n'
}

# settings_that_differ <wanted> <present>: both JSON; prints `name value` for each wanted setting that differs, one per
# line. Extra settings in <present> are ignored.
settings_that_differ() {
  python3 -c '
import json, sys
def differ(name, wanted, present):
    if not isinstance(wanted, dict):
        if wanted != present:
            print(name, json.dumps(wanted))
        return
    for key, value in wanted.items():
        differ(f"{name}.{key}" if name else key, value, present.get(key) if isinstance(present, dict) else None)
differ("", json.loads(sys.argv[1]), json.loads(sys.argv[2]))' "$1" "$2"
}

# Reads the stored verifier and the password from stdin, one per line.
# shellcheck disable=SC2016 # python's own braces
SCRAM_VERIFIER='
import base64, hashlib, hmac, os, sys
stored, password = sys.stdin.readline().strip(), sys.stdin.readline().rstrip("\n")
def encode(value):
    return base64.b64encode(value).decode()
def verifier(salt, rounds):
    salted = hashlib.pbkdf2_hmac("sha256", password.encode(), salt, rounds)
    client = hashlib.sha256(hmac.digest(salted, b"Client Key", "sha256")).digest()
    server = hmac.digest(salted, b"Server Key", "sha256")
    return f"SCRAM-SHA-256${rounds}:{encode(salt)}${encode(client)}:{encode(server)}"
parts = stored.split("$")
if len(parts) == 3 and parts[0] == "SCRAM-SHA-256":
    rounds, salt = parts[1].split(":")
    if verifier(base64.b64decode(salt), int(rounds)) == stored:
        sys.exit(0)
print(verifier(os.urandom(16), 4096))
'

# scram_verifier <stored verifier, or nothing> <name of the password variable>: prints nothing when they match, else a
# new verifier. SQL then contains the verifier and never the password, which logs and pg_stat_activity could show.
scram_verifier() { printf '%s\n%s\n' "$1" "${!2}" | python3 -c "$SCRAM_VERIFIER"; }
