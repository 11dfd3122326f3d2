# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this file
# needs: system.sh preflight.sh services.sh mariadb.sh deploy.py
#
# Purpose: a deployed node's packages, configuration and data directory.
# Changes: see each function.

MARIADB_HOME=/opt/keybuzz/mariadb
MARIADB_DATA=$MARIADB_HOME/data
# MariaDB reads this file after the package's own files, so our settings override theirs.
MARIADB_FILE=/etc/mysql/mariadb.conf.d/90-keybuzz.cnf
# Galera uses these ports for replication, for incremental copies (IST) and for full copies (SST).
GALERA_PORTS=(4567 4568 4444)
# A running node accepts these timeouts without a restart. They are written as Galera prints them. README.md has the reasons.
GALERA_TIMEOUTS=(evs.keepalive_period=PT0.5S evs.join_retrans_period=PT0.1S evs.suspect_timeout=PT2S)

mariadb_config() {
  cat <<END
# Written by keybuzz.
[mysqld]
bind_address = $ADDRESS,127.0.0.1
port = $MARIADB_PORT
datadir = $MARIADB_DATA
character_set_server = utf8mb4
collation_server = utf8mb4_unicode_ci
max_connections = 500
max_allowed_packet = 64M
skip_name_resolve = ON
binlog_format = ROW
log_bin = binlog
log_slave_updates = ON
log_bin_trust_function_creators = ON
sync_binlog = 1
max_binlog_size = 100M
binlog_expire_logs_seconds = 21600
loose_slave_connections_needed_for_purge = 0
default_storage_engine = InnoDB
innodb_autoinc_lock_mode = 2
innodb_flush_log_at_trx_commit = 1
wsrep_on = ON
wsrep_provider = /usr/lib/galera/libgalera_smm.so
wsrep_cluster_name = $CLUSTER
wsrep_cluster_address = gcomm://$(IFS=, && printf '%s' "${SERVER_ADDRESSES[*]}")
wsrep_allowlist = $(IFS=, && printf '%s' "${ALLOWLIST[*]}")
wsrep_node_name = $HOST
wsrep_node_address = $ADDRESS
wsrep_sst_method = mariabackup
wsrep_sst_auth = mysql:
wsrep_provider_options = "gcache.size=$GCACHE;gcache.recover=yes$(printf ';%s' "${GALERA_TIMEOUTS[@]}")"
END
}

# keep_restart_settings: removes from a configuration what needs no restart. A running node accepts GALERA_TIMEOUTS, and it
# only uses the two lists of addresses while it starts.
keep_restart_settings() {
  local IFS='|'
  sed -E "/^wsrep_(allowlist|cluster_address) = /d; s/;(${GALERA_TIMEOUTS[*]%%=*})=[^;\"]*//g"
}

# config_needs_restart: MariaDB runs, and its configuration differs in a setting that needs a restart.
config_needs_restart() {
  unit_is "$MARIADB_UNIT" active && [[ $(mariadb_config | keep_restart_settings) != "$(keep_restart_settings <"$MARIADB_FILE")" ]]
}

is_our_mariadb() { is_ours "$MARIADB_FILE"; }

has_mariadb_data() { [[ -n $(ls -A "$MARIADB_DATA" 2>/dev/null) ]]; }

# require_same_cluster: Galera rejects a node with another name, so the first one to restart could not rejoin.
require_same_cluster() {
  local name
  name=$(sed -n 's/^wsrep_cluster_name = //p' "$MARIADB_FILE" | tail -n 1)
  if [[ -z $name || $name == "$CLUSTER" ]] || ! has_mariadb_data; then return 0; fi
  refuse "This node belongs to the cluster $name, not to $CLUSTER, and a cluster can't be renamed." \
    "Correct mariadb.cluster in platform.yaml."
}

# require_allowlist_support: refuses a MariaDB that would not start with the setting wsrep_allowlist. Without package lists, apt
# doesn't know which version it will install. The next step then checks the installed version before it writes the setting.
require_allowlist_support() {
  local version
  version=$(package_version mariadb-server)
  if [[ -z $version ]]; then
    version=$(apt-cache show --no-all-versions mariadb-server 2>/dev/null | sed -n 's/^Version: //p') || true
  fi
  version=${version#*:}
  if [[ -z $version ]] || dpkg --compare-versions "$version" ge 10.10; then return 0; fi
  refuse "KeyBuzz needs MariaDB 10.10 or later for Galera's allowlist, but this host's package is version ${version%%[-+]*}." \
    "Upgrade the host and its MariaDB to Debian 12, Ubuntu 24.04 or later, then try again."
}

# server_preflight: refuses what would make a deploy fail, and names it.
server_preflight() {
  require_host "$ADDRESS"
  require_allowlist_support
  require_unit "$MARIADB_UNIT"
  require_ports "$MARIADB_UNIT" "$MARIADB_PORT" "${GALERA_PORTS[@]}"
  require_space "$MARIADB_DATA" 2048
  require_mount "$MARIADB_DATA"
  run_python deploy.require_own_data
  if is_our_mariadb; then
    require_same_cluster
    return 0
  fi
  if listens "$MARIADB_PORT"; then
    refuse_run "MariaDB on this host was not installed by KeyBuzz." \
      "status, validate, failover and drill work with it as it is. To replace it, stop it and move its data aside, then deploy."
  fi
  if [[ -n $(foreign_cluster) ]]; then
    refuse "A file in /etc/mysql joins this host to another cluster: $(foreign_cluster)." "Remove that setting, then try again."
  fi
  if has_mariadb_data; then
    refuse "$MARIADB_DATA has data, but this host is not part of the cluster." \
      "Move the directory aside, then try again. A new node copies its data from the others."
  fi
}

# foreign_cluster: the cluster address in configuration files that are not ours.
foreign_cluster() {
  if ! command -v my_print_defaults >/dev/null; then return 0; fi
  my_print_defaults mysqld server mariadb mariadbd galera | sed -nE 's/^--wsrep[-_]cluster[-_]address=//p' | tail -n 1
}

# mariadb_packages: socat transfers the data to a new node (SST).
mariadb_packages() {
  if applying && [[ -z $(package_version mariadb-server) ]]; then hold_unit "$MARIADB_UNIT"; fi
  ensure_packages mariadb-server mariadb-backup galera-4 socat
  if applying; then release_unit "$MARIADB_UNIT"; fi
}

# mariadb_files: only writes files; a running MariaDB uses them after its restart.
mariadb_files() {
  if config_needs_restart; then note_pending "$MARIADB_UNIT" restart; fi
  ensure_dir "${MARIADB_FILE%/*}" 0755 root:root
  # A start includes a full copy of the data (SST) if one is needed.
  ensure_drop_in "$MARIADB_UNIT" TimeoutStartSec=1800 TimeoutStopSec=300
  ensure_mount_dependency "$MARIADB_UNIT" "$MARIADB_DATA"
  ensure_file "$MARIADB_FILE" 0644 root:root mariadb_config
  ensure_dir "$MARIADB_HOME" 0755 root:root
  ensure_dir "$MARIADB_DATA" 0750 mysql:mysql
}
