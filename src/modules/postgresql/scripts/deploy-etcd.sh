#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh postgresql.sh etcd.sh etcd_admin.py
#
# Purpose: make this host a node of the etcd cluster in which Patroni keeps its state, protected by passwords.
# Inputs: IS_MIGRATION, yes or no. Only a migration installs etcd for a cluster that uses RAFT.
# Secrets: ETCD_PASSWORD ETCD_ROOT_PASSWORD
# Changes: see the module's README.md. Starts what is stopped, never restarts what runs.

etcd_configuration() {
  local peers=("${SERVERS[@]/=/=http://}")
  cat <<END
# Written by keybuzz: the store of Patroni's cluster $CLUSTER.
ETCD_NAME=$HOST
ETCD_DATA_DIR=$ETCD_DATA
ETCD_LISTEN_CLIENT_URLS=http://$ADDRESS:$ETCD_PORT
ETCD_ADVERTISE_CLIENT_URLS=http://$ADDRESS:$ETCD_PORT
ETCD_LISTEN_PEER_URLS=http://$ADDRESS:$ETCD_PEER_PORT
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://$ADDRESS:$ETCD_PEER_PORT
ETCD_INITIAL_CLUSTER=$(printf '%s,' "${peers[@]/%/:$ETCD_PEER_PORT}" | sed 's/,$//')
ETCD_INITIAL_CLUSTER_TOKEN=$CLUSTER
ETCD_INITIAL_CLUSTER_STATE=new
ETCD_AUTO_COMPACTION_MODE=periodic
ETCD_AUTO_COMPACTION_RETENTION=1h
# The passwords are random, and Patroni may never recover from a login that times out.
ETCD_BCRYPT_COST=4
END
}

preflight() {
  require_host "$ADDRESS"
  require_plain ETCD_PASSWORD ETCD_ROOT_PASSWORD
  require_unit "$ETCD_UNIT"
  require_ports "$ETCD_UNIT" "$ETCD_PORT" "$ETCD_PEER_PORT"
  require_space "$ETCD_DATA" 1024
  require_mount "$ETCD_DATA"
  if [[ $(read_file_state "$ETCD_FILE" etcd-server) == foreign ]]; then
    refuse "$ETCD_FILE was not written by KeyBuzz." \
      "A host can't run another etcd beside Patroni's: move that one to another host."
  fi
  require_same_cluster "$ETCD_FILE" ETCD_INITIAL_CLUSTER_TOKEN=
  require_same_cluster "$PATRONI_FILE" 'scope: '
  if [[ -d $ETCD_DATA/member/wal ]]; then return 0; fi
  PEER=$(run_python etcd_admin.find_peer "$ETCD_PORT")
  if [[ -z $PEER ]]; then run_python etcd_admin.require_new_member "$ETCD_PORT"; fi
}

# rejoin: gives this node a new identity in the cluster, and lets its next start join with that.
rejoin() {
  change node etcd "joins the cluster as a new node"
  if ! applying; then return 0; fi
  systemctl stop "$ETCD_UNIT"
  # etcd rejects a change until its nodes have been connected for 5 s.
  if ! wait_for 30 run_python etcd_admin.replace_member "$PEER" "$ETCD_PORT" "http://$ADDRESS:$ETCD_PEER_PORT"; then
    fail "etcd did not accept $HOST as a new node." "See the log for the cause, then try again."
  fi
  set_cluster_state existing
}

set_cluster_state() { sed -i "s/^\(ETCD_INITIAL_CLUSTER_STATE=\).*/\1$1/" "$ETCD_FILE"; }

deploy_node() {
  ensure_package etcd-server "$ETCD_UNIT"
  ensure_dir "$ETCD_DATA" 0700 etcd:etcd
  # By default the unit only counts as started once there is a majority, which takes a second member.
  ensure_drop_in "$ETCD_UNIT" Type=exec Restart=on-failure
  ensure_mount_dependency "$ETCD_UNIT" "$ETCD_DATA"
  ensure_file "$ETCD_FILE" 0644 root:root etcd_configuration
  if [[ -n $PEER ]]; then rejoin; fi
  ensure_service "$ETCD_UNIT"
}

# create_users: the users, and the keys that Patroni's may access. Other members may do this at the same time; any order
# works.
create_users() {
  local prefix end
  prefix=$(printf '/service/%s/' "$CLUSTER" | base64 -w 0)
  end=$(printf '/service/%s0' "$CLUSTER" | base64 -w 0)
  {
    etcd_ask "$ADDRESS" /v3/auth/role/add <<<'{"name": "root"}'
    etcd_ask "$ADDRESS" /v3/auth/user/add <<<"{\"name\": \"root\", \"password\": \"$ETCD_ROOT_PASSWORD\"}"
    etcd_ask "$ADDRESS" /v3/auth/user/grant <<<'{"user": "root", "role": "root"}'
    etcd_ask "$ADDRESS" /v3/auth/role/add <<<"{\"name\": \"$ETCD_USER\"}"
    etcd_ask "$ADDRESS" /v3/auth/role/grant <<<"{\"name\": \"$ETCD_USER\", \"perm\": {\"permType\": \"READWRITE\", \"key\": \"$prefix\", \"range_end\": \"$end\"}}"
    etcd_ask "$ADDRESS" /v3/auth/user/add <<<"{\"name\": \"$ETCD_USER\", \"password\": \"$ETCD_PASSWORD\"}"
    etcd_ask "$ADDRESS" /v3/auth/user/grant <<<"{\"user\": \"$ETCD_USER\", \"role\": \"$ETCD_USER\"}"
    etcd_ask "$ADDRESS" /v3/auth/enable <<<'{}'
  } >/dev/null || true
}

# auth_is_off: etcd answers without a password.
auth_is_off() { etcd_ask "$ADDRESS" /v3/auth/role/list >/dev/null <<<'{}'; }

patroni_can_log_in() { password_works "$ADDRESS" "$ETCD_USER" ETCD_PASSWORD; }

ensure_users() {
  if patroni_can_log_in; then return 0; fi
  if ! applying || auth_is_off; then
    change access etcd "passwords for root and $ETCD_USER, no access without one"
    if ! applying; then return 0; fi
    create_users
  fi
  if ! wait_for 15 patroni_can_log_in; then
    fail "The etcd user $ETCD_USER can't log in with ETCD_PASSWORD." \
      "Check that it is the cluster's password, and see journalctl -u $ETCD_UNIT."
  fi
}

main() {
  if [[ $IS_MIGRATION == no && $(node_store) != etcd3 ]]; then return 0; fi
  PEER=''
  preflight
  deploy_node
  if applying && ! wait_for 90 etcd_healthy "$ADDRESS"; then
    fail "etcd has no quorum 90 s after its start on this host." \
      "Check that port $ETCD_PEER_PORT is open between the three hosts, and see journalctl -u $ETCD_UNIT on each."
  fi
  # With `new`, etcd refuses to start under this identity should its data be lost again.
  if applying && [[ -n $PEER ]]; then set_cluster_state new; fi
  ensure_users
}

main "$@" </dev/null
