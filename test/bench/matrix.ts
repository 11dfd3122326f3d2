import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { createRedact, Secret } from '../../src/core/secret.ts';
import { loadInventory } from '../../src/inventory/index.ts';
import type { Module, Probe } from '../../src/modules/contract/module.ts';
import { listSecrets } from '../../src/modules/contract/secrets.ts';
import { assembleScript, MODULES } from '../../src/modules/index.ts';
import { createSshPool, openKnownHosts, runRead, type SshPool } from '../../src/ssh/index.ts';
import { fleetSettings } from '../fleet/host/settings.ts';
import { openDeployment, type Deployment } from '../helpers/deployment.ts';
import type { Bench, BenchContext } from './bench.ts';
import { untilQuiet } from './fanout/quiet.ts';
import { computeDifferences, measureInTurn, getSamples, computeSpread, type Figure } from './stats.ts';

const INVENTORY = join(import.meta.dirname, '../../inventory/servers.tsv');

/** How much Slack, the queue, the log and the report may add to the scripts' own time, ms. */
const ADDED_MS_MAX = 150;

/** Timeout for a reply, ms. */
const ANSWER_MS = 120_000;

/** The module with the most hosts, of those whose hosts are all booted. */
function widestModule(context: BenchContext): { module: Module; probes: readonly Probe[] } {
  const inventory = loadInventory(INVENTORY);
  const booted = new Set(context.hosts.map(({ name }) => name));
  const asked = MODULES.map((module) => ({ module, probes: module.probes(inventory) }))
    .filter(({ probes }) => probes.every(({ host }) => booted.has(host)))
    .sort((a, b) => b.probes.length - a.probes.length);
  const [widest] = asked;
  if (widest === undefined) throw new Error('No module has all of its hosts booted.');
  return widest;
}

/** Runs the status scripts alone on open connections, as the worker does. */
async function askProbes(
  pool: SshPool,
  asked: { probes: readonly Probe[]; secrets: readonly Secret[]; findAddress: (host: string) => string },
): Promise<void> {
  await Promise.all(
    asked.probes.map(async ({ host, script, inputs, timeoutSeconds }) => {
      const names = listSecrets(assembleScript(script).text).map(({ name }) => name);
      const target = { host, address: asked.findAddress(host), port: 22, user: 'root' };
      const { outcome, reason } = await runRead(pool, target, {
        script: assembleScript(script),
        inputs,
        secrets: names.map((name) => asked.secrets.find((secret) => secret.name === name) ?? new Secret(name, '')),
        mode: 'read',
        timeoutSeconds,
        redact: createRedact(asked.secrets),
      });
      if (outcome !== 'ok') throw new Error(`${host}: ${outcome}: ${reason}`);
    }),
  );
}

/** Time from typing the command to its private reply, ms. */
async function askInSlack({ slack }: Deployment, module: Module): Promise<number> {
  await untilQuiet();
  const answers = slack.ephemerals('operator').length;
  const start = performance.now();
  await slack.person('operator').command('#ops', '/keybuzz', `status ${module.name}`);
  await slack.waitFor(() => slack.ephemerals('operator').length > answers, ANSWER_MS);
  return performance.now() - start;
}

/** Compares `/keybuzz status` in Slack, from command to reply, with its scripts alone. */
export const bench: Bench = {
  name: 'matrix',
  hosts: 'all',
  async run(context): Promise<Figure[]> {
    const { module, probes } = widestModule(context);
    const settings = fleetSettings();
    const secrets = module.credentials.map(({ name }) => new Secret(name, randomBytes(16).toString('hex')));
    const findAddress = (host: string): string => context.hosts.find(({ name }) => name === host)?.address ?? '';
    const { sshKeyFile: keyFile, knownHostsFile } = settings;
    const pool = createSshPool({ keyFile, knownHosts: openKnownHosts(knownHostsFile).current });
    const deployment = await openDeployment({
      inventoryFile: INVENTORY,
      knownHostsFile,
      sshKeyFile: keyFile,
      credentials: { [`${module.name}.env`]: secrets.map((one) => `${one.name}=${one.reveal()}\n`).join('') },
    });
    try {
      context.progress(`status ${module.name}: ${probes.length} hosts`);
      await deployment.start('worker');
      await deployment.start('bot');
      const samples = await measureInTurn(
        [
          { name: 'slack', measure: () => askInSlack(deployment, module) },
          {
            name: 'reads',
            measure: async () => {
              await untilQuiet();
              const start = performance.now();
              await askProbes(pool, { probes, secrets, findAddress });
              return performance.now() - start;
            },
          },
        ],
        2 * context.rounds + 1,
      );
      const [slack, reads] = [getSamples(samples, 'slack'), getSamples(samples, 'reads')];
      const asked = `status ${module.name} (${probes.length} hosts)`;
      return [
        { what: `${asked}: reading the hosts only`, unit: 'ms', ...computeSpread(reads) },
        { what: `${asked}: complete in Slack`, unit: 'ms', ...computeSpread(slack) },
        {
          what: 'added by Slack',
          unit: 'ms',
          ...computeSpread(computeDifferences(slack, reads)),
          target: ADDED_MS_MAX,
        },
      ];
    } finally {
      await Promise.all([pool.close(), deployment.close()]);
    }
  },
};
