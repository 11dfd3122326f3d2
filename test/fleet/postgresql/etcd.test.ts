import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { RunState } from '../../../src/jobs/index.ts';
import { openInProcess, type InProcess } from '../in-process.ts';
import { describeFaults } from '../injected.ts';
import { ask, resolveHost, findPrimary, PROXIES, SERVERS, streamingFrom, CREDENTIALS, HOSTS } from './cluster.ts';
import { ETCD_TABLE } from './faults.ts';
import {
  describeEnding,
  collectFacts,
  notPassing,
  ON_ETCD,
  ON_RAFT,
  SERVER_NAMES,
  readStarts,
  collectChecks,
} from './stores.ts';

const UNITS = 'systemctl show -p Id,MainPID,ActiveEnterTimestampMonotonic,ReloadResult etcd patroni';
const STORE = `sed -nE 's/^(raft|etcd3):$/\\1/p' /etc/patroni/config.yml`;
const PAUSE = 'patronictl -c /etc/patroni/config.yml pause --wait';
const RESUME = 'patronictl -c /etc/patroni/config.yml resume --wait';

describe('postgresql migrates from RAFT to etcd3 and runs on it, on real hosts', () => {
  let real: InProcess;

  beforeAll(async () => {
    real = await openInProcess({ hosts: HOSTS, modules: [ON_RAFT], credentials: CREDENTIALS });
    expect(describeEnding(await real.run('deploy', ON_RAFT))).toBe('ok: ');
  });

  afterAll(async () => {
    await real.close();
  });

  const on = async (host: string, shell: string) => (await real.fleet.exec(host, shell)).stdout;
  const onServers = (shell: string) => Promise.all(SERVER_NAMES.map((host) => on(host, shell)));

  /** After any migration, even an unfinished one: no write lost, no restart, the same primary, Patroni not paused. */
  async function expectUnharmed(run: RunState, before: { leader: string; starts: string[] }): Promise<void> {
    expect(collectChecks(run)).toMatchObject({ 'lost-writes': 'pass', 'two-primaries': 'pass' });
    const facts = collectFacts(run);
    expect(facts).toMatchObject({ lost: '0', 'lost-by-all': '0' });
    expect(Number(facts.acknowledged)).toBeGreaterThan(100);
    expect(await findPrimary(real)).toBe(before.leader);
    expect(await readStarts(real)).toEqual(before.starts);
    const others = SERVER_NAMES.filter((host) => host !== before.leader);
    expect(await streamingFrom(real, await findPrimary(real))).toBe(others.join(','));
    process.stdout.write(
      `migrate, ${run.ending?.ending ?? 'paused'}: ${facts['outage-seconds']} s without a write, ${facts.lost} of ${facts.acknowledged} lost\n`,
    );
  }

  it('refuses in the plan while somebody has paused Patroni', async () => {
    const leader = await findPrimary(real);
    await on(leader, PAUSE);
    const refused = await real.run('migrate', ON_RAFT);
    expect(describeEnding(refused)).toMatch(/Patroni was paused by hand/);
    expect(refused.approval).toBeUndefined();
    await real.abandon(refused.runId);
    await on(leader, RESUME);
    expect(await onServers('command -v etcd')).toEqual(['', '', '']);
  });

  it('is not done by a deploy', async () => {
    expect(describeEnding(await real.run('deploy', ON_ETCD))).toBe('ok: Nothing to change.');
  });

  it('resumes Patroni when it fails halfway, and loses nothing', async () => {
    const before = { leader: await findPrimary(real), starts: await readStarts(real) };
    const stranded = SERVER_NAMES.findLast((host) => host !== before.leader) ?? 'none';
    await on(
      stranded,
      'mkdir -p /etc/apt/preferences.d; printf "Package: python3-etcd\\nPin: version *\\nPin-Priority: -1\\n" >/etc/apt/preferences.d/no-etcd',
    );
    const failed = await real.run('migrate', ON_RAFT);
    await on(stranded, 'rm /etc/apt/preferences.d/no-etcd');
    expect(describeEnding(failed)).toMatch(/^failed: .*Could not install .*python3-etcd/);
    await expectUnharmed(failed, before);
    expect(await onServers(STORE)).toEqual(SERVER_NAMES.map((host) => (host === stranded ? 'raft\n' : 'etcd3\n')));
    // Only the node that was left behind is still paused, or it would elect itself.
    expect(await on(before.leader, 'patronictl -c /etc/patroni/config.yml show-config')).not.toContain('pause');
    const quorum = (await real.status(ON_RAFT)).find(({ check }) => check === 'dcs-quorum');
    expect(quorum).toMatchObject({ answer: 'fail', text: expect.stringContaining('is only done on') as unknown });
  });

  it('completes on a second run, with the same primary, timeline and processes', async () => {
    const before = { leader: await findPrimary(real), starts: await readStarts(real) };
    const done = await real.run('migrate', ON_RAFT);
    expect(describeEnding(done)).toBe('ok: ');
    await expectUnharmed(done, before);
    expect(await onServers(STORE)).toEqual(['etcd3\n', 'etcd3\n', 'etcd3\n']);
    expect(await onServers('ls -d /opt/keybuzz/postgresql/raft; ss -Hltn sport = :7000')).toEqual(['', '', '']);
    expect(await notPassing(real)).toEqual(['cluster-ports: warn']);
  });

  it('has nothing to do on a third run, and neither has a deploy with etcd3', async () => {
    const again = await real.run('migrate', ON_RAFT);
    expect(describeEnding(again)).toBe('ok: ');
    expect([...new Set(again.preview?.changes.map(({ step }) => step))]).toEqual(['probe-start']);
    expect(describeEnding(await real.run('deploy', ON_ETCD))).toBe('ok: Nothing to change.');
  });

  it('is not taken back to RAFT by a deploy', async () => {
    expect(describeEnding(await real.run('deploy', ON_RAFT))).toBe('ok: Nothing to change.');
  });

  it.each(['failover', 'drill'] as const)('survives a %s without losing a write', async (verb) => {
    const before = await findPrimary(real);
    const moved = await real.run(verb, ON_ETCD);
    expect(describeEnding(moved)).toBe('ok: ');
    expect(collectChecks(moved)).toMatchObject({ outage: 'pass', 'lost-writes': 'pass', 'two-primaries': 'pass' });
    const facts = collectFacts(moved);
    expect(facts).toMatchObject({ lost: '0', 'lost-by-all': '0' });
    expect(Number(facts.acknowledged)).toBeGreaterThan(100);
    const leader = await findPrimary(real);
    expect(leader).not.toBe(before);
    expect(await streamingFrom(real, leader)).toBe(SERVER_NAMES.filter((host) => host !== leader).join(','));
    process.stdout.write(
      `${verb} with etcd3: ${facts['outage-seconds']} s without a write, ${facts.lost} of ${facts.acknowledged} lost\n`,
    );
  });

  describeFaults(ETCD_TABLE, {
    open: () => ({
      fleet: real.fleet,
      ask: () => real.status(ON_ETCD),
      resolveHost: (host) => resolveHost(real, host),
    }),
  });

  it('is removed with its etcd, whose data is kept, and has nothing to do a second time', async () => {
    expect(describeEnding(await real.run('remove', ON_ETCD))).toBe('ok: ');
    for (const left of await onServers(
      'ls /opt/keybuzz/postgresql /etc/default; systemctl is-enabled etcd patroni; ss -Hltn',
    )) {
      expect(left).toMatch(/data\.removed-\d{8}T\d{6}Z\netcd\.removed-/);
      expect(left).toMatch(/^disabled\ndisabled$/m);
      expect(left).not.toMatch(/^etcd$|:2379|:2380|:5432/m);
    }
    expect(describeEnding(await real.run('remove', ON_ETCD))).toBe('ok: Nothing to change.');
  });

  it('is deployed from scratch with etcd on each node, and passes every check, including the one for the store', async () => {
    expect(describeEnding(await real.run('deploy', ON_ETCD))).toBe('ok: ');
    expect(await notPassing(real)).toEqual(['cluster-ports: warn']);
    expect(await onServers('ss -Hltn sport = :7000')).toEqual(['', '', '']);
    const leader = await findPrimary(real);
    expect(await ask(real, PROXIES['haproxy-01'], 6432, 'select host(inet_server_addr())')).toBe(SERVERS[leader]);
  });

  it("requires a password to read or write Patroni's keys", async () => {
    const host = 'db-master-01';
    const read = `printf '{"key": "AA==", "range_end": "AA=="}'`;
    const post = `perl -MIO::Socket::INET -e 'local $/; my $b = <STDIN>; my $s = IO::Socket::INET->new("${SERVERS[host]}:2379");
      print $s "POST /v3/kv/range HTTP/1.0\\r\\nContent-Length: " . length($b) . "\\r\\n\\r\\n$b"; print <$s>'`;
    expect(await on(host, `${read} | ${post}`)).toMatch(/^HTTP\/1\.\d 4\d\d/);
  });

  it('hashes the passwords cheaply, so that Patroni can log in to a busy etcd in time', async () => {
    const listCosts = "grep -aoP '[$]2a[$]\\K\\d\\d' /opt/keybuzz/postgresql/etcd/member/snap/db | sort -u";
    expect(await on('db-master-01', listCosts)).toBe('04\n');
  });

  it('changes and restarts nothing on a second deploy', async () => {
    const before = await onServers(UNITS);
    expect(describeEnding(await real.run('deploy', ON_ETCD))).toBe('ok: Nothing to change.');
    expect(await onServers(UNITS)).toEqual(before);
  });
});
