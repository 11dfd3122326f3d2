import type { RunState } from '../../src/jobs/index.ts';
import type { Change, EventBody } from '../../src/jobs/run/events.ts';
import { isUnreplicated } from '../../src/jobs/run/preview.ts';
import { measured } from '../../src/jobs/run/results.ts';
import type { CheckResult } from '../../src/modules/contract/checks.ts';
import { describeOutages } from '../../src/presenters/run/restart-result.ts';
import { hasStopped, isOver, describeOutcome } from '../helpers/slack/runs.ts';
import type { LiveDeployment } from './deployment.ts';
import { describeApplication, WITNESSED } from './witness/application.ts';
import { witnessed } from './witness/witness.ts';

/** The result of a failover or drill: the run, its measurements and checks. */
export interface FailoverResult {
  run: RunState;
  /** How it ended, in the words of `describeOutcome`. */
  outcome: string;
  facts: Record<string, string>;
  /** Results of the scripts' own checks, by ID. */
  checks: Record<string, string>;
}

/** Starts a run that needs one approval, and approves it as somebody else. */
export async function approved(real: LiveDeployment, text: string): Promise<RunState> {
  return real.decide('approver', await real.run('operator', text), 'approve');
}

/** Gives a run all approvals that it asks for, also those of a second plan, and waits until it ends or pauses. */
export async function approveAll(real: LiveDeployment, run: RunState): Promise<RunState> {
  for (const person of ['approver', 'approver2', 'approver', 'approver2']) {
    const state = await real.when(run, hasStopped);
    if (state.status !== 'waiting-approval') return state;
    await real.decide(person, run, 'approve');
  }
  return real.when(run, hasStopped);
}

/** Runs a command with as many approvals as it needs, and waits until it ends or pauses. */
export async function command(real: LiveDeployment, text: string): Promise<RunState> {
  return approveAll(real, await real.run('operator', text));
}

export const deployModule = (real: LiveDeployment, module: string): Promise<RunState> =>
  command(real, `deploy ${module}`);

/** The results of `status <module>`, run from Slack. */
export async function runStatus(real: LiveDeployment, module: string): Promise<CheckResult[]> {
  const run = await real.run('viewer', `status ${module}`);
  const events = await real.events(await real.when(run, isOver));
  return events.flatMap((event) => (event.type === 'checks.answered' ? event.results : []));
}

/** What these changes lose because only one node has it: "db-master-01: replication slot cdc". */
export function listLosses(changes: readonly Change[] = []): string[] {
  return changes.filter(isUnreplicated).map(({ host, target }) => `${host}: ${target}`);
}

/** The losses that a command asks an approval for. Its run is then cancelled. */
export async function planLosses(real: LiveDeployment, text: string): Promise<string[]> {
  const run = await real.when(await real.run('operator', text), hasStopped);
  if (run.status !== 'waiting-approval') throw new Error(`${text}: ${describeOutcome(run)}`);
  await real.slack.person('operator').command('#ops', '/keybuzz', `cancel ${run.runId}`);
  await real.when(run, isOver);
  return listLosses(run.approval?.changes);
}

type Finished = Extract<EventBody, { type: 'host.finished' }>;

/** Runs a failover or drill, and returns what it measured itself. Tests use {@link runFailover}. */
export async function measureFailover(
  real: LiveDeployment,
  verb: 'failover' | 'drill',
  module: string,
): Promise<FailoverResult> {
  const run = await command(real, `${verb} ${module}`);
  const finished = (await real.events(run)).filter((event): event is Finished => event.type === 'host.finished');
  return {
    run,
    outcome: describeOutcome(run),
    facts: Object.fromEntries(finished.flatMap((event) => Object.entries(event.facts ?? {}))),
    checks: Object.fromEntries(finished.flatMap((event) => event.checks ?? []).map((one) => [one.check, one.answer])),
  };
}

export interface FailoverOptions {
  /** A killed primary may lose its last writes. Default: only that of Redis. */
  isAsynchronous?: boolean;
  /** What else to do while the witness writes, after a run that ended well. It must not cause a longer outage. */
  afterwards?: () => Promise<void>;
}

/**
 * Runs a failover or drill while the witness writes, if the module is one that applications write to. Throws if the run
 * ends well although the witness lost a write, or paused for longer than the run reports.
 */
export async function runFailover(
  real: LiveDeployment,
  verb: 'failover' | 'drill',
  module: string,
  { isAsynchronous = module === 'redis', afterwards }: FailoverOptions = {},
): Promise<FailoverResult> {
  const endedWell = ({ run }: FailoverResult) => run.ending?.ending === 'ok';
  const move = async () => {
    const moved = await measureFailover(real, verb, module);
    if (endedWell(moved)) await afterwards?.();
    return moved;
  };
  const name = WITNESSED.find((one) => one === module);
  if (name === undefined) return move();
  const mayLoseLastWrites = isAsynchronous && verb === 'drill';
  return witnessed(await describeApplication(real, name), move, (moved) =>
    endedWell(moved) ? { outageSeconds: Number(moved.facts['outage-seconds']), mayLoseLastWrites } : undefined,
  );
}

/** Restarts a service. Throws unless the run ends with the service up. */
export async function restartService(real: LiveDeployment, host: string, service: string): Promise<void> {
  const outcome = describeOutcome(await command(real, `restart ${host} ${service}`));
  if (!/^ok: \d+ pass$/.test(outcome)) throw new Error(`restart ${host} ${service}: ${outcome}`);
}

/**
 * Runs a restart or reboot while the witness writes to the module. Throws unless it ends well, and if the witness lost a
 * write or paused for longer than the run reports. Returns the answers of the scripts' own checks, by ID.
 */
export async function interrupt(
  real: LiveDeployment,
  module: (typeof WITNESSED)[number],
  text: string,
): Promise<Record<string, string>> {
  const run = async () => {
    const state = await command(real, text);
    if (state.ending?.ending !== 'ok') throw new Error(`${text}: ${describeOutcome(state)}`);
    return state;
  };
  const { steps } = await witnessed(await describeApplication(real, module), run, (state) => {
    const [probe] = state.steps.find(({ id }) => id === `probe-stop-${module}`)?.hosts ?? [];
    const outage = probe?.facts['outage-seconds'];
    if (outage === undefined) throw new Error(`${text} measured no outage: ${JSON.stringify(describeOutages(state))}`);
    return { outageSeconds: Number(outage) };
  });
  const results = measured(steps);
  return Object.fromEntries(results.map(({ check, answer }) => [check, answer]));
}

/** Resumes a run, and waits until it ends, pauses again or needs an approval. */
export async function resume(real: LiveDeployment, run: RunState, timeoutMs?: number): Promise<RunState> {
  await real.decide('operator', run, 'resume');
  return real.when(run, hasStopped, timeoutMs);
}
