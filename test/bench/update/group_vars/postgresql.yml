cluster: postgresql
patroni: http://{{ ansible_host }}:8008

is_primary: curl -fsS {{ patroni }}/primary

# Patroni only switches over to a synchronous replica.
is_healthy: |
  set -e
  curl -fsS {{ patroni }}/health
  members=$(curl -fsS {{ patroni }}/cluster)
  echo "$members" | grep '"role": "leader"' | grep '"role": "sync_standby"' | grep '"streaming".*"streaming"'

switch_over: |
  curl -fsS -u keybuzz:{{ PATRONI_PASSWORD }} -d '{"leader": "{{ inventory_hostname }}"}' {{ patroni }}/switchover

# A node that returns before it has missed a write can give RAFT two leaders: docs/decisions/0073.
before_reboot: |
  set -e
  heartbeat() { curl -fsS http://{{ addresses | difference([ansible_host]) | first }}:8008/patroni | grep -o '"dcs_last_seen": [0-9]*'; }
  systemctl stop patroni
  before=$(heartbeat)
  while [ "$(heartbeat)" = "$before" ]; do sleep 0.2; done
