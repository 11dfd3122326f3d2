import { describe, expect, it } from '@jest/globals';
import { runShell } from '../shell.ts';

const ANY = '0.0.0.0/0';
const NEEDS = ['lib.sh', 'services.sh', 'base/firewall.sh', 'base/host.sh', 'base/ports-in-use.sh'];
const INPUTS = {
  ADDRESS: '10.0.0.120',
  ORCHESTRATOR_ADDRESS: '10.0.0.250',
  PLATFORM_ADDRESSES: [],
  SSH_PORT: '22',
  CLUSTER_PORTS: ['7000/tcp'],
  RULES: [
    'ssh tcp 22 10.0.0.0/16',
    'etcd tcp 2379:2380 10.0.0.0/16',
    'raft tcp 7000 10.0.0.121',
    'pods any any 10.42.0.0/16',
  ],
};

/** A line of `ss -Hntup`. */
const socket = (protocol: string, local: string, program = 'app', peer = '*:*') =>
  `${protocol} STATE 0 0 ${local} ${peer} ${program === '' ? '' : `users:(("${program}",pid=7,fd=3))`}`;

function check(
  listeners: string[],
  { clients = [], rules = [], rules6 = [], published = [], forwarded = [] }: Record<string, string[]> = {},
  isOn = false,
) {
  const tuples = (lines: string[]) => lines.map((rule) => `### tuple ### ${rule} in`).join('\n');
  const body = `
    ss() { if [[ $* == *-l ]]; then echo '${listeners.join('\n')}'; else echo '${clients.join('\n')}'; fi; }
    firewall_is_on() { ${isOn}; }; package_version() { echo 1; }; socket_owner() { printf %s "$3"; }; docker_runs() { false; }
    list_published() { echo '${published.join('\n')}'; }; is_filtered() { ${isOn}; }
    list_published_clients() { echo '${forwarded.join('\n')}'; }
    scratch_directory; USER_RULES=$SCRATCH_DIRECTORY/user.rules SSH_CONNECTION=
    echo '${tuples(rules)}' >$USER_RULES; echo '${tuples(rules6)}' >$SCRATCH_DIRECTORY/user6.rules
    read_connection
    require_ports_stay_open; show_limited_ports`;
  return runShell(body, { needs: NEEDS, inputs: INPUTS, mode: 'check' });
}

describe('ports in use when the firewall is switched on', () => {
  const listeners = [
    socket('tcp', '0.0.0.0:80'),
    socket('tcp', '[::]:81'),
    socket('tcp', '203.0.113.1:2379'),
    socket('udp', '0.0.0.0:51820', ''),
  ];

  it('are refused with their rules: also UDP, IPv6, and a port of ours on a public address', async () => {
    const rules = [`deny tcp 80 ${ANY} any 192.0.2.9`, `allow any any ${ANY} any 10.0.0.0/16`];
    const { exitCode, facts } = await check(listeners, { rules });
    expect(exitCode).toBe(69);
    expect(facts.reason).toContain(': 80/tcp (app), 81/tcp (app), 2379/tcp (app), 51820/udp (kernel).');
    expect(facts.fix).toContain(
      '`ufw allow 80/tcp; ufw allow 81/tcp; ufw allow to 203.0.113.1 port 2379 proto tcp; ufw allow 51820/udp`',
    );
  });

  it.each(['\n;/*/x a b c 9 ', '\ntcp a b c 1:9 ', 'a|/tmp/x|'])(
    'get no rule from a process named %j',
    async (name) => {
      const { facts } = await check([socket('tcp', '0.0.0.0:8080', name)]);
      expect(facts.fix).toContain('`ufw allow 8080/tcp`');
    },
  );

  it('pass once each has a rule, even a stricter one', async () => {
    const rules = [`allow tcp 80,2379 ${ANY} any 10.0.0.152`, `deny udp 51820 ${ANY} any ${ANY}`];
    expect((await check(listeners, { rules, rules6: ['allow tcp 81 ::/0 any ::/0'] })).exitCode).toBe(0);
  });

  it('need no rule on loopback, as clients or when published; the plan names those that become private', async () => {
    const { exitCode, changes } = await check([
      ...['127.0.0.53%lo:53', '[::1]:25', '[::ffff:127.0.0.1]:9', '0.0.0.0:22', '[::]:22', '10.0.0.120:2380'].map(
        (local) => socket('tcp', local),
      ),
      ...['203.0.113.1%eth0:68', '[fe80::1]%eth0:546'].map((local) => socket('udp', local)),
      socket('udp', '0.0.0.0:40000', 'systemd-timesyn'),
      socket('tcp', '0.0.0.0:8080', 'docker-proxy'),
    ]);
    expect([exitCode, ...changes]).toEqual([0, 'port 22/tcp no longer open to the internet']);
  });

  it('are refused while a client is connected that our rule would not let in', async () => {
    const peers = ['10.0.0.11', '10.42.0.5', '[::ffff:172.17.0.2]', '[2001:db8::9]'];
    const clients = peers.map((peer) => socket('tcp', '10.0.0.120:2379', 'etcd', `${peer}:40000`));
    const { facts } = await check([socket('tcp', '*:2379', 'etcd')], { clients });
    expect(facts.reason).toContain(': 2379/tcp (etcd, from 172.17.0.2), 2379/tcp (etcd, from 2001:db8::9).');
    expect(facts.reason).not.toContain('break-in');
  });
});

describe("a cluster's port", () => {
  it.each(['203.0.113.1:7000', '[::]:7000'])('is never opened to everybody for a listener on %s', async (local) => {
    expect((await check([socket('tcp', local)])).exitCode).toBe(0);
  });

  it('is not closed to a connected client, even if the firewall is already on', async () => {
    const clients = [
      ...['10.0.0.121', '10.0.0.152'].map((peer) => socket('tcp', '10.0.0.120:7000', 'raft', `${peer}:40000`)),
      socket('tcp', '10.0.0.120:80', 'app', '192.0.2.9:40000'),
    ];
    const { facts } = await check([socket('tcp', '*:7000', 'raft'), socket('tcp', '*:80')], { clients }, true);
    expect(facts.fix).toContain('`ufw allow from 10.0.0.152 to any port 7000 proto tcp`');
  });

  it('is not closed to a client of a container, even if the published port is already filtered', async () => {
    const published = ['tcp 7000 raft 7 7000', 'tcp 8080 web 8 80'];
    const forwarded = ['10.0.0.121', '10.0.0.152'];
    const { facts } = await check([], { published, forwarded }, true);
    expect(facts.fix).toContain('`ufw allow from 10.0.0.152 to any port 7000 proto tcp`');
    const rules = [`allow tcp 7000 ${ANY} any 10.0.0.152`];
    expect((await check([], { published, forwarded, rules }, true)).exitCode).toBe(0);
  });

  it.each([
    ['a service', { clients: [socket('tcp', '10.0.0.120:7000', 'raft', '10.0.0.152:40000')] }],
    ['a container', { published: ['tcp 7000 raft 7 7000'], forwarded: ['10.0.0.152'] }],
  ])('of %s gets a warning of a break-in before the rule for a host outside the cluster', async (_, found) => {
    const { facts } = await check([socket('tcp', '*:7000', 'raft')], found);
    expect(facts.reason).toMatch(/^A host outside the cluster is connected .*10\.0\.0\.152 to port 7000.*break-in/);
    expect(facts.fix).toMatch(/docs\/ports\.md.*mariadb\.otherNodes.*`ufw allow from 10\.0\.0\.152 /);
  });
});
