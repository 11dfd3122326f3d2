# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that need this file
# needs: python.sh mariadb/client.py
#
# Purpose: the names that the scripts of MariaDB and ProxySQL share, and the inputs of their Python code.

MARIADB_PORT=3306
MARIADB_UNIT=mariadb.service
# The applications' user and database. Only an adopted cluster has their names among its credentials.
APP=${APP_USER:-$DATABASE}
APP_SCHEMA=${APP_DATABASE:-$DATABASE}
# accounts.py explains this file.
HASH_FILE=/var/lib/keybuzz/mariadb.backup-hash

PYTHON_INPUTS=(host "$HOST" address "$ADDRESS" nodes "${SERVER_ADDRESSES[*]}" user "$APP" database "$APP_SCHEMA")
