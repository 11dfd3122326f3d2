import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { runShell, type Ran } from '../shell.ts';

const ANY = '0.0.0.0/0';
const POSTGRESQL = 'postgresql tcp 5432 10.0.0.0/16';
const SSH = 'ssh tcp 22 10.0.0.0/16';

// Rules as UFW writes them to user.rules.
const OURS = `allow tcp 5432 ${ANY} any 10.0.0.0/16 in comment=${Buffer.from('keybuzz:postgresql').toString('hex')}`;
const DENY = `deny tcp 5432 ${ANY} any ${ANY} in`;
const BAN = `deny any any ${ANY} any 10.0.9.9 in`;

let directory: string;

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'keybuzz-base-firewall-'));
  const ip = 'case $4 in 10.*) echo "$4 dev enp7s0 src 10.0.0.120" ;; *) echo "$4 dev eth0 src 203.0.113.120" ;; esac';
  writeFileSync(join(directory, 'ip'), `#!/bin/sh\n${ip}\n`, { mode: 0o755 });
});
afterAll(() => {
  rmSync(directory, { recursive: true });
});

function run(
  call: string,
  rules: string[],
  wanted = [POSTGRESQL],
  { peer = '10.0.0.250', port = 22 } = {},
): Promise<Ran> {
  writeFileSync(join(directory, 'user.rules'), rules.map((rule) => `### tuple ### ${rule}\n`).join(''));
  const body = `
    ufw() { echo "ufw $*" >&2; }
    USER_RULES=${directory}/user.rules SSH_CONNECTION='${peer} 40000 10.0.0.120 ${port}'
    read_connection
    ${call}`;
  const path = `${directory}:${process.env.PATH ?? ''}`;
  const inputs = {
    SSH_PORT: '22',
    PLATFORM_ADDRESSES: ['10.0.0.11', '10.0.0.120'],
    RULES: wanted,
    CLUSTER_PORTS: ['7000/tcp'],
  };
  return runShell(body, { needs: ['lib.sh', 'base/firewall.sh', 'base/host.sh'], inputs, path });
}

describe('the order of firewall rules', () => {
  it.each([
    DENY,
    `limit tcp 5432 ${ANY} any ${ANY} in`,
    `reject_log any 5432 ${ANY} any 10.0.0.0/8 in comment=6f6c64`,
    `deny tcp 80,5000:6000 ${ANY} any ${ANY} in`,
    `deny tcp 5432 ${ANY} any ${ANY} PostgreSQL - in`,
    `deny any any ${ANY} any 10.0.0.11 in`,
    `deny any any ${ANY} any ${ANY} in_enp7s0`,
    `deny tcp 5432 10.0.0.120 any ${ANY} in`,
  ])('reports an earlier "%s", and puts ours first', async (rule) => {
    const { facts, changes, output } = await run('fact blocked "$(blocked_ports)"; ensure_rules', [rule, OURS]);
    expect(facts.blocked).toBe('5432');
    expect(changes).toEqual([
      'rule postgresql:tcp/5432 allow from 10.0.0.0/16, moved ahead of an earlier rule that blocks it',
    ]);
    expect(output).toMatch(/delete allow .*\nufw prepend allow proto tcp from 10.0.0.0\/16 to any port 5432 /);
  });

  it.each([
    ['a later deny', [OURS, DENY]],
    ['a deny behind a wider allow', [`allow any any ${ANY} any 10.0.0.0/8 in`, DENY, OURS]],
    ['bans of addresses outside the inventory', [BAN, `deny any any ${ANY} any 192.0.2.0/24 in`, OURS]],
    ['other protocols and ports', [DENY.replace('tcp', 'udp'), DENY.replace('5432', '543,5433:6000'), OURS]],
    ['outgoing and routed traffic', [DENY.replace(' in', ' out'), `route:${DENY}`, OURS]],
    ['the public interface and address', [`${DENY}_eth0`, DENY.replace(ANY, '203.0.113.120'), OURS]],
  ])('ignores %s', async (_, rules) => {
    expect(await run('blocked_ports; ensure_rules', rules)).toMatchObject({ exitCode: 0, output: '\n' });
  });

  it('names the blocked part of a range', async () => {
    const { output } = await run('blocked_ports', [DENY], ['some tcp 5430:5439 10.0.0.0/16']);
    expect(output).toBe('5432\n');
  });

  it('keeps a ban first, and moves the lowest rule first so that positions stay valid', async () => {
    const { output } = await run('ensure_rules', [BAN, DENY, DENY.replace('5432', '22'), OURS], [POSTGRESQL, SSH]);
    expect(output).toMatch(/insert 3 .* port 22 [^]*insert 2 .* port 5432 /);
  });

  it('refuses to overtake a ban that stands behind the blocking rule', async () => {
    const { facts } = await run('require_firewall', [DENY, BAN, OURS], [POSTGRESQL, SSH]);
    expect(facts.reason).toBe('An earlier rule blocks port 5432, and putting ours first would let in 10.0.9.9.');
  });

  it('shows that ours replaces a deny for exactly the same traffic', async () => {
    const { changes } = await run('ensure_rules', [`deny tcp 5432 ${ANY} any 10.0.0.0/16 in`]);
    expect(changes).toEqual(['rule postgresql:tcp/5432 allow from 10.0.0.0/16, in place of a rule that blocks it']);
  });
});

