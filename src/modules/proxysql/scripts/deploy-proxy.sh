#!/usr/bin/env bash
# needs: lib.sh system.sh preflight.sh services.sh mariadb/mariadb.sh proxysql.sh configuration.sh
#
# Purpose: install ProxySQL, and route port 3306 of this host to the Galera node that takes the writes.
# Secrets: ADMIN_PASSWORD MONITOR_PASSWORD APP_PASSWORD APP_USER? APP_DATABASE?
# Changes: packages proxysql and mariadb-client, /etc/proxysql.cnf (only read at the first start), a drop-in of
#          proxysql.service; through the admin interface, servers, users, rules and variables that differ.

proxysql_config() {
  cat <<END
# Written by keybuzz. It counts at the first start only: then ProxySQL has its configuration in $PROXYSQL_DATA/proxysql.db,
# which a deploy changes over the admin port.
datadir="$PROXYSQL_DATA"
admin_variables=
{
    admin_credentials="$ADMIN:$ADMIN_PASSWORD"
    mysql_ifaces="127.0.0.1:$ADMIN_PORT"
}
mysql_variables=
{
    interfaces="$ADDRESS:$MARIADB_PORT"
    monitor_username="$MONITOR"
    monitor_password="$MONITOR_PASSWORD"
    monitor_galera_healthcheck_interval=1000
    monitor_galera_healthcheck_timeout=800
}
END
}

preflight() {
  require_host "$ADDRESS"
  require_plain ADMIN_PASSWORD MONITOR_PASSWORD APP_PASSWORD
  require_unit "$PROXYSQL_UNIT"
  require_ports "$PROXYSQL_UNIT" "$MARIADB_PORT" "$ADMIN_PORT"
  require_space "$PROXYSQL_DATA" 512
  require_mount "$PROXYSQL_DATA"
  if [[ $(read_file_state "$PROXYSQL_FILE" proxysql) == foreign ]]; then
    refuse_run "ProxySQL on this host was not installed by KeyBuzz." \
      "status, validate, failover and drill work with it as it is. To replace it, move $PROXYSQL_FILE and $PROXYSQL_DATA/proxysql.db away, then deploy."
  fi
}

admin_answers() { ask_admin <<<'select 1' >/dev/null; }

# listens_on_interface: ProxySQL applies a change of its interface only after a restart.
listens_on_interface() { [[ -n $(ss -Hltn "src $ADDRESS:$MARIADB_PORT") ]]; }

deploy_sections() {
  local section
  if ! applying && ! listens "$ADMIN_PORT"; then
    predict_sections
    return 0
  fi
  if applying && ! wait_for 30 admin_answers; then
    fail "Can't log in to ProxySQL's admin interface with ADMIN_PASSWORD." \
      "See journalctl -u $PROXYSQL_UNIT. The password in $PROXYSQL_DATA/proxysql.db may be a different one."
  fi
  for section in "${SECTIONS[@]}"; do ensure_section "$section"; done
}

main() {
  preflight
  progress 1/3 "installing packages"
  ensure_package mariadb-client
  ensure_package proxysql "$PROXYSQL_UNIT"
  progress 2/3 "configuring ProxySQL"
  # ProxySQL's database contains passwords.
  ensure_drop_in "$PROXYSQL_UNIT" UMask=0077
  ensure_mount_dependency "$PROXYSQL_UNIT" "$PROXYSQL_DATA"
  ensure_file "$PROXYSQL_FILE" 0640 root:proxysql proxysql_config
  ensure_service "$PROXYSQL_UNIT"
  deploy_sections
  if unit_is "$PROXYSQL_UNIT" active && ! listens_on_interface; then ensure_service "$PROXYSQL_UNIT" restart; fi
  progress 3/3 "testing the connection to MariaDB"
  if applying && ! wait_for 30 run_python proxy.routes_to_node "$ADDRESS"; then
    fail "ProxySQL on this host can't reach MariaDB after 30 s." "See backends in status proxysql, and status mariadb."
  fi
}

main "$@" </dev/null
