import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { DEBIAN } from '../host/settings.ts';
import type { RunState } from '../../../src/jobs/index.ts';
import { listBalancers } from '../../../src/modules/lb/balancers.ts';
import { describeOutcome, hasStopped } from '../../helpers/slack/runs.ts';
import { clusterOn } from '../kubernetes/cluster.ts';
import { describeLong } from '../../long/options.ts';
import { openWholePlatform, type WholePlatform } from '../whole-platform.ts';
import { describeApplication } from '../witness/application.ts';
import { describeRecord, objectionsTo, summarizeRecord, type Application } from '../witness/record.ts';
import { startWitness, type Witness } from '../witness/witness.ts';
import { listOldCode, offerUpdates } from './offers.ts';
import { listNodes, listPods, setUpPlatform } from './platform.ts';
import { CLUSTERS } from '../clusters.ts';

const ORCHESTRATOR = 'install-01';
const SUFFIX = '+t1';
const HOSTS = [
  ...new Set([...CLUSTERS.postgresql.hosts, ...CLUSTERS.redis.hosts, ...CLUSTERS.k3s.hosts]),
  // The module lb needs a host with each of these roles. Nothing runs on them.
  'proxysql-01',
  'minio-01',
  // A reserve host.
  'app-01',
];
const PACKAGES = [
  'postgresql-17',
  'patroni',
  'pgbouncer',
  'redis-server',
  'redis-sentinel',
  'haproxy',
  'containerd',
  DEBIAN.openssl,
];

/** The services that share their proxies. test/fleet/faults updates each of the other services alone. */
const SERVICES = ['postgresql', 'redis'] as const;
type Service = (typeof SERVICES)[number];

const PAUSE_SECONDS_MAX = 10;

/** At their usual pace, the witnesses and their services would take much of the machine. A slower one sees longer pauses. */
const WRITE_EVERY_MS = 300;

/** For the set-up, and for the update: 17 hosts share a machine with two cores. */
const TIMEOUT_MS = 2_400_000;

/**
 * On real servers, one host's package work can't delay the checks of another. Here all share two cores, so each session
 * that calls apt gets a tenth of the usual share (sched(7), "The autogroup feature").
 */
const GIVE_WAY = `install /dev/stdin /usr/local/bin/apt-get <<'END'
#!/bin/sh
{ echo 10 >/proc/self/autogroup; } 2>/dev/null
exec nice -n 10 /usr/bin/apt-get "$@"
END`;

let real: WholePlatform;

const listRebooted = () => real.hosts.filter((host) => host !== ORCHESTRATOR);

/** The lines that a command prints on all hosts, each after the name of its host. */
async function askAll(command: string): Promise<string[]> {
  const ask = async (host: string) => (await real.on(host, command)).split('\n').map((line) => `${host} ${line}`);
  return (await Promise.all(real.hosts.map(ask))).flat();
}

const listBoots = () => askAll('cat /proc/sys/kernel/random/boot_id');
const listVersions = () => askAll(String.raw`dpkg-query -W | grep -P '^(${PACKAGES.join('|')})(:amd64)?\t.'`);

/** PostgreSQL's timeline and Sentinel's epoch, which go up by one with each new primary. */
async function countPrimaries(): Promise<{ postgresql: number; redis: number }> {
  const password = await real.credential('postgresql', 'APP_PASSWORD');
  const psql = `PGPASSWORD=${password} psql -U keybuzz -h ${real.inventory.platform.loadBalancers.internal.address} -XAtqc`;
  const walFile = await real.on('haproxy-01', `${psql} 'select pg_walfile_name(pg_current_wal_lsn())'`);
  const epoch = /^config-epoch\n(\d+)$/m.exec(await real.askSentinel('redis-01', 'sentinel masters'))?.[1];
  if (epoch === undefined) throw new Error('Sentinel knows no primary.');
  return { postgresql: Number.parseInt(walFile.slice(0, 8), 16), redis: Number(epoch) };
}

/** The clients reach HAProxy through its load balancer. */
async function describeClients(service: Service): Promise<Application> {
  const application = { ...(await describeApplication(real, service)), writeEveryMs: WRITE_EVERY_MS };
  const host = real.inventory.platform.loadBalancers.internal.address;
  const ports = new Set(application.addresses.map(({ port }) => port));
  return { ...application, addresses: [...ports].map((port) => ({ host, port })) };
}

/** The longest pause in writes that the run has measured. Throws if it measured none. */
function readOutage({ steps }: RunState, service: Service): number {
  const probes = steps.filter(({ id }) => id.endsWith(`probe-stop-${service}`)).flatMap(({ hosts }) => hosts);
  const outages = probes.flatMap(({ facts }) => facts['outage-seconds'] ?? []).map(Number);
  const longest = Math.max(...outages);
  if (!Number.isFinite(longest)) throw new Error(`The run measured no outage of ${service}.`);
  return longest;
}

