cluster: proxysql

is_healthy: |
  set -e
  for proxy in {{ addresses | join(' ') }}; do
    mariadb -h "$proxy" --skip-ssl -u erpnext -p{{ MARIADB_PASSWORD }} -e 'select 1'
  done