describe('the firewall and our own connection', () => {
  it('refuses a plan that would close the port we came in on', async () => {
    expect(await run('require_firewall', [OURS.replace('5432', '2222')], [SSH], { port: 2222 })).toMatchObject({
      exitCode: 69,
      facts: {
        reason: 'The firewall would lock out KeyBuzz: no rule allows port 2222 from 10.0.0.250.',
        fix: 'Set KEYBUZZ_SSH_PORT=2222 for bot, worker and terminal, then try again.',
      },
    });
  });

  it('refuses a plan that leaves out our address, unless a rule made by hand allows it', async () => {
    const vpn = { peer: '172.16.0.5' };
    expect((await run('require_firewall', [], [SSH], vpn)).facts.fix).toMatch(
      /^Add 172.16.0.5 to hosts.sshFrom in platform.yaml/,
    );
    const byHand = `allow tcp 22 ${ANY} any ${ANY} OpenSSH - in`;
    expect((await run('require_firewall', [byHand], [SSH], vpn)).exitCode).toBe(0);
  });
});

describe("the rules for a cluster's port", () => {
  const RAFT = ['postgresql tcp 7000 10.0.0.120', 'postgresql tcp 7000 10.0.0.121'];
  const ours = (from: string) => OURS.replace('5432', '7000').replace('10.0.0.0/16', from);
  const NARROW = [ours('10.0.0.120'), ours('10.0.0.121')];

  it("replace a rule for the whole network, which is only deleted once the nodes' rules exist", async () => {
    const { changes } = await run('ensure_rules', [ours('10.0.0.0/16')], RAFT);
    expect(changes).toEqual([
      'rule postgresql:tcp/7000 allow from 10.0.0.120',
      'rule postgresql:tcp/7000 allow from 10.0.0.121',
      'rule tcp/7000 removed: from 10.0.0.0/16',
    ]);
  });

  it('are outdated but not missing while that rule is in the kernel', async () => {
    const kernel = 'has_rule() { [[ $3 == 10.0.0.0/16 ]]; }';
    const { facts } = await run(
      `${kernel}; fact missing "$(missing_rules)"; fact outdated "$(outdated_ports)"`,
      [ours('10.0.0.0/16')],
      RAFT,
    );
    expect(facts).toEqual({ missing: '', outdated: '7000' });
  });

  it('are missing for a new node, and outdated for the node that it replaces', async () => {
    const kernel = 'has_rule() { [[ $3 != 10.0.0.121 ]]; }';
    const rules = [ours('10.0.0.120'), ours('10.0.0.122')];
    const { facts } = await run(
      `${kernel}; fact missing "$(missing_rules)"; fact outdated "$(outdated_ports)"`,
      rules,
      RAFT,
    );
    expect(facts).toEqual({ missing: 'postgresql', outdated: '7000' });
  });

  it.each([
    [[`allow any any ${ANY} any 10.0.0.0/16 in`], 'port=7000,from=10.0.0.0/16'],
    [[`limit tcp 80,6000:8000 ${ANY} any ${ANY} in`], `port=7000,from=${ANY}`],
    [[`allow any any ${ANY} any ${ANY} in_enp7s0`], `port=7000,from=${ANY}`],
    [[`allow tcp 7000 ${ANY} any 10.0.0.11 in`], ''],
    [[`allow any any ${ANY} any ${ANY} in_docker0`], ''],
    [[`allow udp 7000 ${ANY} any ${ANY} in`], ''],
    [[`allow tcp 7000 203.0.113.120 any ${ANY} in`], `port=7000,from=${ANY}`],
    [[`allow any any ${ANY} any 203.0.113.0/24 in`], 'port=7000,from=203.0.113.0/24'],
    [
      [`allow any 7000 ${ANY} any 10.0.5.0/24 in`, `allow any 7000 ${ANY} any 10.0.6.0/24 in`],
      'port=7000,from=10.0.5.0/24 port=7000,from=10.0.6.0/24',
    ],
    ...[
      `deny tcp 7000 ${ANY} any 10.0.0.0/24 in`,
      `deny tcp 7000 10.0.0.120 any ${ANY} in`,
      `deny tcp 7000 ${ANY} any ${ANY} in_enp7s0`,
    ].map((partial): [string[], string] => [[partial, `allow tcp 7000 ${ANY} any ${ANY} in`], `port=7000,from=${ANY}`]),
    [[`allow tcp 7000 ${ANY} any ${ANY} in`, `deny tcp 7000 ${ANY} any ${ANY} in`], `port=7000,from=${ANY}`],
    [[`deny tcp 7000 ${ANY} any ${ANY} in`, `allow any any ${ANY} any 10.0.0.0/16 in`], ''],
  ])('are checked against the rules %j of somebody else', async (rules, widened) => {
    const { facts } = await run('fact widened "$(widened_ports)"', [...NARROW, ...rules], RAFT);
    expect(facts.widened).toBe(widened);
  });

  it('are not widened by a rule for a part of a network that needs the port', async () => {
    const rules = [...NARROW, `allow any any ${ANY} any 10.42.1.0/24 in`];
    const { facts } = await run('fact widened "$(widened_ports)"', rules, [...RAFT, 'pods any any 10.42.0.0/16']);
    expect(facts.widened).toBe('');
  });
});
