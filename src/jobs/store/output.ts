import { isExcerpt } from '../../modules/contract/facts.ts';
import type { ScriptStep } from '../../modules/contract/plan.ts';
import type { HostState, RunState, StepState } from '../run/state.ts';
import type { LogStore } from './run-log.ts';

// The log of a service or app may hold a secret that we didn't recognise. So it is only in the output, which expires, and
// never in the run log.

const DAY_SECONDS = 24 * 3600;
const OUTPUT_SECONDS = 90 * DAY_SECONDS;

const TAIL_LINES = 40;
const TAIL_CHARACTERS_MAX = 300;

interface Source {
  runId: string;
  step: string;
  host: string;
}

/** Stores the output of a host's newest attempt: for a day if the step prints logs. Sends its commands at once. */
export async function saveOutput(
  { redis, keys }: LogStore,
  { runId, step, host }: Omit<Source, 'step'> & { step: ScriptStep },
  output: string,
): Promise<void> {
  const [key, seconds] = step.redactsAll
    ? [keys.serviceLogs(runId), DAY_SECONDS]
    : [keys.output(runId), OUTPUT_SECONDS];
  await Promise.all([redis.hset(key, `${step.id}.${host}`, output), redis.expire(key, seconds)]);
}

/** Reads a host's stored output. It is empty if there is no output, or if the output has expired. */
export async function readOutput({ redis, keys }: LogStore, { runId, step, host }: Source): Promise<string> {
  const reads = [keys.output(runId), keys.serviceLogs(runId)].map((key) => redis.hget(key, `${step}.${host}`));
  return (await Promise.all(reads)).find((output) => output !== null) ?? '';
}

/** The last lines of an output, shortened. */
export function getTail(output: string): string[] {
  const lines = output.split('\n').filter((line) => line !== '');
  return lines.slice(-TAIL_LINES).map((line) => line.slice(0, TAIL_CHARACTERS_MAX));
}

function addLogs(host: HostState, output: string): HostState {
  if (output === '') return host;
  const facts = [...output.matchAll(/^::fact (\S+) (.*)/gm)].map(([, key = '', value = '']) => [key, value] as const);
  const excerpts = Object.fromEntries(facts.filter(([key]) => isExcerpt(key)));
  return { ...host, tail: getTail(output), facts: { ...host.facts, ...excerpts } };
}

/**
 * Returns the state of an ended or paused run with the logs of services and apps that its scripts have printed. Those
 * logs are stored outside the run log, and are missing once they have expired.
 */
export async function withLogs(store: LogStore, state: RunState): Promise<RunState> {
  if (state.status !== 'ended' && state.status !== 'paused') return state;
  const { runId, plan } = state;
  const reads = plan.steps.filter((step) => step.kind === 'script' && step.mode === 'read' && step.redactsAll);
  const complete = async (step: StepState): Promise<StepState> => {
    const hosts = step.hosts.map(async (one) =>
      one.status === 'failed' || reads.some(({ id }) => id === step.id)
        ? addLogs(one, await readOutput(store, { runId, step: step.id, host: one.host }))
        : one,
    );
    return { ...step, hosts: await Promise.all(hosts) };
  };
  return { ...state, steps: await Promise.all(state.steps.map(complete)) };
}
