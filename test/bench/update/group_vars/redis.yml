cluster: redis
redis_cli: REDISCLI_AUTH={{ REDIS_PASSWORD }} redis-cli
sentinel: REDISCLI_AUTH={{ SENTINEL_PASSWORD }} redis-cli -e -p 26379 sentinel
primary: $({{ sentinel }} get-master-addr-by-name kb-redis-master | head -n 1)

is_primary: test "{{ primary }}" = {{ ansible_host }}

can_stop: |
  {{ sentinel }} ckquorum kb-redis-master | grep '^OK 3 '
  test "$({{ redis_cli }} -h "{{ primary }}" info replication | grep -c state=online)" = 2

is_healthy: |
  set -e
  {{ can_stop }}
  primary={{ primary }}
  ask_sentinel() { REDISCLI_AUTH={{ SENTINEL_PASSWORD }} redis-cli -h $node -p 26379 "$@"; }
  for node in {{ addresses | join(' ') }}; do
    ask_sentinel sentinel ckquorum kb-redis-master | grep '^OK 3 '
    ask_sentinel sentinel replicas kb-redis-master | grep -x -A 1 flags | grep -cx slave | grep -x 2
    ask_sentinel info sentinel | grep -cE "^sentinel_tilt:0|status=ok,address=$primary:6379,slaves=2," | grep -x 2
    {{ redis_cli }} -h $node info | grep -cE '^(role:master|master_link_status:up|loading:0|aof_last_write_status:ok)' | grep -x 3
  done
  for proxy in {{ haproxies }}; do {{ redis_cli }} -h $proxy role | grep -x master; done

# Loses no write: they are paused, for less than Sentinel's down-after, until this node is a replica.
switch_over: |
  set -e
  export REDISCLI_AUTH={{ REDIS_PASSWORD }}
  offset() { redis-cli -h $1 info replication | grep -oP '^master_repl_offset:\K\d+'; }
  promoted() { for new in {{ peers }}; do redis-cli -h $new role | grep -qx master && return; done; }
  redis-cli -e client pause 1800 write
  deadline=$(($(date +%s%3N) + 600))
  written=$(offset {{ ansible_host }})
  for node in {{ peers }}; do
    until [ "$(offset $node)" -ge $written ]; do test $(date +%s%3N) -lt $deadline; done
  done
  {{ sentinel }} failover kb-redis-master
  until promoted; do sleep 0.02; done
  redis-cli -e replicaof $new 6379
  printf '%s\n' 'client kill type normal' 'client kill type pubsub' 'client unpause' 'config rewrite' | redis-cli
