cluster: proxysql

is_healthy: |
  set -e
  for proxy in {{ addresses | join(' ') }}; do
    mariadb -h "$proxy" --ssl-verify-server-cert=0 -u erpnext -p{{ MARIADB_PASSWORD }} -e 'select 1'
  done
