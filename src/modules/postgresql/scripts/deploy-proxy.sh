#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh postgresql.sh haproxy.sh
#
# Purpose: on this proxy, route 5432 to PostgreSQL's primary, 5433 to its replicas, and PgBouncer's 6432 to 5432.
# Secrets: APP_PASSWORD
# Changes: those of haproxy.sh, the fragment 30-postgresql.cfg, packages pgbouncer and postgresql-client, PgBouncer's
#          configuration, user list and unit drop-in.

POOLER_FILE=/etc/pgbouncer/pgbouncer.ini
POOLER_USERS=/etc/pgbouncer/userlist.txt

# HAProxy considers a server up until its first check, so it rejects writers while more than one is up. A server that
# stops being the primary loses its sessions at once, so no client hangs on it. Without a filter, HAProxy 3.0 leaves
# out those that are still connecting (decision 0062). The lag is less than the 128 MB of WAL that Patroni keeps, so a
# replica that can't catch up gets no reads.
postgresql_fragment() {
  local backend
  cat <<END
# Written by keybuzz.
frontend fe_postgresql_primary from keybuzz-tcp
    bind $ADDRESS:$POSTGRES_PORT
    bind 127.0.0.1:$POSTGRES_PORT
    tcp-request connection reject if { nbsrv($WRITE_BACKEND) gt 1 }
    default_backend $WRITE_BACKEND

frontend fe_postgresql_replicas from keybuzz-tcp
    bind $ADDRESS:$REPLICA_PORT
    bind 127.0.0.1:$REPLICA_PORT
    default_backend be_postgresql_replicas

END
  # With GET, HAProxy hangs up before the body, and Patroni fills its log with tracebacks.
  for backend in "$WRITE_BACKEND /primary" 'be_postgresql_replicas /replica?lag=100MB'; do
    printf 'backend %s from keybuzz-tcp\n    option httpchk OPTIONS %s\n' "${backend% *}" "${backend#* }"
    cat <<END
    http-check expect status 200
    retries 0
    filter trace quiet
    default-server check port $PATRONI_PORT inter 1s fastinter 250ms fall 2 rise 1 on-marked-down shutdown-sessions
END
    printf "    server %s:$POSTGRES_PORT\n" "${SERVERS[@]/=/ }"
    printf '\n'
  done
}

# PgBouncer's default delays between attempts (15 s each) would prolong the outage of a switchover.
pooler_configuration() {
  cat <<END
; Written by keybuzz.
[databases]
$DATABASE = host=127.0.0.1 port=$POSTGRES_PORT dbname=$DATABASE

[pgbouncer]
listen_addr = $ADDRESS,127.0.0.1
listen_port = $POOLER_PORT
unix_socket_dir = /var/run/postgresql
auth_type = scram-sha-256
auth_file = $POOLER_USERS
pool_mode = transaction
max_client_conn = 1000
default_pool_size = 20
server_connect_timeout = 2
server_login_retry = 1
ignore_startup_parameters = extra_float_digits
logfile = /var/log/postgresql/pgbouncer.log
pidfile = /var/run/postgresql/pgbouncer.pid
END
}

pooler_users() { printf '"%s" "%s"\n' "$DATABASE" "$APP_PASSWORD"; }

# PgBouncer's file has the name of the database that applications use, also while PostgreSQL is stopped.
preflight_database() {
  local present
  if [[ ! -f $POOLER_FILE ]]; then return 0; fi
  present=$(sed -nE '/^\[databases\]$/{n; s/^([a-z0-9_]+) = host=.*/\1/p}' "$POOLER_FILE")
  if [[ -z $present || $present == "$DATABASE" ]]; then return 0; fi
  refuse "Applications use the database $present, not $DATABASE, and their data would stay behind in it." \
    "Set postgresql.database to $present in platform.yaml."
}

preflight_pooler() {
  require_unit "$POOLER_UNIT"
  require_ports "$POOLER_UNIT" "$POOLER_PORT"
  if [[ $(read_file_state "$POOLER_FILE" pgbouncer) == foreign ]]; then
    refuse "$POOLER_FILE was not written by KeyBuzz." "Move the file away, then try again."
  fi
  preflight_database
}

deploy_pooler() {
  ensure_package pgbouncer "$POOLER_UNIT"
  ensure_drop_in "$POOLER_UNIT" LimitNOFILE=65536
  with_reload "$POOLER_UNIT" ensure_file "$POOLER_USERS" 0640 postgres:postgres pooler_users
  with_reload "$POOLER_UNIT" ensure_file "$POOLER_FILE" 0640 postgres:postgres pooler_configuration
  ensure_service "$POOLER_UNIT"
}

main() {
  require_plain APP_PASSWORD
  haproxy_preflight "$ADDRESS" "$FRAGMENT" "$POSTGRES_PORT" "$REPLICA_PORT"
  preflight_pooler
  progress 1/2 "setting up HAProxy"
  haproxy_deploy "$ADDRESS" "$FRAGMENT" postgresql_fragment
  if applying && ! wait_for 20 haproxy_settled "$WRITE_BACKEND" "${#SERVERS[@]}"; then
    fail "HAProxy has not settled on one primary 20 s after its reload." "See journalctl -u haproxy on the host."
  fi
  progress 2/2 "setting up PgBouncer"
  ensure_package postgresql-client
  deploy_pooler
}

main "$@" </dev/null
