import { count } from '../../core/text.ts';
import { eachNodeIn, listHosts, measureEach, testEach, testPeers, type Check } from '../shared/checks.ts';
import { testMounted } from '../shared/disk.ts';
import { cause, fail, SEVERITY, unknown, warn, type Finding, type Findings } from '../shared/findings.ts';
import { SERVER_COUNT } from '../shared/roles.ts';
import { listOnline, SEE_MARIADB, type Cluster } from './cluster.ts';

// The titles in the comments are those of proxysql.com/documentation.

const eachNode = eachNodeIn<Cluster>();

/** The name of the host with this address, or the address if it isn't a node of ours. */
function findName({ nodes }: Cluster, address: string): string {
  return nodes.get(address) ?? address;
}

/** The names of the writers, or `none`. */
function nameWriters(cluster: Cluster): string {
  return cluster.targets.map((address) => findName(cluster, address)).join(', ') || 'none';
}

const unknownHostgroup = (proxy: string): Finding => unknown(`The writer hostgroup of ${proxy} is unknown`);

/** An outage if no proxy has a writer. With no nodes configured, a deploy helps. */
function testWriter({ admins, entries }: Cluster): Findings {
  const running = admins.filter(({ state }) => state !== 'stopped');
  const hasNone = running.every(
    ({ hostgroups, known, writers }) => hostgroups && known.servers && writers.length === 0,
  );
  if (running.length === 0 || !hasNone || entries.some(({ state }) => state === 'answers')) return [];
  const hasNodes = running.some(({ facts }) => facts.servers.length > 0);
  return cause('No MariaDB node is online as the writer', { isOutage: true, ...(hasNodes && { fix: SEE_MARIADB }) });
}

/** Why nobody can log in through the load balancer, by the fact `balancer`. */
const LOGIN_PROBLEMS: Readonly<Record<string, string>> = {
  silent: 'no response',
  refuses: 'rejected',
  'wrong-password': 'wrong password',
  'no-client': 'no client installed',
};

/** The state of the load balancer, by the check's answer. */
const BALANCER_STATES = { fail: 'failing', unknown: 'unknown', warn: 'closed', pass: 'working' };

