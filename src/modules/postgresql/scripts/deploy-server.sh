#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh postgresql.sh etcd.sh cluster.sh server.sh
#
# Purpose: make this host a node of the PostgreSQL cluster, run by Patroni with RAFT or etcd as its store. SEED
#          bootstraps the cluster if there has never been one.
# Secrets: POSTGRES_PASSWORD REPLICATION_PASSWORD PATRONI_PASSWORD RAFT_PASSWORD ETCD_PASSWORD
# Changes: see the module's README.md. Starts what is stopped, never restarts what runs.

NO_CLUSTER=/etc/postgresql-common/createcluster.d/keybuzz.conf
# Enough for the first copy of a large database, and less than the timeout of the step.
COPY_SECONDS=1500

# Keeps Debian from creating a cluster when PostgreSQL is installed: Patroni does that.
no_cluster() { printf '# Written by keybuzz: clusters are made by Patroni.\ncreate_main_cluster = false\n'; }

preflight_data() {
  if [[ -e $RESTORE_FILE ]]; then refuse "A restore is unfinished on $HOST." "See status postgresql."; fi
  PATRONI_STATE=$(read_file_state "$PATRONI_FILE" patroni)
  if [[ $PATRONI_STATE == foreign ]]; then
    refuse_run "$PATRONI_FILE was not written by KeyBuzz." \
      "status, validate, failover and drill work with it as it is. To deploy it with KeyBuzz, move the file away."
  fi
  require_same_settings
  if [[ ! -f $POSTGRES_DATA/PG_VERSION ]]; then return 0; fi
  if [[ $PATRONI_STATE != ours && $HOST != "$SEED" ]]; then
    refuse "$POSTGRES_DATA already has data, but $HOST is new to the cluster. Only $SEED can start with existing data." \
      "Move the directory away: a new replica copies the primary's data."
  fi
}

preflight() {
  local ports=("$POSTGRES_PORT" "$PATRONI_PORT")
  require_host "$ADDRESS"
  require_plain POSTGRES_PASSWORD REPLICATION_PASSWORD PATRONI_PASSWORD RAFT_PASSWORD ETCD_PASSWORD
  require_unit "$PATRONI_UNIT"
  if [[ $USED_STORE == raft ]]; then ports+=("$RAFT_PORT"); fi
  require_ports "$PATRONI_UNIT" "${ports[@]}"
  require_space "$POSTGRES_DATA" 1024
  require_mount "$POSTGRES_DATA"
  require_mount "$RAFT_DATA"
  preflight_data
}

deploy_packages() {
  ensure_dir "${NO_CLUSTER%/*}" 0755 root:root
  ensure_file "$NO_CLUSTER" 0644 root:root no_cluster
  ensure_package "postgresql-$MAJOR"
  ensure_package "postgresql-$MAJOR-pgvector"
  ensure_store_packages "$USED_STORE"
  ensure_package patroni "$PATRONI_UNIT"
}

deploy_patroni() {
  ensure_dir "$POSTGRES_HOME" 0755 postgres:postgres
  ensure_dir "$POSTGRES_DATA" 0700 postgres:postgres
  if [[ $USED_STORE == raft ]]; then ensure_dir "$RAFT_DATA" 0700 postgres:postgres; fi
  # Killed while it stops, Patroni would leave PostgreSQL running unsupervised.
  ensure_drop_in "$PATRONI_UNIT" TimeoutStopSec=300
  ensure_mount_dependency "$PATRONI_UNIT" "$POSTGRES_DATA" "$RAFT_DATA"
  ensure_dir "${PATRONI_FILE%/*}" 0755 root:root
  with_reload "$PATRONI_UNIT" ensure_patroni_config "$USED_STORE"
  ensure_service "$PATRONI_UNIT"
}

# Without a majority there is no primary to follow yet. The next node's deploy waits for one, and the final checks
# verify it.
await_role() {
  if ! wait_for 60 patroni_responds "$ADDRESS"; then
    fail "Patroni is not responding 60 s after its start." "See journalctl -u $PATRONI_UNIT on the host."
  fi
  if ! run_python rest_api.has_majority; then
    fact waits-for "a majority of the nodes"
    return 0
  fi
  if ! wait_for "$COPY_SECONDS" node_healthy; then
    fail "PostgreSQL on this host is neither primary nor replica after $COPY_SECONDS s." \
      "See journalctl -u $PATRONI_UNIT on the host."
  fi
}

main() {
  require_store
  USED_STORE=$(node_store)
  preflight
  progress 1/3 "installing PostgreSQL"
  deploy_packages
  progress 2/3 "starting Patroni"
  deploy_patroni
  if applying; then await_role; fi
  progress 3/3 "done"
}

main "$@" </dev/null
