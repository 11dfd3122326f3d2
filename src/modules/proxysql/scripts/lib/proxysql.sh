# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this file
# Purpose: query this host's ProxySQL admin interface, and the Galera cluster through ProxySQL.

PROXYSQL_UNIT=proxysql.service
PROXYSQL_FILE=/etc/proxysql.cnf
PROXYSQL_DATA=/var/lib/proxysql
ADMIN_PORT=6032
ADMIN='admin'
# ProxySQL's user for health checks; it has no privileges.
MONITOR=keybuzz_monitor

# ask_admin: like ask_mariadb, for ProxySQL's admin interface. An adopted one may still have the default password.
ask_admin() { ask_as "$ADMIN" "${ADMIN_PASSWORD:-admin}" 127.0.0.1 "$ADMIN_PORT" ''; }

# accepts_default_login: the admin interface accepts admin:admin.
accepts_default_login() { ask_as admin admin 127.0.0.1 "$ADMIN_PORT" '' <<<'select 1' >/dev/null; }

# writer_behind <address> <port>: prints the address of the node that answers there (wsrep_node_address).
writer_behind() { ask_mariadb "$1" "$2" "$APP_SCHEMA" <<<"select @@wsrep_node_address"; }
