addresses: "{{ groups[cluster] | map('extract', hostvars, 'ansible_host') | list }}"

running_before: "{{ units.stdout | regex_findall('running (.+)') | join(' ') }}"
peers: "{{ addresses | difference([ansible_host]) | join(' ') }}"
haproxies: "{{ groups.proxies | map('extract', hostvars, 'ansible_host') | join(' ') }}"
proxysqls: "{{ groups.proxysql | map('extract', hostvars, 'ansible_host') | join(' ') }}"
app_mariadb: mariadb --connect-timeout=3 --ssl-verify-server-cert=0 -u erpnext -p{{ MARIADB_PASSWORD }} -D erpnext -NB
app_psql: PGCONNECT_TIMEOUT=3 PGPASSWORD={{ APP_PASSWORD }} psql -U keybuzz -XAt
writers: $(for proxy in {{ proxysqls }}; do {{ app_mariadb }} -h $proxy -e 'select @@wsrep_node_address' || echo none; done | sort -u)

postgresql_is_routed: |
  for proxy in {{ haproxies }}; do
    {{ app_psql }} -h $proxy -p 5432 -c 'show transaction_read_only' | grep -x off
    {{ app_psql }} -h $proxy -p 6432 -c 'show transaction_read_only' | grep -x off
    {{ app_psql }} -h $proxy -p 5433 -c 'show transaction_read_only' | grep -x on
  done

# Hostgroup 10 is the writer, and 20 its stand-ins.
galera_is_online: |
  MYSQL_PWD=$(grep -oP 'admin_credentials="admin:\K[^"]+' /etc/proxysql.cnf) \
    mariadb -h 127.0.0.1 -P 6032 --ssl-verify-server-cert=0 -u admin \
    -NBe 'select hostgroup_id, hostname, status from runtime_mysql_servers order by 1, 2' |
    grep -P '^[12]0\t.*\tONLINE' | cut -f 2 | sort -u | wc -l | grep -x 3
