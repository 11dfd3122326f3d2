cluster: postgresql
patroni: http://{{ ansible_host }}:8008
psql: runuser -u postgres -- psql -XAt

is_primary: curl -fsS {{ patroni }}/primary

# Patroni only switches over to a synchronous replica.
is_healthy: |
  set -e
  curl -fsS {{ patroni }}/health
  members=$(curl -fsS {{ patroni }}/cluster)
  echo "$members" | grep '"role": "leader"' | grep '"role": "sync_standby"' | grep '"streaming".*"streaming"'
  {{ can_stop }}
  for node in {{ addresses | join(' ') }}; do
    curl -fs "http://$node:8008/replica?lag=1MB" || curl -fsS http://$node:8008/primary
  done
  {{ postgresql_is_routed }}

# A node that returns before it has missed a write can give RAFT two leaders: docs/decisions/0073.
before_reboot: |
  set -e
  heartbeat() { curl -fsS http://{{ addresses | difference([ansible_host]) | first }}:8008/patroni | grep -o '"dcs_last_seen": [0-9]*'; }
  systemctl stop patroni
  before=$(heartbeat)
  while [ "$(heartbeat)" = "$before" ]; do sleep 0.2; done

can_stop: |
  curl -fsS {{ patroni }}/cluster | grep '"streaming".*"streaming"' | grep -vE '"(pause|scheduled_switchover)"'
  for node in {{ addresses | join(' ') }}; do
    syncobj_admin -conn $node:7000 -pass {{ RAFT_PASSWORD }} -status &
  done | awk '/^partner_node_status.*: 2$/ { links++ } /^leader:/ && !seen[$2]++ { leaders++ }
    END { exit (links != 6 || leaders != 1 || "None" in seen) }'

# Refuses to abort long transactions. The checkpoint shortens the time without a primary.
switch_over: |
  set -e
  {{ psql }} -c "select count(*) from pg_stat_activity where backend_type = 'client backend'
    and usename <> 'keybuzz_backup' and xact_start < now() - interval '15 s'" | grep -x 0
  {{ psql }} -c checkpoint
  curl -fsS -u keybuzz:{{ PATRONI_PASSWORD }} -d '{"leader": "{{ inventory_hostname }}"}' {{ patroni }}/switchover
