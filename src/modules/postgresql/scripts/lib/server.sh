# shellcheck shell=bash
# needs: pre_promote.py
#
# Purpose: the configuration of a cluster node, for either store.
# Changes: the packages of ensure_store_packages, and the files of ensure_patroni_config.

PRE_PROMOTE_FILE=/etc/patroni/pre_promote.py

# distribution_major: the PostgreSQL version with security support from the distribution.
distribution_major() {
  # shellcheck source=/dev/null # the host's own file
  case $(. /etc/os-release && printf '%s-%s' "$ID" "${VERSION_ID:-}") in
    debian-12) printf 15 ;;
    debian-13) printf 17 ;;
    ubuntu-22.04) printf 14 ;;
    ubuntu-24.04) printf 16 ;;
    *) ;;
  esac
}

# require_same_settings: sets MAJOR to the version of PostgreSQL. Refuses when the node has another one, or another cluster.
require_same_settings() {
  local present
  require_same_cluster "$PATRONI_FILE" 'scope: '
  MAJOR=$VERSION
  if [[ $VERSION == distribution ]]; then MAJOR=$(distribution_major); fi
  if [[ -z $MAJOR ]]; then
    refuse "KeyBuzz does not know which PostgreSQL version this distribution supports." \
      "Set postgresql.version in platform.yaml."
  fi
  if [[ ! -f $POSTGRES_DATA/PG_VERSION ]]; then return 0; fi
  present=$(cat -- "$POSTGRES_DATA/PG_VERSION")
  if [[ $present != "$MAJOR" ]]; then
    refuse "$POSTGRES_DATA has data of PostgreSQL $present, and KeyBuzz can't upgrade it to $MAJOR." \
      "Set postgresql.version to $present in platform.yaml, or upgrade by hand."
  fi
}

# ensure_store_packages <store>: the Python client of the store.
ensure_store_packages() {
  if [[ $1 == etcd3 ]]; then
    ensure_package python3-etcd
  else
    ensure_package python3-pysyncobj
    # Encrypts RAFT connections.
    ensure_package python3-cryptography
  fi
}

# yaml_items <text>...: as the items of a YAML list.
yaml_items() { printf '"%s", ' "$@" | sed 's/, $//'; }

# store_section <store>
store_section() {
  local partners=() address
  if [[ $1 == etcd3 ]]; then
    printf 'etcd3:\n  hosts: [%s]\n' "$(yaml_items "${SERVER_ADDRESSES[@]/%/:$ETCD_PORT}")"
    printf '  username: %s\n  password: "%s"\n' "$ETCD_USER" "$ETCD_PASSWORD"
    return 0
  fi
  for address in "${SERVER_ADDRESSES[@]}"; do
    if [[ $address != "$ADDRESS" ]]; then partners+=("$address:$RAFT_PORT"); fi
  done
  printf 'raft:\n  data_dir: %s\n  self_addr: %s\n' "$RAFT_DATA" "$ADDRESS:$RAFT_PORT"
  printf '  partner_addrs: [%s]\n  password: "%s"\n' "$(yaml_items "${partners[@]}")" "$RAFT_PASSWORD"
}

# patroni_config <store>: only the seed gets `bootstrap`, without which Patroni never creates a new cluster.
patroni_config() {
  cat <<END
# Written by keybuzz. Settings that all nodes share: patronictl -c $PATRONI_FILE show-config
scope: $CLUSTER
name: $HOST
restapi:
  listen: $ADDRESS:$PATRONI_PORT
  connect_address: $ADDRESS:$PATRONI_PORT
  authentication:
    username: $PATRONI_USER
    password: "$PATRONI_PASSWORD"
$(store_section "$1")
postgresql:
  listen: $ADDRESS,127.0.0.1:$POSTGRES_PORT
  connect_address: $ADDRESS:$POSTGRES_PORT
  data_dir: $POSTGRES_DATA
  bin_dir: /usr/lib/postgresql/$MAJOR/bin
  use_unix_socket: true
  pre_promote: /usr/bin/python3 -I -u $PRE_PROMOTE_FILE $PATRONI_FILE
  # A copy for a new replica begins with a checkpoint, which takes minutes when PostgreSQL spreads it over time.
  basebackup:
    checkpoint: fast
  authentication:
    superuser:
      username: $SUPERUSER
      password: "$POSTGRES_PASSWORD"
    replication:
      username: $REPLICATION_USER
      password: "$REPLICATION_PASSWORD"
  parameters:
    unix_socket_directories: /var/run/postgresql
END
  if [[ $HOST == "$SEED" ]]; then
    printf 'bootstrap:\n  dcs: %s\n' "$(cluster_settings)"
    printf '  initdb: [encoding: UTF8, locale: C.UTF-8, data-checksums]\n'
  fi
}

# ensure_patroni_config <store>: writes the hook first, because Patroni promotes no node whose hook is missing.
ensure_patroni_config() {
  ensure_file "$PRE_PROMOTE_FILE" 0644 root:root printf %s "${PYTHON_FILES['pre_promote.py']}"
  ensure_file "$PATRONI_FILE" 0640 root:postgres patroni_config "$1"
}
