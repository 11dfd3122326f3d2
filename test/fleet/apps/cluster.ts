import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DEFAULT_PLATFORM } from '../../../src/inventory/index.ts';
import type { RunState } from '../../../src/jobs/index.ts';
import { isOver, describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { startBalancer, type Balancer } from '../platform/balancers.ts';
import { NODES, writeClusterInventory } from '../k3s/cluster.ts';
import { REGISTRY, startCluster, type Cluster } from '../kubernetes/cluster.ts';
import { command } from '../operator.ts';

/** Canaries: what the applications are given, which no plan and no log may show. */
export const CANARIES = {
  SESSION_KEY: 'canarySessionPassword0123456789abcdef',
  APP_PASSWORD: 'canaryApplicationPassword0123456789abcdef',
  REDIS_PASSWORD: 'canaryRedisPassword0123456789abcdef',
};

export const MASTER = 'k8s-master-01';
const WORKERS = { 'k8s-worker-01': '10.0.0.110', 'k8s-worker-02': '10.0.0.111' };
export const PUBLIC = { 'lb-keybuzz-1': '10.0.0.5', 'lb-keybuzz-2': '10.0.0.6' };

/** Workers and load balancers. */
export const ENTRY_POINTS = { ...WORKERS, ...PUBLIC };

/** An app that responds with its version. Like most, it exits at once on SIGTERM. `then` is what it does next. */
export const serving = (version: string, then = 'wait'): string =>
  `mkdir /tmp/www; cd /tmp/www; echo ${version} | tee index.html >healthz; trap exit TERM; httpd -f -p $PORT & ${then}`;

/** A real Kubernetes cluster, with load balancers in front of its workers. */
export interface AppsDeployment extends LiveDeployment, Cluster {
  balancers: Record<keyof typeof PUBLIC, Balancer>;
  /**
   * Pins a version of these apps, and restarts bot and worker, as an operator does. Its image runs `script`; without
   * one, the registry doesn't have it.
   */
  pin(apps: readonly string[], version: string, script?: string): Promise<void>;
  /** Runs a command, abandons the run if it pauses, and resolves to its state before that. */
  attempt(text: string): Promise<RunState & { outcome: string }>;
  /** `<version> <node>` of each of an app's pods that isn't stopping. */
  listPods(app: string): Promise<string[]>;
}

export const APPS = DEFAULT_PLATFORM.apps;
export const APP_NAMES = APPS.map(({ name }) => name);

/** Opens a cluster of three masters and two workers. No app is pinned or deployed yet. */
export async function openApps(): Promise<AppsDeployment> {
  const directory = await mkdtemp(join(tmpdir(), 'keybuzz-fleet-apps-'));
  const real = await openLiveDeployment({
    hosts: NODES,
    inventoryFile: await writeClusterInventory(directory),
    credentials: {
      'apps.env': `SESSION_KEY=${CANARIES.SESSION_KEY}\n`,
      'postgresql.env': `APP_PASSWORD=${CANARIES.APP_PASSWORD}\n`,
      'redis.env': `REDIS_PASSWORD=${CANARIES.REDIS_PASSWORD}\n`,
    },
  });
  const close = async () => {
    await real.close();
    await rm(directory, { recursive: true });
  };
  const cluster = await startCluster(real.fleet).catch(async (error: unknown) => {
    await close();
    throw error;
  });
  const balance = (address: string) =>
    startBalancer(real.fleet.netns, { address, ports: [80, 443], targets: () => Object.values(WORKERS) });
  const balancers = {
    'lb-keybuzz-1': await balance(PUBLIC['lb-keybuzz-1']),
    'lb-keybuzz-2': await balance(PUBLIC['lb-keybuzz-2']),
  };
  const images: Record<string, string> = {};
  let running = [real.bot, real.worker];
  return {
    ...real,
    ...cluster,
    balancers,
    async pin(apps, version, script) {
      for (const app of apps) {
        const sha256 = script === undefined ? '0'.repeat(64) : await cluster.push(app, version, script);
        images[app] = `${REGISTRY}/${app}:${version}@sha256:${sha256}`;
      }
      const settings = APPS.map(({ name, port, health }) => [name, { image: images[name], port, health }] as const);
      await writeFile(join(directory, 'platform.yaml'), JSON.stringify({ apps: Object.fromEntries(settings) }));
      await Promise.all(running.map((one) => one.end('SIGTERM')));
      running = await Promise.all([real.start('bot'), real.start('worker')]);
    },
    async attempt(text) {
      const run = await command(real, text);
      if (run.status === 'paused') await real.when(await real.decide('operator', run, 'abandon'), isOver);
      return { ...run, outcome: describeOutcome(run) };
    },
    async listPods(app) {
      const columns = 'custom-columns=:spec.containers[0].image,:spec.nodeName,:metadata.deletionTimestamp';
      const table = await cluster.kubectl(`-n keybuzz get pods -l app.kubernetes.io/name=${app} -o '${columns}'`);
      return [...table.matchAll(/:([^:@]+)@\S+ +(\S+) +<none>$/gm)].map((row) => `${row[1]} ${row[2]}`).sort();
    },
    async close() {
      await Promise.all(Object.values(balancers).map((balancer) => balancer.close()));
      await close();
    },
  };
}

/** What `listPods` returns when a pod of this version runs on each worker. */
export const onEachWorker = (version: string): string[] => Object.keys(WORKERS).map((node) => `${version} ${node}`);