export const CHECKS: Check<Cluster>[] = [
  // Global variables: admin-admin_credentials.
  eachNode('admins', {
    id: 'admin',
    title: 'The default admin password is disabled',
    failure: 'ProxySQL accepts the default admin password',
    criterion: 'both proxies accept ADMIN_PASSWORD for the admin interface, and refuse the default login admin:admin',
    isSetting: true,
    manualFix:
      "Change `admin-admin_credentials`, load it to runtime and save it to disk. Write the password as `ADMIN_PASSWORD` into KeyBuzz's `proxysql.env`.",
    gates: ['failover'],
    test: ({ host, facts }) => facts.factory && fail(`ProxySQL on ${host.name} accepts the default admin password`),
    passText: 'The default admin password is disabled on both proxies',
  }),
  // The platform allows admin on loopback only. Each proxy tests the other's port.
  {
    id: 'admin-closed',
    title: 'The admin port is closed to other hosts',
    failure: 'The admin port of ProxySQL is open to other hosts',
    criterion: "the proxies can't connect to each other's port 6032",
    isSetting: true,
    manualFix: 'Bind the admin port 6032 to 127.0.0.1.',
    assess({ connections }) {
      const { findings } = testEach(connections, ({ host, facts }) => {
        const peer = connections.find((other) => other.host !== host)?.host.name ?? 'the other proxy';
        return facts['peer-admin'] === 'open' && fail(`${host.name} can connect to the admin port of ${peer}`);
      });
      const isOpen = findings.some(({ answer }) => answer === 'fail');
      return { findings, value: isOpen ? 'open' : findings.length === 0 ? 'closed' : 'unknown' };
    },
  },
  // Galera Configuration: mysql_galera_hostgroups, max_writers.
  eachNode('admins', {
    id: 'galera-hostgroups',
    title: 'ProxySQL allows one writer',
    failure: 'ProxySQL does not limit writes to one node',
    criterion: 'both proxies have one active row in runtime_mysql_galera_hostgroups, with max_writers 1',
    isSetting: true,
    manualFix:
      'Make sure that the monitor user can log in. Then keep one active row in `mysql_galera_hostgroups` with `max_writers` 1, load it to runtime and save it to disk.',
    gates: ['failover'],
    test({ host, facts }) {
      const [row, ...others] = facts.galera;
      if (row === undefined || others.length > 0)
        return fail(`${host.name} needs one active row in mysql_galera_hostgroups`);
      return row.max !== '1' && fail(`${host.name} allows ${row.max} writers, not 1`);
    },
    passText: 'Both proxies allow one writer',
  }),
  // runtime_mysql_servers.
  {
    id: 'backends',
    title: 'All MariaDB nodes are online in ProxySQL',
    failure: 'A MariaDB node is not online in ProxySQL',
    criterion: 'on both proxies, all MariaDB nodes are ONLINE as writer or backup writer, and no other host is one',
    gates: ['failover'],
    assess({ admins, nodes }) {
      const { findings, value } = testEach(admins, ({ host: { name: proxy }, facts: { servers }, hostgroups }) => {
        if (hostgroups === undefined) return unknownHostgroup(proxy);
        const serving = servers.filter(({ group }) => group === hostgroups.writers || group === hostgroups.backups);
        const testNode = ([address, name]: [string, string]) => {
          if (serving.some(({ host, status }) => host === address && status === 'ONLINE')) return false;
          const states = servers
            .filter(({ host }) => host === address)
            .map(({ group, status }) => `${status} in hostgroup ${group}`);
          // Only a node that is missing or was disabled by hand is a matter of the configuration.
          const isUnfit = servers.some(({ host, status }) => host === address && !status.startsWith('OFFLINE'));
          return {
            ...fail(`${name} is ${states.join(', ') || 'not listed'} on ${proxy}`),
            ...(isUnfit && { fix: SEE_MARIADB }),
          };
        };
        const strangers = new Set(serving.map(({ host }) => host).filter((host) => !nodes.has(host)));
        return [
          [...nodes].map(testNode),
          strangers.size > 0 && fail(`${proxy} may write to unknown hosts: ${[...strangers].join(', ')}`),
        ];
      });
      const listed = admins.flatMap(({ known }) => known.servers ?? []).map(({ host }) => host);
      return {
        findings,
        value,
        outsiders: listed.filter((host) => !nodes.has(host)),
        passText: `All ${SERVER_COUNT} MariaDB nodes are online on both proxies`,
      };
    },
  },
  // Galera Configuration: max_writers.
  {
    id: 'one-writer',
    title: 'Both proxies use the same writer',
    failure: 'The proxies do not use the same writer',
    criterion: 'on both proxies, the same MariaDB node is the only one ONLINE in the writer hostgroup',
    isSetting: true,
    manualFix: 'Both proxies need the same `mysql_servers` and `mysql_galera_hostgroups` at runtime.',
    gates: ['failover'],
    assess(cluster) {
      const { admins, targets } = cluster;
      const { findings } = testEach(admins, ({ host, facts, hostgroups }) => {
        if (hostgroups === undefined) return unknownHostgroup(host.name);
        const names = listOnline(facts.servers, hostgroups.writers).map((address) => findName(cluster, address));
        if (names.length === 0) return fail(`${host.name} has no writer`);
        return names.length > 1 && fail(`${host.name} has ${names.length} writers: ${names.join(', ')}`);
      });
      const isSplit = admins.every(({ writers }) => writers.length === 1) && targets.length !== 1;
      const choices = admins.flatMap(({ host, writers }) =>
        writers.map((writer) => `${host.name} writes to ${findName(cluster, writer)}`),
      );
      const value = nameWriters(cluster);
      return {
        findings: [findings, isSplit && fail(choices.join(', '))],
        value,
        passText: `Both proxies write to ${value}`,
      };
    },
  },
  // runtime_checksums_values.
  {
    id: 'agree',
    title: 'Both proxies have the same configuration',
    failure: 'The proxies have different configurations',
    criterion: 'runtime_checksums_values of servers, users and query rules are the same on both proxies',
    gates: ['failover'],
    assess({ admins }) {
      const { findings, measured } = measureEach(admins, ({ facts }) => facts.checksums);
      const rows = measured.flat();
      const different = rows.filter((row) =>
        rows.some(({ name, checksum }) => name === row.name && checksum !== row.checksum),
      );
      const proxies = listHosts(admins).join(' and ');
      return {
        findings: [findings, different.map(({ name }) => fail(`${name} differ between ${proxies}`))],
        value: different.length > 0 ? 'no' : findings.length === 0 ? 'yes' : 'unknown',
        passText: 'Servers, users and query rules are the same on both proxies',
      };
    },
  },
  // Multi layer configuration system.
  {
    id: 'saved',
    title: 'The configuration is saved to disk',
    failure: 'ProxySQL has unsaved changes',
    criterion:
      'on both proxies, servers, users, query rules and hostgroups are the same in memory and on a mounted disk',
    isSetting: true,
    manualFix: 'Run `SAVE MYSQL SERVERS TO DISK`, and the same for `USERS` and `QUERY RULES`.',
    gates: ['failover'],
    assess({ admins, disks }) {
      const { findings, value } = testEach(
        admins,
        ({ host, facts: { unsaved } }) =>
          unsaved > 0 && fail(`${host.name} has unsaved changes in ${count(unsaved, 'row')}`),
      );
      return {
        findings: [findings, disks.map(testMounted)],
        value,
        passText: 'The configuration is saved to disk on both proxies',
      };
    },
  },
  // ERPNext must not read stale data.
  eachNode('admins', {
    id: 'no-stale-reads',
    title: 'All queries go to the writer',
    failure: 'ProxySQL does not send all queries to the writer',
    criterion: 'on both proxies, the application user and all active query rules use the writer hostgroup',
    isSetting: true,
    manualFix:
      'Use the writer hostgroup in `mysql_users` and `mysql_query_rules`, load them to runtime and save them to disk.',
    gates: ['failover'],
    test({ host, facts: { users, rules }, hostgroups }) {
      if (hostgroups === undefined) return unknownHostgroup(host.name);
      const used = new Set([...users, ...rules].map(({ group }) => group));
      const others = [...used].filter((group) => group !== hostgroups.writers);
      return [
        users.length === 0 && fail(`The application user is missing on ${host.name}`),
        others.length > 0 &&
          fail(`${host.name} sends some queries to hostgroup ${others.join(', ')}, not to the writer`),
      ];
    },
    passText: 'Both proxies send all queries to the writer',
  }),
  // ERPNext depends on it.
  {
    id: 'entry',
    title: 'Applications can log in through ProxySQL',
    failure: "Applications can't log in through ProxySQL",
    criterion: 'applications can log in through both proxies, and reach the writer',
    isVital: true,
    gates: ['failover'],
    assess(cluster) {
      const { entries, targets } = cluster;
      const writers = nameWriters(cluster);
      const { findings, value, faulty } = testPeers(
        entries,
        ({ host, facts: { node } }) =>
          targets.length > 0 &&
          !targets.includes(node) &&
          fail(`${host.name} routes to ${findName(cluster, node)}, not to the writer ${writers}`),
      );
      return {
        findings: [
          testWriter(cluster),
          findings,
          targets.length === 0 && unknown('The proxies do not agree on a writer'),
        ],
        value,
        faulty,
        passText: `Both proxies route to ${writers}`,
      };
    },
  },
  // Its address is loadBalancers.mariadb in platform.yaml.
  {
    id: 'load-balancer',
    title: 'The load balancer routes to the writer',
    failure: 'The load balancer does not route to the writer',
    criterion: 'applications can log in through the load balancer, and reach the writer; a closed port is a warning',
    isBeyondDeploy: true,
    assess(cluster) {
      const { connections, targets, balancerAddress: address } = cluster;
      const writers = nameWriters(cluster);
      const expected = targets.length === 0 ? 'but there is no common writer' : `not to ${writers}`;
      const outage = connections.every(({ known }) => known.balancer !== 'answers') && { isOutage: true as const };
      const { findings } = testEach(connections, ({ facts: { balancer, 'balancer.node': node = 'no node' } }) => {
        if (balancer === 'absent') return warn(`Port 3306 of the load balancer ${address} is closed; see status lb`);
        const problem = `Applications can't log in through ${address}:3306 (${LOGIN_PROBLEMS[balancer] ?? balancer})`;
        if (balancer !== 'answers') return { ...fail(problem), ...outage };
        return !targets.includes(node) && fail(`${address} routes to ${findName(cluster, node)}, ${expected}`);
      });
      const worst = SEVERITY.find((severity) => findings.some(({ answer }) => answer === severity));
      return { findings, value: BALANCER_STATES[worst ?? 'pass'], passText: `${address} routes to ${writers}` };
    },
  },
  // Monitor: mysql_server_galera_log.
  eachNode('admins', {
    id: 'monitor',
    title: "ProxySQL's health checks pass",
    failure: "ProxySQL's health checks fail",
    criterion: 'both proxies logged no failed galera, connect or ping check in the last minute; otherwise a warning',
    isBeyondDeploy: true,
    test: ({ host, facts: { errors } }) =>
      errors > 0 && warn(`${count(errors, 'health check')} failed on ${host.name} in the last minute`),
    passText: 'No health check failed in the last minute',
  }),
];
