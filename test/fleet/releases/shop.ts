import { appendFile, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RunState } from '../../../src/jobs/index.ts';
import { findMessages, readable } from '../../helpers/slack/messages.ts';
import { serving } from '../apps/cluster.ts';
import { request, requestsWhile, type Requests } from '../apps/requests.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { issueCertificate } from '../kubernetes/certificate.ts';
import { startCluster, type Cluster } from '../kubernetes/cluster.ts';
import { approveAll } from '../operator.ts';
import { shell } from '../shell.ts';
import { writeInventory } from '../whole-platform.ts';
import { buildApp, hostOf, PRIVATE, type Shape } from './manifests.ts';

export const MASTER = 'k8s-master-01';
export const HOSTS = [MASTER, 'k8s-worker-01', 'k8s-worker-02'];

/** The ingress of each worker. */
const ENTRY_POINTS = ['10.0.0.110', '10.0.0.111'] as const;

const NAMESPACES = ['shop', 'dev'];

const ERROR_PAGE = String.raw`mkdir -p /tmp/www/cgi-bin; cd /tmp/www; touch healthz; echo template not found
  printf '%s\n' '#!/usr/local/bin/busybox sh' 'printf "Status: 500 Error\r\n\r\n"' >cgi-bin/index.cgi; chmod +x cgi-bin/*
  trap exit TERM; httpd -f -p $PORT & wait`;

/** What the image of each tag runs. */
const VERSIONS = {
  '1.0': serving('1.0', 'echo "listening with $LICENSE and $DSN"; wait'),
  '1.1': serving('1.1'),
  '1.2': serving('1.2'),
  crash: 'echo "::fact reason forged"; echo "$LICENSE $DSN password=hunter2"; echo no such table: users; exit 3',
  'late-crash': serving('late-crash', 'sleep 25; echo out of memory; exit 1'),
  'never-ready': 'echo waiting for the database; trap exit TERM; httpd -f -p $PORT & wait',
  'error-page': ERROR_PAGE,
};

/** A run that has stopped, and all that Slack shows of it. */
export type Shown = RunState & { shown: string };

/** A cluster that somebody else has built, with the namespaces `shop` and `dev`. Changes to `dev` need no approval. */
export interface Shop extends LiveDeployment, Cluster {
  /** By tag. */
  digests: Record<string, string>;
  /** Restarts bot and worker with this platform.yaml, and this environment of the worker. */
  configure(platform: object, environment?: Record<string, string>): Promise<void>;
  /** Creates an app with kubectl, and waits until it serves. */
  install(name: string, shape?: Shape): Promise<void>;
  /** Approves a run and waits for it. Throws if it shows or records a private value. */
  finish(run: RunState): Promise<Shown>;
  /** Types a command, and finishes its run. */
  type(text: string): Promise<Shown>;
  /** The same, while a client requests the app 20 times a second. */
  typeUnderLoad(app: string, text: string): Promise<Shown & { requests: Requests }>;
  /** The image of a Deployment in `shop`. */
  readImage(app: string): Promise<string>;
  /** Waits until each worker responds with this version of an app, many times in a row. */
  untilServing(app: string, version: string, namespace?: string): Promise<void>;
  /** Deletes all apps. */
  clear(): Promise<void>;
}

async function prepare(real: LiveDeployment): Promise<Cluster & Pick<Shop, 'digests'>> {
  const cluster = await startCluster(real.fleet);
  const digests: Shop['digests'] = {};
  for (const [tag, script] of Object.entries(VERSIONS)) {
    digests[tag] = `sha256:${await cluster.push('session', tag, script)}`;
  }
  for (const namespace of NAMESPACES) {
    await cluster.kubectl(`create namespace ${namespace}`);
    await cluster.kubectl(`-n ${namespace} create secret generic database --from-literal=DSN=${PRIVATE.secret}`);
    await shell(real.fleet, MASTER, issueCertificate(`${namespace}/tls`, hostOf('*', namespace), 90));
  }
  const override = '  overrides: [{ risk: disruptive, namespaces: [dev], approvals: 0 }]\n';
  await appendFile(join(real.directory, 'policy.yaml'), override);
  return { ...cluster, digests };
}

async function finish(real: LiveDeployment, run: RunState): Promise<Shown> {
  const state = await approveAll(real, run);
  const messages = state.origin.isPrivate
    ? real.slack.ephemerals('operator').slice(-1)
    : findMessages(real.slack, run.runId);
  const shown = messages.map(readable).join('\n');
  const leak = /.{0,80}(?:canary-of|hunter2)/.exec(shown + JSON.stringify(await real.events(run)) + real.logs());
  if (leak !== null) throw new Error(`${state.command} shows a private value: ${leak[0]}`);
  return { ...state, shown };
}

async function untilServing(app: string, version: string, namespace?: string): Promise<void> {
  const page = { host: hostOf(app, namespace), health: '/' };
  const isServing = async () => {
    const answers = await Promise.all(ENTRY_POINTS.flatMap((way) => [1, 2, 3, 4].map(() => request(way, page))));
    return answers.every((answer) => answer === version) || undefined;
  };
  await until(`${app} serves ${version}`, 60_000, isServing, 500);
}

export async function openShop(hosts = HOSTS): Promise<Shop> {
  const directory = await mkdtemp(join(tmpdir(), 'keybuzz-fleet-shop-'));
  const real = await openLiveDeployment({
    hosts,
    inventoryFile: await writeInventory(directory, hosts, ''),
    credentials: {},
  });
  const close = async () => {
    await real.close();
    await rm(directory, { recursive: true });
  };
  const cluster = await prepare(real).catch(async (error: unknown) => {
    await close();
    throw error;
  });
  const shop: Shop = {
    ...real,
    ...cluster,
    async configure(platform, environment) {
      await writeFile(join(directory, 'platform.yaml'), JSON.stringify(platform));
      await Promise.all([shop.bot, shop.worker].map((one) => one.end('SIGTERM')));
      [shop.bot, shop.worker] = await Promise.all([real.start('bot'), real.start('worker', environment)]);
    },
    async install(name, shape = {}) {
      const { namespace = 'shop', kind = 'Deployment' } = shape;
      await cluster.apply(...buildApp(name, shape));
      await cluster.kubectl(`-n ${namespace} rollout status ${kind}/${name} --timeout=120s`);
      await untilServing(name, '1.0', namespace);
    },
    finish: (run) => finish(real, run),
    type: async (text) => finish(real, await real.run('operator', text)),
    async typeUnderLoad(name, text) {
      const typed = shop.type(text);
      const requests = await requestsWhile(() => typed, [{ name, host: hostOf(name), health: '/' }], ENTRY_POINTS[1]);
      return { ...(await typed), requests };
    },
    readImage: (app) => cluster.kubectl(`-n shop get deployment/${app} -o jsonpath={.spec.template..image}`),
    untilServing,
    async clear() {
      for (const namespace of NAMESPACES) {
        await cluster.kubectl(`-n ${namespace} delete deploy,sts,ds,cronjob,service,ingress,quota --all`);
      }
    },
    close,
  };
  return shop;
}
