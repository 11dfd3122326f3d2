import type { RunState } from '../../../src/jobs/index.ts';
import { describeOutcome, isOver } from '../../helpers/slack/runs.ts';
import { command } from '../operator.ts';
import { objectionsToPauses } from '../witness/record.ts';
import type { Cluster } from './cluster.ts';
import { describeVerdict, type Judge, type Verdict } from './judge.ts';

/** How long a cluster gets to recover by itself while KeyBuzz offers nothing. */
const RECOVERY_MS = 180_000;

/** One for each node, and a repair. */
const REMEDIES_MAX = 4;

/** The hosts on which a script of the run was started to change something, by their own records. */
async function listChangedHosts({ nodes }: Cluster, { runId }: RunState): Promise<string[]> {
  const found = await Promise.allSettled(nodes.map(({ sh }) => sh(`compgen -G '/var/lib/keybuzz/runs/${runId}*'`)));
  return nodes.filter((_, at) => found[at]?.status === 'fulfilled').map(({ host }) => host);
}

/** Runs a command from Slack with all its approvals, and tests what its ending promises. One that pauses is abandoned. */
export async function runCommand(cluster: Cluster, judge: Judge, text: string): Promise<RunState> {
  const { real, monitor } = cluster;
  judge.note(`/keybuzz ${text}`);
  const { end: from } = await judge.readWrites();
  // At its short interval, it would take half of the run's processor time.
  await monitor.pause();
  const run = await command(real, text).finally(() => monitor.resume());
  judge.note(`  ${describeOutcome(run).replaceAll('\n', ' ')}`);
  if (run.status === 'paused') await real.when(await real.decide('operator', run, 'abandon'), isOver);
  if (run.ending?.ending === 'refused') {
    for (const host of await listChangedHosts(cluster, run)) judge.object(`${text} was refused, but changed ${host}`);
  }
  const [outage] = run.steps.flatMap(({ hosts }) => hosts.flatMap(({ facts }) => facts['outage-seconds'] ?? []));
  if (run.ending?.ending === 'ok' && outage !== undefined) {
    for (const one of objectionsToPauses(Number(outage), await judge.readWrites(), from)) judge.object(one);
  }
  return run;
}

/** Whether the alert's button plans a change. */
export const offersRepair = ({ command: offered = '' }: Verdict): boolean => /^(?:deploy|repair) /.test(offered);

/** What an operator would run next: the alert's button, or the command that its text names. */
function chooseRemedy({ service }: Cluster, verdict: Verdict): string | undefined {
  if (offersRepair(verdict)) return verdict.command;
  const named = /`((?:reboot|restart|deploy|repair) [^`]+)`/.exec(verdict.fix ?? '')?.[1];
  return named ?? verdict.command?.replace(/^services (\S+)$/, `restart $1 ${service}`);
}

/** Follows a verdict's advice. Objects if a button's plan is refused, pauses, or leaves the same verdict behind. */
export async function follow(cluster: Cluster, judge: Judge, verdict: Verdict): Promise<void> {
  const remedy = chooseRemedy(cluster, verdict) ?? '';
  const { ending } = await runCommand(cluster, judge, remedy);
  const next = await judge.nextVerdict();
  const hasRun = ending !== undefined && ending.ending !== 'refused';
  if (
    offersRepair(verdict) &&
    (hasRun ? describeVerdict(next) === describeVerdict(verdict) : next.state !== 'healthy')
  ) {
    judge.object(`${remedy} was offered, and did not help`);
  }
}

/** The first verdict that is healthy, or whose advice has stood for some rounds. */
async function awaitAdvice(cluster: Cluster, judge: Judge): Promise<Verdict> {
  const deadline = performance.now() + RECOVERY_MS;
  let since = { remedy: '', ms: 0 };
  for (;;) {
    const verdict = await judge.nextVerdict();
    const remedy = chooseRemedy(cluster, verdict) ?? '';
    if (remedy !== since.remedy) since = { remedy, ms: performance.now() };
    // Other advice is also given for a node that is still starting or reconnecting, as its log would show.
    const patienceMs = offersRepair(verdict) ? 9_000 : 40_000;
    if (verdict.state === 'healthy' || (remedy !== '' && performance.now() - since.ms > patienceMs)) return verdict;
    if (performance.now() > deadline) throw new Error(`Nothing is offered for: ${describeVerdict(verdict)}`);
  }
}

/** Follows KeyBuzz' advice until the module is healthy. Throws if that leads nowhere. */
export async function recover(cluster: Cluster, judge: Judge): Promise<Verdict> {
  for (let tried = 0; tried <= REMEDIES_MAX; tried += 1) {
    const verdict = await awaitAdvice(cluster, judge);
    if (verdict.state !== 'healthy') await follow(cluster, judge, verdict);
    else if ((await judge.settle()).state === 'healthy') return verdict;
  }
  throw new Error('What is offered does not lead back to healthy.');
}
