import { openLiveDeployment, type LiveDeployment } from '../../fleet/deployment.ts';
import { defaultHosts } from '../../fleet/host/inventory.ts';
import { command } from '../../fleet/operator.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import type { Bench } from '../bench.ts';
import { untilQuiet } from '../fanout/quiet.ts';
import { measureInTurn, computeRatios, getSamples, computeSpread, type Figure } from '../stats.ts';
import { openPlaybook } from './ansible.ts';
import { CREDENTIALS } from '../../fleet/redis/moves.ts';

/** A deploy that changes nothing may take this share of the playbook's time. */
const SHARE_MAX = 0.1;

/** Types the command, and waits for the message with its outcome. Throws unless there was nothing to change. */
async function redeploy(real: LiveDeployment): Promise<void> {
  const run = await command(real, 'deploy redis');
  const events = await real.events(run);
  const started = events.filter(({ type }) => type === 'host.started').length;
  if (describeOutcome(run) === 'ok: Nothing to change.' && started === 0) return;
  throw new Error(`deploy redis changed something: ${describeOutcome(run)}`);
}

/** Times `work` once the machine is idle, ms. */
async function timed(work: () => Promise<void>): Promise<number> {
  await untilQuiet();
  const start = performance.now();
  await work();
  return performance.now() - start;
}

/** Compares a `deploy redis` from Slack that changes nothing with a playbook that checks the same things. */
export const bench: Bench = {
  name: 'redeploy',
  hosts: defaultHosts,
  async run({ hosts, rounds, directory, progress }): Promise<Figure[]> {
    const real = await openLiveDeployment({ hosts: defaultHosts, credentials: CREDENTIALS });
    try {
      progress('deploys redis on empty hosts');
      const first = describeOutcome(await command(real, 'deploy redis'));
      if (!first.startsWith('ok')) throw new Error(`deploy redis: ${first}`);
      progress("python for ansible's modules");
      const playbook = await openPlaybook(real, hosts, directory);
      progress(`${rounds} rounds`);
      const samples = await measureInTurn(
        [
          { name: 'ours', measure: () => timed(() => redeploy(real)) },
          { name: 'ansible', measure: () => timed(() => playbook.run()) },
        ],
        rounds,
      );
      await playbook.close();
      const [ours, theirs] = [getSamples(samples, 'ours'), getSamples(samples, 'ansible')];
      return [
        { what: 'keybuzz: deploy redis, from the command to its result in Slack', unit: 'ms', ...computeSpread(ours) },
        { what: 'ansible-playbook, warm', unit: 'ms', ...computeSpread(theirs) },
        {
          what: 'keybuzz / ansible-playbook',
          unit: 'x',
          target: SHARE_MAX,
          ...computeSpread(computeRatios(ours, theirs)),
        },
      ];
    } finally {
      await real.close();
    }
  },
};
