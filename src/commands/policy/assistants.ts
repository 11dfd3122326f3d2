import { DAY_MS } from '../../core/clock.ts';
import { BusyError, RefusedError } from '../../core/errors.ts';
import { formatDuration, listNames } from '../../core/text.ts';
import { visibleText } from '../../core/visible-text.ts';
import type { MonitoredEngine } from '../../monitoring/index.ts';
import type { StartRequest } from '../../jobs/run/events.ts';
import { hasEffect } from '../../modules/contract/plan.ts';
import type { Spec, Values } from '../grammar/spec.ts';
import type { RequestContext } from './request-context.ts';
import type { Requested } from './run-rights.ts';
import type { Actor } from './rules.ts';
import type { PolicyVerb } from './schema.ts';

type Descriptor = Spec & { policy: readonly PolicyVerb[] };
type Started = ReturnType<MonitoredEngine['startRun']>;

export const REASON_LENGTH_MAX = 300;

/** Open runs of one person's assistants. Proposals take people's attention, and reads take the workers' time. */
export const OPEN_MAX = { proposals: 3, reads: 10 };

/** Each run takes up to 200 kB of Redis's memory, on which alerts depend, too. */
const RUNS_A_DAY = 500;

/** A person's assistant. It keeps their ID, so its runs count as their own. */
export function assistantOf({ person, ...actor }: Actor): Actor {
  return { ...actor, via: 'assistant', person: { ...person, name: `${person.name}'s assistant`, isAssistant: true } };
}

/** What an assistant may do with a command; undefined: nothing. */
export function assistantAccess({ risk, policy }: Descriptor): 'read' | 'propose' | undefined {
  if (risk === 'none') return policy.every(({ grantedBy }) => grantedBy === 'rules') ? 'read' : undefined;
  return policy.length > 0 && policy.every(({ approval }) => approval === 'by risk') ? 'propose' : undefined;
}

/** Throws RefusedError if an assistant gives a command or flag that is only for people. */
export function authoriseAssistant({ via }: Actor, verb: Descriptor, values: Values): void {
  if (via !== 'assistant') return;
  const flag = Object.keys(verb.flags).find((name) => verb.flags[name]?.isForPeople && values[name] !== undefined);
  if (flag === undefined && assistantAccess(verb) !== undefined) return;
  throw new RefusedError(`An assistant can't use \`${verb.name}${flag === undefined ? '' : ` --${flag}`}\`.`, {
    code: 'KEYBUZZ_PEOPLE_ONLY',
    fix: 'Leave it to a person.',
  });
}

/** True for an assistant's run that does more than read. */
export function isProposal({ via }: Actor, { plan, previewOnly }: Requested): boolean {
  return via === 'assistant' && previewOnly !== true && plan.steps.some(hasEffect);
}

/** Throws BusyError unless a worker is running. Unlike a person, an assistant can't start one. */
export async function requireWorker(engine: MonitoredEngine): Promise<void> {
  if (await engine.hasWorker()) return;
  throw new BusyError('No worker is running.', {
    code: 'KEYBUZZ_NO_WORKER',
    fix: 'Ask a person to run `systemctl start keybuzz-worker`.',
  });
}

async function startWithinDailyLimit(engine: MonitoredEngine, request: StartRequest): Started {
  const waitMs = await engine.throttle(`assistant:${request.person.id}`, { max: RUNS_A_DAY, perMs: DAY_MS });
  if (waitMs === 0) return engine.startRun(request);
  throw new BusyError(`You have started ${RUNS_A_DAY} runs within a day.`, {
    code: 'KEYBUZZ_TOO_MANY_RUNS',
    fix: `Try again in ${formatDuration(waitMs)}. \`alerts\`, and \`status\` without arguments, still work.`,
  });
}

async function startWithinLimit(engine: MonitoredEngine, request: StartRequest): Started {
  const kindOf = ({ proposal }: Pick<StartRequest, 'proposal'>) => (proposal === undefined ? 'reads' : 'proposals');
  const kind = kindOf(request);
  const open = (await engine.runs({ limit: Infinity, openOnly: true })).filter(
    (run) => run.origin.via === 'assistant' && run.person.id === request.person.id && kindOf(run) === kind,
  );
  const same = open.find(({ command }) => command === request.command);
  if (same !== undefined) return { state: same, duplicate: true };
  if (open.length < OPEN_MAX[kind]) return startWithinDailyLimit(engine, request);
  throw new BusyError(`You have ${open.length} open ${kind}: ${listNames(open.map(({ runId }) => runId))}.`, {
    code: 'KEYBUZZ_TOO_MANY_RUNS',
    fix: 'Wait until one of them has ended.',
  });
}

/**
 * Starts an assistant's run, or returns its open run of the same command. A proposal needs the policy's approvals or, if
 * there are none, its person's confirmation. Throws BusyError without a worker, or with too many runs.
 */
export async function startForAssistant({ engine, actor, caller }: RequestContext, request: StartRequest): Started {
  await requireWorker(engine);
  if (!isProposal(actor, request)) return startWithinLimit(engine, request);
  const confirmation = { approvals: 1, isSelfAllowed: true, isConfirmation: true };
  const gate = { ...request.gate, ...(request.gate.approvals === 0 && confirmation) };
  const reason = visibleText(caller.reason ?? '')
    .replace(/[\s\p{Cc}]+/gu, ' ')
    .trim();
  return engine.exclusively(`proposals:${actor.person.id}`, () =>
    startWithinLimit(engine, { ...request, gate, proposal: { reason } }),
  );
}
