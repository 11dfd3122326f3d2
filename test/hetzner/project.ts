import { join } from 'node:path';
import { startHetznerSandbox, type HetznerSandbox, type HetznerSandboxOptions } from '../../sandbox/hetzner/index.ts';
import { Secret } from '../../src/core/secret.ts';
import { openHetzner, type CloudChange, type Hetzner, type HetznerSettings } from '../../src/hetzner/index.ts';
import { loadInventory } from '../../src/inventory/index.ts';
import type { DesiredCloud, ProjectWork, DesiredBalancer } from '../../src/modules/contract/cloud.ts';
import { describeCloud } from '../../src/modules/lb/balancers.ts';
import { until as untilGiven } from '../fleet/host/process.ts';

export const inventory = loadInventory(join(import.meta.dirname, '../../inventory/servers.tsv'));
export const desiredCloud: DesiredCloud = describeCloud(inventory);

export function desired(name: string): DesiredBalancer {
  const found = desiredCloud.balancers.find((one) => one.name === name);
  if (found === undefined) throw new Error(`no ${name}`);
  return found;
}

/** Everything that `deploy lb` does. */
export const DEPLOY: readonly ProjectWork[] = [
  ...desiredCloud.balancers.map((balancer): ProjectWork => ({ do: 'reconcile', balancer, prune: false })),
  { do: 'records', zone: 'keybuzz.io', records: desiredCloud.records },
];

export const buildReconcileWork = (name: string, prune = false): ProjectWork => {
  return { do: 'reconcile', balancer: desired(name), prune };
};

/** Much faster than for the real API: nothing here takes more than a few ms. */
const PACE = { retryMs: 2, pollMs: 1, apiTimeoutMs: 30_000 };

const NEVER = new AbortController().signal;

export interface TestProject {
  sandbox: HetznerSandbox;
  hetzner: Hetzner;
  settings: HetznerSettings;
  /** Returns planned changes as `kind target`. */
  plan(work: ProjectWork): Promise<string[]>;
  /** Approves and makes all changes; returns them as `kind target`. */
  run(work: ProjectWork, signal?: AbortSignal): Promise<string[]>;
  /** Runs all of `DEPLOY`. */
  deploy(): Promise<string[]>;
  /** Returns the result of a check as `answer: text`. */
  check(id: string): Promise<string>;
  /** Number of requests so far other than GET. */
  changes(): number;
}

const show = ({ kind, target }: CloudChange): string => `${kind} ${target}`;

/** Starts a simulated project with all servers of the inventory. */
export async function startProject(options: Partial<HetznerSandboxOptions> = {}): Promise<TestProject> {
  const servers = inventory.hosts.map(({ name, privateIp, publicIp }) => ({ name, privateIp, publicIp }));
  const sandbox = await startHetznerSandbox({ servers, zones: ['keybuzz.io'], actionMs: 4, healthMs: 8, ...options });
  const settings = { token: new Secret('HCLOUD_TOKEN', sandbox.token), endpoint: sandbox.endpoint, ...PACE };
  const hetzner = openHetzner(settings);
  const run = async (work: ProjectWork, signal = NEVER) => {
    const preconditions = { isApproved: () => Promise.resolve(true), timeoutMs: 30_000 };
    return (await hetzner.apply(work, preconditions, signal)).map(show);
  };
  return {
    sandbox,
    hetzner,
    settings,
    run,
    plan: async (work) => (await hetzner.preview(work, NEVER)).changes.map(show),
    deploy: async () => (await Promise.all(DEPLOY.map((work) => run(work)))).flat(),
    async check(id) {
      const found = (await hetzner.runChecks(desiredCloud, NEVER)).find((one) => one.id === id);
      return `${found?.answer ?? 'none'}: ${found?.text ?? ''}`;
    },
    changes: () => sandbox.exchanges.filter(({ method }) => method !== 'GET').length,
  };
}

/** Waits until `holds` returns true, at most 10 s. */
export async function until(holds: () => boolean | Promise<boolean>, what: string): Promise<void> {
  await untilGiven(what, 10_000, async () => (await holds()) || undefined, 5);
}
