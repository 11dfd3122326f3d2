is_healthy: |
  set -e
  echo {{ writers }} | grep -xE '[0-9.]+'
  {{ galera_is_online }}
