cluster: mariadb

is_primary: test "{{ writers }}" = {{ ansible_host }}

is_healthy: |
  set -e
  mariadb -NBe "show global status like 'wsrep%'" |
    grep -cxP 'wsrep_(cluster_size\t3|cluster_status\tPrimary|local_state_comment\tSynced)' | grep -x 3
  {{ can_stop }}
  for node in {{ addresses | join(' ') }}; do
    {{ app_mariadb }} -h $node -e 'set wsrep_sync_wait = 1; select @@read_only + @@wsrep_desync' | grep -x 0
  done
  echo {{ writers }} | grep -xE '[0-9.]+'

can_stop: |
  for node in {{ peers }}; do
    {{ app_mariadb }} -h $node -e "show global status like 'wsrep%'" |
      grep -cxP 'wsrep_(cluster_size\t3|cluster_status\tPrimary|local_state_comment\tSynced|ready\tON)' | grep -x 4
  done

can_leave: |
  mariadb -NBe 'select count(*) from information_schema.innodb_trx where trx_started < now() - interval 15 second' | grep -x 0

# ProxySQL routes nobody to a desynced node.
switch_over: |
  set -e
  mariadb -e 'set global wsrep_desync = ON'
  until echo {{ writers }} | grep -xE '[0-9.]+' | grep -vxF {{ ansible_host }}; do sleep 0.2; done