const readPlatform = async () => ({
  boots: await listBoots(),
  versions: await listVersions(),
  primaries: await countPrimaries(),
  pods: await listPods(real),
});

const requestUpdate = async () => real.when(await real.run('operator', 'update all'), hasStopped);

describeLong('update all, on PostgreSQL, Redis, their proxies, Kubernetes, a reserve host and the orchestrator', () => {
  const witnesses = new Map<Service, Witness>();
  let before: Awaited<ReturnType<typeof readPlatform>>;
  let run: RunState;

  beforeAll(async () => {
    real = await openWholePlatform({ hosts: HOSTS, deploysAll: false });
    await setUpPlatform(real);
    await offerUpdates(real.fleet, real.hosts, PACKAGES, { suffix: SUFFIX });
    for (const host of listRebooted()) await real.on(host, 'touch /run/reboot-required');
    await Promise.all(real.hosts.map((host) => real.on(host, GIVE_WAY)));
    before = await readPlatform();
  }, TIMEOUT_MS);

  afterAll(async () => {
    for (const witness of witnesses.values()) await witness.kill();
    await real.close();
  });

  it(
    'ends well after one approval',
    async () => {
      run = await requestUpdate();
      expect(describeOutcome(run)).toMatch(/^waiting-approval/);
      expect(run.preview?.leftOut).toEqual([]);
      for (const service of SERVICES) witnesses.set(service, await startWitness(await describeClients(service)));
      run = await real.when(await real.decide('approver', run, 'approve'), hasStopped, TIMEOUT_MS);
      expect(describeOutcome(run)).toMatch(/^ok/);
      expect((await real.events(run)).filter(({ type }) => type === 'approval.requested')).toHaveLength(1);
    },
    TIMEOUT_MS,
  );

  it.each(SERVICES)('loses no write to %s, and pauses no longer than it reports', async (service) => {
    const record = await witnesses.get(service)?.stop();
    if (record === undefined) throw new Error(`${service} had no witness.`);
    const outageSeconds = readOutage(run, service);
    process.stdout.write(
      `The witness of ${service} (reported outage: ${outageSeconds} s):\n${describeRecord(record)}\n`,
    );
    expect(objectionsTo({ outageSeconds }, record)).toEqual([]);
    for (const { pause } of summarizeRecord(record)) expect(pause.seconds).toBeLessThanOrEqual(PAUSE_SECONDS_MAX);
  });

  it('installs the new versions', async () => {
    expect(PACKAGES.filter((name) => !before.versions.some((line) => line.includes(` ${name}`)))).toEqual([]);
    expect(await listVersions()).toEqual(before.versions.map((line) => line + SUFFIX));
  });

  it('reboots every host but the orchestrator, and leaves no old code running on them', async () => {
    const unchanged = (await listBoots()).filter((boot) => before.boots.includes(boot));
    expect(unchanged).toEqual([expect.stringContaining(ORCHESTRATOR)]);
    for (const host of listRebooted()) expect([host, await listOldCode(real.fleet, host)]).toEqual([host, []]);
  });

  it('switches PostgreSQL and Redis over once', async () => {
    const { postgresql, redis } = before.primaries;
    expect(await countPrimaries()).toEqual({ postgresql: postgresql + 1, redis: redis + 1 });
  });

  it('drains and uncordons each node of Kubernetes', async () => {
    const pods = await listPods(real);
    // A pod that had been on its node during the reboot would have restarted.
    expect(pods).toMatchObject(listNodes(real).map((node) => ({ node, restarts: 0 })));
    expect(pods.filter(({ name }) => before.pods.some((old) => old.name === name))).toEqual([]);
    expect(await clusterOn(real.fleet).kubectl('get nodes --field-selector spec.unschedulable=true -o name')).toBe('');
  });

  it('puts the proxies and workers back into their load balancers', () => {
    const counts = listBalancers(real.inventory.platform).map(
      ({ name }) => real.hetzner.balancer(name)?.targets.length,
    );
    expect(counts).toEqual([2, 1, 2, 2]);
  });

  it('has nothing to do the second time', async () => {
    const updated = await readPlatform();
    const second = await requestUpdate();
    expect(describeOutcome(second)).toMatch(/^ok/);
    expect([second.approval, second.preview?.changes, second.preview?.leftOut]).toEqual([undefined, [], []]);
    expect(await readPlatform()).toEqual(updated);
  });
});
