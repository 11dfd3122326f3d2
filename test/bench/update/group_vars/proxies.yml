# Each proxy sees one Redis primary, and all three nodes of PostgreSQL.
is_healthy: |
  set -e
  for proxy in {{ haproxies }}; do
    curl -fsS "http://$proxy:8404/stats;csv" | awk -F , '/^be_/ && $2 != "BACKEND" && $18 ~ /^UP/ { up++ } END { exit up != 4 }'
  done
  {{ postgresql_is_routed }}
