import type { CheckSpec } from '../contract/checks.ts';

const PROXY_DOC = 'proxysql.com/documentation';
const MONITOR = `${PROXY_DOC}, Galera Configuration: mysql_galera_hostgroups, max_writers`;

/** In the order in which `assessProxysql` returns the results. */
export const CHECKS: readonly CheckSpec[] = [
  {
    id: 'admin',
    title: 'The default admin password is disabled',
    failure: 'ProxySQL accepts the default admin password',
    criterion: 'both proxies accept ADMIN_PASSWORD for the admin interface, and refuse the default login admin:admin',
    source: `${PROXY_DOC}, Global variables: admin-admin_credentials`,
    isSetting: true,
  },
  {
    id: 'admin-closed',
    title: 'The admin port is closed to other hosts',
    failure: 'The admin port of ProxySQL is open to other hosts',
    criterion: "the proxies can't connect to each other's port 6032",
    source: 'the platform: admin on loopback only',
    isSetting: true,
  },
  {
    id: 'galera-hostgroups',
    title: 'ProxySQL allows one writer',
    failure: 'ProxySQL does not limit writes to one node',
    criterion: 'both proxies have one active row in runtime_mysql_galera_hostgroups, with max_writers 1',
    source: MONITOR,
    isSetting: true,
  },
  {
    id: 'backends',
    title: 'All MariaDB nodes are online in ProxySQL',
    failure: 'A MariaDB node is not online in ProxySQL',
    criterion: 'on both proxies, all MariaDB nodes are ONLINE as writer or backup writer, and no other host is one',
    source: `${PROXY_DOC}, runtime_mysql_servers`,
  },
  {
    id: 'one-writer',
    title: 'Both proxies use the same writer',
    failure: 'The proxies do not use the same writer',
    criterion: 'on both proxies, the same MariaDB node is the only one ONLINE in the writer hostgroup',
    source: MONITOR,
    isSetting: true,
  },
  {
    id: 'agree',
    title: 'Both proxies have the same configuration',
    failure: 'The proxies have different configurations',
    criterion: 'runtime_checksums_values of servers, users and query rules are the same on both proxies',
    source: `${PROXY_DOC}, runtime_checksums_values`,
  },
  {
    id: 'saved',
    title: 'The configuration is saved to disk',
    failure: 'ProxySQL has unsaved changes',
    criterion:
      'on both proxies, servers, users, query rules and hostgroups are the same in memory and on a mounted disk',
    source: `${PROXY_DOC}, Multi layer configuration system`,
    isSetting: true,
  },
  {
    id: 'no-stale-reads',
    title: 'All queries go to the writer',
    failure: 'ProxySQL does not send all queries to the writer',
    criterion: 'on both proxies, the application user and all active query rules use the writer hostgroup',
    source: 'the platform: ERPNext must not read stale data',
    isSetting: true,
  },
  {
    id: 'entry',
    title: 'Applications can log in through ProxySQL',
    failure: "Applications can't log in through ProxySQL",
    criterion: 'applications can log in through both proxies, and reach the writer',
    source: 'the platform: ERPNext',
    isVital: true,
  },
  {
    id: 'load-balancer',
    title: 'The load balancer routes to the writer',
    failure: 'The load balancer does not route to the writer',
    criterion: 'applications can log in through the load balancer, and reach the writer; a closed port is a warning',
    source: 'the platform: loadBalancers.mariadb in platform.yaml',
  },
  {
    id: 'monitor',
    title: "ProxySQL's health checks pass",
    failure: "ProxySQL's health checks fail",
    criterion: 'both proxies logged no failed galera, connect or ping check in the last minute; otherwise a warning',
    source: `${PROXY_DOC}, monitor: mysql_server_galera_log`,
  },
];
