# shellcheck shell=bash
# needs: python.sh json_values.py scram.py
#
# Purpose: what all nodes of the PostgreSQL cluster share: Patroni's dynamic settings and password verifiers.

# backup_rules: prints the first lines of pg_hba.conf; none on a platform without a backup host.
backup_rules() {
  if [[ -z ${BACKUP_ADDRESS:-} ]]; then return 0; fi
  printf 'host all,replication %s %s\n' "$BACKUP_USER" "$BACKUP_ADDRESS/32 scram-sha-256" "$BACKUP_USER" 'all reject'
}

# cluster_settings: prints them as JSON, which is also YAML. Patroni requires loop_wait + 2 * retry_timeout <= ttl. The
# superuser may connect from nodes only, applications from the private network.
cluster_settings() {
  local address rules
  mapfile -t rules < <(backup_rules)
  rules+=('local all postgres peer' 'local all all scram-sha-256')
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
settings_that_differ() { run_python json_values.print_differences "$1" <<<"$2"; }

# scram_verifier <stored verifier, or nothing> <name of the secret>: prints nothing when they match, else a
# new verifier. SQL then contains the verifier and never the password, which logs and pg_stat_activity could show.
scram_verifier() { run_python scram.renew_verifier "$2" <<<"$1"; }
