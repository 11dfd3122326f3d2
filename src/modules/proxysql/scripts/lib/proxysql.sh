# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this file
# needs: mariadb/mariadb.sh proxy.py
#
# Purpose: the names that ProxySQL's scripts share, and access to its admin interface.

PROXYSQL_UNIT=proxysql.service
PROXYSQL_FILE=/etc/proxysql.cnf
PROXYSQL_DATA=/var/lib/proxysql
ADMIN_PORT=6032
ADMIN='admin'
# ProxySQL's user for health checks; it has no privileges.
MONITOR=keybuzz_monitor

# ask_admin: runs the SQL on stdin, and prints the rows with tabs between the columns. A failure prints the problem instead.
ask_admin() { run_python proxy.print_admin_rows; }
