cluster: proxies

is_healthy: |
  set -e
  for proxy in {{ addresses | join(' ') }}; do
    stats=$(curl -fsS "http://$proxy:8404/stats;csv")
    echo "$stats" | awk -F , '/^be_/ && $2 == "BACKEND" && $18 == "UP" { up++ } END { exit up != 3 }'
    pg_isready -h "$proxy" -p 6432
  done
