import { copyFile, cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { projectFile } from '../../src/core/project-file.ts';
import { loadInventory } from '../../src/inventory/index.ts';
import type { Closer } from '../../src/jobs/index.ts';
import type { CheckResult } from '../../src/modules/contract/checks.ts';
import type { Module } from '../../src/modules/contract/module.ts';
import { findRemedy } from '../../src/modules/contract/remedy.ts';
import { MODULES } from '../../src/modules/index.ts';
import { openDeployment, type Deployment, type DeploymentOptions, type Started } from '../helpers/deployment.ts';
import { describeOutcome } from '../helpers/slack/runs.ts';
import { CLUSTERS, type ClusterName } from './clusters.ts';
import { saveDisks, withDisks } from './host/disks.ts';
import { openFleet, type Fleet } from './host/fleet.ts';
import { startMirror } from './host/mirror.ts';
import { until } from './host/process.ts';
import { openOwnWorker, type OwnWorker } from './in-process.ts';
import { command } from './operator.ts';
import { shell } from './shell.ts';

/** The reason for deploying modules without their requirements. */
const WITHOUT_BASE = 'test hosts without base';

/** In these tests, the operator may also use all of these. */
const MORE_VERBS =
  'release, rollback, adopt, migrate, backup, restore, repair, failover, drill, remove, restart, update, reboot, reboot --hard, lock, unlock, ack, silence, unsilence';

/** A bot and a worker as real processes, a local Slack workspace, and booted hosts. */
export interface LiveDeployment extends Deployment {
  fleet: Fleet;
  /** The first bot and worker. */
  bot: Started;
  worker: Started;
  /** The results of all the module's checks, from a separate worker that doesn't post to Slack. */
  ask(module: Module): Promise<CheckResult[]>;
  /** Runs a Redis command on a host against an address, with the canary password. */
  askRedis(from: string, address: string, command: string): Promise<string>;
  /** Runs a command on a host's Sentinel. */
  askSentinel(host: string, command: string): Promise<string>;
  /** Start times of these services (default: those of redis), to detect restarts. */
  starts(hosts: readonly string[], units?: string): Promise<string[]>;
}

export interface LiveOptions extends Partial<DeploymentOptions> {
  /** These modules are deployed and healthy when the test begins. Their hosts boot from cached disks. */
  deployed?: readonly ClusterName[];
  /** These modules only get empty hosts and their credentials, because the test deploys them itself. */
  empty?: readonly ClusterName[];
  /** More empty hosts. */
  hosts?: readonly string[];
  /** Base is deployed too, so a deploy needs no `--override`. */
  hasBase?: boolean;
  /** Settings for platform.yaml, as YAML. */
  platform?: string;
  /** Hosts that boot from a copy of a saved disk, with the directory of that disk. */
  disks?: Readonly<Record<string, string>>;
}

const listClusters = ({ deployed = [], empty = [] }: LiveOptions) => [...deployed, ...empty];

const listHosts = (names: readonly ClusterName[]) => [...new Set(names.flatMap((name) => CLUSTERS[name].hosts))];

/** Merges YAML texts, each of which has sections of settings. A later setting replaces an earlier one. */
function mergeSettings(texts: readonly (string | undefined)[]): string {
  const merged: Record<string, object> = {};
  for (const sections of texts.map((text) => parse(text ?? '') as Record<string, object> | null)) {
    for (const [name, section] of Object.entries(sections ?? {})) merged[name] = { ...merged[name], ...section };
  }
  return stringify(merged);
}

/** Writes servers.tsv and platform.yaml, and starts the mirror that the modules need. Returns the path of servers.tsv. */
async function writeSettings(directory: string, options: LiveOptions, closers: Closer[]): Promise<string> {
  const clusters = listClusters(options).map((name) => CLUSTERS[name]);
  const pins = clusters.flatMap(({ pin }) => pin ?? []);
  const mirror = pins.length > 0 ? await startMirror(pins) : undefined;
  if (mirror !== undefined) closers.push(() => mirror.close());
  const cached = (options.deployed ?? []).map((name) => CLUSTERS[name].cachedSettings);
  await writeFile(join(directory, 'platform.yaml'), mergeSettings([mirror?.downloads, ...cached, options.platform]));
  const leftOut = clusters.flatMap((cluster) => cluster.leftOut ?? []);
  const rows = (await readFile(projectFile('inventory/servers.tsv'), 'utf8')).split('\n');
  const file = join(directory, 'servers.tsv');
  await writeFile(file, rows.filter((row) => !leftOut.some((host) => row.includes(`\t${host}\t`))).join('\n'));
  return file;
}

/** The credentials files of the modules, by file name. */
function listCredentials(names: readonly ClusterName[]): Record<string, string> {
  const toText = (name: ClusterName) => Object.entries(CLUSTERS[name].credentials).map((pair) => `${pair.join('=')}\n`);
  return Object.fromEntries(names.map((name) => [`${name}.env`, toText(name).join('')]));
}

function askServices(fleet: Fleet): Pick<LiveDeployment, 'askRedis' | 'askSentinel' | 'starts'> {
  const { REDIS_PASSWORD, SENTINEL_PASSWORD } = CLUSTERS.redis.credentials;
  const redisCli = (host: string, password: string | undefined, words: string) =>
    shell(fleet, host, `REDISCLI_AUTH=${password} redis-cli --no-auth-warning ${words}`);
  const show = 'systemctl show -p Id,MainPID,ActiveEnterTimestampMonotonic,ReloadResult';
  return {
    askRedis: (from, address, words) => redisCli(from, REDIS_PASSWORD, `-h ${address} ${words}`),
    askSentinel: (host, words) => redisCli(host, SENTINEL_PASSWORD, `-p 26379 ${words}`),
    starts: (names, units = 'redis-server.service redis-sentinel.service haproxy.service') =>
      Promise.all(names.map(async (host) => `${host}\n${(await fleet.exec(host, `${show} ${units}`)).stdout}`)),
  };
}

/** Boots the hosts, and starts the bot and the worker. Adds what it opens to `closers`. */
async function start(options: LiveOptions, closers: Closer[]): Promise<Omit<LiveDeployment, 'close'>> {
  const clusters = listClusters(options);
  const hosts = [...new Set([...listHosts(clusters), ...(options.hosts ?? [])])];
  const fleet = await openFleet({ hosts, isFresh: true, disks: options.disks ?? {} });
  closers.push(() => fleet.close());
  for (const { preparation } of clusters.map((name) => CLUSTERS[name])) {
    await Promise.all(preparation?.hosts.map((host) => shell(fleet, host, preparation.script)) ?? []);
  }
  const directory = await mkdtemp(join(tmpdir(), 'keybuzz-fleet-test-'));
  closers.push(() => rm(directory, { recursive: true }));
  const knownHostsFile = join(directory, 'known_hosts');
  await copyFile(fleet.knownHostsFile, knownHostsFile);
  const inventoryFile = options.inventoryFile ?? (await writeSettings(directory, options, closers));
  const credentials = { ...listCredentials(clusters), ...options.credentials };
  const { sshKeyFile } = fleet;
  const deployment = await openDeployment({ ...options, credentials, inventoryFile, knownHostsFile, sshKeyFile });
  closers.push(() => deployment.close());
  const policyFile = join(deployment.directory, 'policy.yaml');
  await writeFile(policyFile, (await readFile(policyFile, 'utf8')).replace('verbs: [deploy,', `$& ${MORE_VERBS},`));
  // Most tests never call `ask`, so its worker only starts when it is needed.
  let checker: Promise<OwnWorker> | undefined;
  closers.push(async () => (await checker)?.close());
  return {
    ...deployment,
    ...askServices(fleet),
    fleet,
    bot: await deployment.start('bot'),
    worker: await deployment.start('worker'),
    // Deploying base everywhere would need a resolver and take too long. test/fleet/base/base.test.ts tests it.
    run: (person, text) =>
      deployment.run(person, options.hasBase ? text : text.replace(/^deploy \S+$/, `$& --override ${WITHOUT_BASE}`)),
    async ask(module) {
      checker ??= openOwnWorker({ ...deployment, fleet, inventory: loadInventory(inventoryFile) }, MODULES);
      return (await checker).status(module);
    },
  };
}

async function deploy(real: LiveDeployment, name: string): Promise<void> {
  const run = await command(real, `deploy ${name}`);
  if (run.ending?.ending !== 'ok') throw new Error(`deploy ${name}: ${describeOutcome(run)}`);
}

/** Deploys the modules on empty hosts, and saves their disks and the credentials that the deploys have created. */
async function buildDisks(names: readonly ClusterName[], directory: string): Promise<void> {
  const platform = mergeSettings(names.map((name) => CLUSTERS[name].cachedSettings));
  const real = await openLiveDeployment({ empty: names, platform });
  try {
    for (const name of names) await deploy(real, name);
    await cp(real.credentialsDirectory, join(directory, 'credentials'), { recursive: true });
    for (const { hosts, beforeSaving = '' } of names.map((name) => CLUSTERS[name])) {
      await Promise.all(hosts.map((host) => shell(real.fleet, host, beforeSaving)));
    }
    // The primary stops last, so that it is the primary again after the boot.
    await saveDisks(real.fleet, listHosts(names).reverse(), directory);
  } finally {
    await real.close();
  }
}

/**
 * Waits until a module has come back from its cached disks as far as it does by itself, then deploys it. The deploy
 * starts Galera, heals MinIO, applies the test's own settings, and records the module in this KeyBuzz.
 */
async function resume(real: LiveDeployment, module: Module): Promise<void> {
  let failed: string[] = [];
  const isBack = async () => {
    const results = await real.ask(module);
    failed = results.flatMap(({ answer, text }) => (answer === 'fail' || answer === 'unknown' ? text : []));
    const offered = findRemedy(module, results).command;
    return (
      failed.length === 0 || [`deploy ${module.name}`, `repair ${module.name}`].includes(offered ?? '') || undefined
    );
  };
  await until(`${module.name} after its boot`, 300_000, isBack, 2_000).catch((error: unknown) => {
    throw new Error(`${String(error)} ${failed.join('; ')}`);
  });
  await deploy(real, module.name);
}

/**
 * The set-up for tests on booted hosts. The caller closes it in `afterAll`.
 *
 * @example await openLiveDeployment({ deployed: ['redis'], hosts: ['backup-01'] })
 */
export async function openLiveDeployment(options: LiveOptions): Promise<LiveDeployment> {
  const { deployed = [] } = options;
  const closers: Closer[] = [];
  const close = async () => {
    for (const one of closers.splice(0).reverse()) await one();
  };
  const startFrom = async (directory: string) => {
    const disks = Object.fromEntries(listHosts(deployed).map((host) => [host, join(directory, host)]));
    const read = async (file: string) => [file, await readFile(join(directory, 'credentials', file), 'utf8')] as const;
    const saved = Object.fromEntries(await Promise.all(deployed.map((name) => read(`${name}.env`))));
    return start({ ...options, disks, credentials: { ...options.credentials, ...saved } }, closers);
  };
  try {
    const started =
      deployed.length === 0
        ? await start(options, closers)
        : await withDisks(deployed.join('-'), { build: (to) => buildDisks(deployed, to), use: startFrom });
    const real = { ...started, close };
    for (const module of MODULES.filter(({ name }) => deployed.some((one) => one === name))) await resume(real, module);
    if (deployed.length > 0) process.stdout.write(`The clusters are ready after ${process.uptime().toFixed(0)} s.\n`);
    return real;
  } catch (error) {
    await close();
    throw error;
  }
}
