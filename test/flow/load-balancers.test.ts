import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { pino } from 'pino';
import { createSite } from '../../sandbox/demo/site.ts';
import { startFleet, type Fleet } from '../../sandbox/fleet/index.ts';
import { startHetznerSandbox, type HetznerSandbox } from '../../sandbox/hetzner/index.ts';
import { startSlackSandbox, type SlackSandbox } from '../../sandbox/slack/index.ts';
import { startBot } from '../../src/bot/app.ts';
import { createExecute } from '../../src/commands/index.ts';
import { parsePolicy } from '../../src/commands/policy/schema.ts';
import { POLICY_VERBS } from '../../src/commands/verbs/index.ts';
import { parseRedisUrl } from '../../src/config/redis-url.ts';
import { Secret } from '../../src/core/secret.ts';
import { loadInventory } from '../../src/inventory/index.ts';
import type { Closer, RunState } from '../../src/jobs/index.ts';
import { STEP_KINDS } from '../../src/modules/step-kinds.ts';
import { openMonitoredEngine, type MonitoredEngine } from '../../src/monitoring/index.ts';
import type { StartedWorker } from '../../src/jobs/start-worker.ts';
import { startMonitoringWorker } from '../../src/monitoring/worker.ts';
import { assembleScript, MODULES } from '../../src/modules/index.ts';
import { until } from '../fleet/host/process.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../helpers/redis.ts';
import { buildBotConfig, NO_LIMITS } from '../helpers/bot-settings.ts';
import { askAnne } from '../helpers/slack/approvers.ts';
import { followRuns, hasStopped, describeOutcome, type SlackRuns } from '../helpers/slack/runs.ts';

const POLICY = `
people:
  olga: { name: Olga Operator, slack: [U0OPERATOR] }
  anne: { name: Anne Approver, slack: [U0APPROVER] }
  aldo: { name: Aldo Approver, slack: [U0APPROVER2] }
rules: [{ who: [everyone], verbs: ['*'] }]
approvals:
  disruptive: { approvals: 1, by: [everyone] }
  destructive: { approvals: 2, by: [everyone] }
`;

const site = createSite();
const inventory = loadInventory(site.inventoryFile);
const known = {
  modules: MODULES.map(({ name }) => name),
  hosts: inventory.hosts.map(({ name }) => name),
  verbs: POLICY_VERBS,
};
const policy = parsePolicy(POLICY, 'policy.yaml', known);
const parts = { sweepMs: 200, warn: () => undefined };
const hashScript = (script: string) => assembleScript(script).hash;

let redis: PrivateRedis;
let fleet: Fleet;
let slack: SlackSandbox;
let engine: MonitoredEngine;
let runs: SlackRuns;
let hetzner: HetznerSandbox;
let prefix: string;
let startNextWorker: (token?: string) => Promise<StartedWorker>;
const closers: Closer[] = [];

beforeAll(async () => {
  redis = await startRedis();
  // Only the orchestrator is needed. It reports all ports as reachable, as there is no real traffic here.
  const hosts = site.hosts.filter(({ name }) => name === 'install-01' || name.startsWith('minio'));
  fleet = await startFleet({ hosts, authorizedKey: site.publicKey });
  site.pinHosts(fleet.knownHosts);
});

afterAll(async () => {
  await fleet.close();
  await redis.stop();
  site.remove();
});

beforeEach(async () => {
  prefix = freshPrefix();
  const endpoint = parseRedisUrl(redis.url);
  const servers = inventory.hosts.map(({ name, privateIp }) => ({ name, privateIp }));
  hetzner = await startHetznerSandbox({ servers, zones: ['keybuzz.io'], actionMs: 5, healthMs: 20 });
  closers.push(() => hetzner.close());
  slack = await startSlackSandbox();
  closers.push(() => slack.close());
  engine = openMonitoredEngine({ endpoint, prefix, ...parts });
  closers.push(() => engine.close());
  runs = followRuns({ slack, engine, defaultTimeoutMs: 40_000 });
  startNextWorker = async (token = hetzner.token) => {
    const worker = await startMonitoringWorker({
      endpoint,
      prefix,
      inventory,
      modules: MODULES,
      stepKinds: STEP_KINDS,
      assemble: assembleScript,
      ...parts,
      ssh: { keyFile: site.keyFile, agentSocket: undefined, port: fleet.port },
      knownHostsFile: site.knownHostsFile,
      credentialsDirectory: site.credentialsDirectory,
      hcloud: {
        token: token === '' ? undefined : new Secret('HCLOUD_TOKEN', token),
        endpoint: hetzner.endpoint,
        pace: { retryMs: 10, pollMs: 10, apiTimeoutMs: 20_000 },
      },
      leaseMs: 1000,
      unreachableMs: 5000,
    });
    closers.push(() => worker.close());
    return worker;
  };
  const stop = await startBot({
    config: buildBotConfig(slack),
    engine,
    execute: createExecute({ engine, inventory, policy: () => policy, modules: MODULES, hashScript }),
    findApprovers: askAnne,
    logger: pino({ level: 'silent' }),
    limits: NO_LIMITS,
  });
  closers.push(stop);
});

afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

/** Types a command, and approves it as these people; resolves when the run asks for more, pauses or ends. */
async function runCommand(text: string, ...approvers: string[]): Promise<RunState> {
  const run = await runs.run('operator', text);
  for (const person of approvers) await runs.decide(person, run, 'approve');
  return runs.when(run, hasStopped);
}

