cluster: redis
redis_cli: REDISCLI_AUTH={{ REDIS_PASSWORD }} redis-cli
sentinel: REDISCLI_AUTH={{ SENTINEL_PASSWORD }} redis-cli -e -p 26379 sentinel
primary: $({{ sentinel }} get-master-addr-by-name kb-redis-master | head -n 1)

is_primary: test "{{ primary }}" = {{ ansible_host }}

is_healthy: |
  set -e
  {{ sentinel }} ckquorum kb-redis-master | grep '^OK 3 '
  test "$({{ redis_cli }} -h "{{ primary }}" info replication | grep -c state=online)" = 2

# Sentinel would take another 10 s to demote the old primary.
switch_over: |
  set -e
  {{ sentinel }} failover kb-redis-master
  while {{ is_primary }}; do sleep 0.2; done
  {{ redis_cli }} replicaof "{{ primary }}" 6379
  {{ redis_cli }} config rewrite