/** What the run would change, and what else its plan says. */
const formatPlan = ({ preview }: RunState) => JSON.stringify([preview?.changes, preview?.diffs]);

/** The results of the checks, as text. */
const formatResults = ({ steps }: RunState) => steps.flatMap(({ checks }) => checks.map(({ text }) => text)).join('\n');

describe('/keybuzz deploy lb', () => {
  it('creates four load balancers after one approval, then does nothing, and corrects drift', async () => {
    const first = await startNextWorker();
    const deploy = await runCommand('deploy lb');
    expect(new Set(deploy.preview?.changes.map(({ host }) => host)).size).toBe(5);
    await runs.decide('approver', deploy, 'approve');
    // The next worker continues if one stops halfway.
    await until('the first load balancer', 20_000, () => hetzner.balancer('lb-keybuzz-1')?.network);
    await first.close();
    await startNextWorker();
    expect(describeOutcome(await runs.when(deploy, hasStopped))).toMatch(/^ok/);
    const made = [...hetzner.world.balancers.values()].map(({ name, network, isPublic, services, targets }) => {
      return { name, ip: network?.ip, isPublic, services: services.length, targets: targets.length };
    });
    expect(made.sort((a, b) => (a.name < b.name ? -1 : 1))).toEqual([
      { name: 'lb-haproxy', ip: '10.0.0.10', isPublic: false, services: 5, targets: 2 },
      { name: 'lb-keybuzz-1', ip: '10.0.0.5', isPublic: true, services: 2, targets: 5 },
      { name: 'lb-keybuzz-2', ip: '10.0.0.6', isPublic: true, services: 2, targets: 5 },
      { name: 'lb-mariadb', ip: '10.0.0.20', isPublic: false, services: 1, targets: 2 },
    ]);

    const posts = () => hetzner.exchanges.filter(({ method }) => method !== 'GET').length;
    const before = posts();
    expect(describeOutcome(await runCommand('deploy lb'))).toBe('ok: Nothing to change.');
    expect(posts()).toBe(before);

    const haproxy = hetzner.balancer('lb-haproxy');
    haproxy?.targets.pop();
    haproxy?.services.push({ ...haproxy.services[0], listen_port: 9999, sinceMs: 0 } as never);
    const plan = formatPlan(await runCommand('plan lb'));
    expect(plan).toMatch(/haproxy-02.*target added/);
    expect(plan).toContain('not managed by KeyBuzz, kept');
    expect(posts()).toBe(before);
    const answers = formatResults(await runCommand('status lb'));
    expect(answers).toContain('lb-haproxy needs target haproxy-02');
    expect(answers).toContain('lb-haproxy also has port 9999');
    await runCommand('deploy lb', 'approver');
    expect(hetzner.balancer('lb-haproxy')).toMatchObject({ targets: [{}, {}] });
    expect(haproxy?.services).toHaveLength(6);
    await runCommand('deploy lb --prune', 'approver', 'approver2');
    expect(haproxy?.services).toHaveLength(5);
  });

  it('stops if something has changed since the approval, and needs another approval to resume', async () => {
    await startNextWorker();
    await runCommand('deploy lb', 'approver');
    const mariadb = hetzner.balancer('lb-mariadb');
    mariadb?.targets.pop();
    const deploy = await runCommand('deploy lb');
    // Somebody else changes the load balancer while the worker makes the approved change.
    hetzner.disturb(({ path }) => {
      if (path.endsWith('add_target') && mariadb !== undefined) mariadb.algorithm = 'round_robin';
      return undefined;
    });
    await runs.decide('approver', deploy, 'approve');
    expect(describeOutcome(await runs.when(deploy, hasStopped))).toMatch(/^paused: .*has changed since the approval/);
    expect(mariadb).toMatchObject({ algorithm: 'round_robin', targets: [{}, {}] });
    await runs.decide('operator', deploy, 'resume');
    await runs.decide('approver2', deploy, 'approve');
    expect(describeOutcome(await runs.when(deploy, hasStopped))).toMatch(/^ok/);
    expect(mariadb).toMatchObject({ algorithm: 'least_connections' });
  });

  it('names the missing variable if the worker has no token', async () => {
    await startNextWorker('');
    expect(describeOutcome(await runCommand('plan lb'))).toContain('HCLOUD_TOKEN');
    expect(formatResults(await runCommand('status lb'))).toContain('HCLOUD_TOKEN is not set');
  });

  it('changes nothing if the address is in use, and reports by whom', async () => {
    hetzner.server('install-01').privateNet.push({ network: hetzner.networkId, ip: '10.0.0.20', aliasIps: [] });
    await startNextWorker();
    expect(describeOutcome(await runCommand('plan lb'))).toContain('10.0.0.20 is already used by server install-01');
    expect(hetzner.exchanges.filter(({ method }) => method !== 'GET')).toEqual([]);
  });
});

describe('/keybuzz failover lb', () => {
  it('removes a target from each private load balancer, adds it again and waits until it is healthy', async () => {
    await startNextWorker();
    await runCommand('deploy lb', 'approver');
    const asked = hetzner.exchanges.length;
    expect(describeOutcome(await runCommand('failover lb', 'approver'))).toMatch(/^ok/);
    const paths = hetzner.exchanges.slice(asked).filter(({ method }) => method === 'POST');
    expect(paths.map(({ path }) => path.split('/').at(-1)).sort()).toEqual([
      'add_target',
      'add_target',
      'remove_target',
      'remove_target',
    ]);
    expect(hetzner.balancer('lb-haproxy')?.targets).toHaveLength(2);
  });
});
