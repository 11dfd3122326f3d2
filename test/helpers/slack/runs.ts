import { setTimeout as delay } from 'node:timers/promises';
import type { Delivery, Message, SlackSandbox } from '../../../sandbox/slack/index.ts';
import { viewRun } from '../../../src/commands/index.ts';
import { CONFIRM_MODAL } from '../../../src/bot/views/modals.ts';
import { findPosted, type Engine, type RunState } from '../../../src/jobs/index.ts';
import type { ActionId } from '../../../src/presenters/message/actions.ts';
import { newestOfRun } from '../../../src/presenters/run/results.ts';
import { until } from '../../fleet/host/process.ts';
import { messageWith } from './messages.ts';

const POLL_MS = 20;
const LONG_RUN_MS = 3_000;
/** How many of the newest runs are searched for a new one. */
const NEWEST = 20;

/** True when the run has ended. */
export const isOver = ({ status }: RunState): boolean => status === 'ended';

/** True when the run has ended, or waits for people to decide. */
export const hasStopped = ({ status }: RunState): boolean =>
  status === 'ended' || status === 'paused' || status === 'waiting-approval';

const ANSWERS = ['pass', 'warn', 'fail', 'unknown'] as const;

/**
 * Where a run stands, in a line: `ok: 12 pass, 1 warn` by the newest results of its checks, or why and what to do about
 * it: `ok: Nothing to change.`, `paused: redis-02 is unreachable (timeout). Check its power.`
 */
export function describeOutcome(state: RunState): string {
  const { ending, pause, status } = state;
  const { reason, fix } = ending ?? pause ?? { reason: '', fix: '' };
  const results = newestOfRun(viewRun(state));
  const counts = ANSWERS.flatMap((answer) => {
    const { length } = results.filter((one) => one.answer === answer);
    return length === 0 ? [] : [`${length} ${answer}`];
  });
  return `${ending?.ending ?? status}: ${reason === '' ? counts.join(', ') : `${reason} ${fix}`.trim()}`;
}

/** Whether Slack shows everything that had happened by this state, by what the bot has stored about its messages. */
async function isReported({ messageRefs }: Pick<Engine, 'messageRefs'>, state: RunState): Promise<boolean> {
  const delivery = await messageRefs.load(state.runId);
  return state.origin.isPrivate === true ? findPosted(delivery) !== undefined : delivery.version >= state.seq;
}

/** What people decide with a button, and the status of a run that has it. */
const DECISIONS = { approve: 'waiting-approval', resume: 'paused', abandon: 'paused' } as const;
type Decision = keyof typeof DECISIONS;

type Run = Pick<RunState, 'runId'>;

/** Runs that people start and follow in #ops. */
export interface SlackRuns {
  /** Types `/keybuzz <text>`; resolves to the run that it starts. */
  run(person: string, text: string): Promise<RunState>;
  /** The run that a command or click has started. */
  startedBy(delivery: Pick<Delivery, 'triggerId'>): Promise<RunState>;
  /** Waits until `holds` is true for the run and, if it has stopped, until Slack shows that. */
  when(run: Run, holds: (state: RunState) => boolean, timeoutMs?: number): Promise<RunState>;
  /** The run's message with this button, once there is one. */
  withButton(run: Run, action: ActionId): Promise<Message>;
  /** Waits until the run asks for this decision, and makes it with the run's button. */
  decide(person: string, run: Run, decision: Decision): Promise<RunState>;
}

interface Parts {
  slack: SlackSandbox;
  engine: Pick<Engine, 'run' | 'runs' | 'messageRefs'>;
  defaultTimeoutMs: number;
}

/** Follows runs through the workspace and their logs. */
export function followRuns({ slack, engine, defaultTimeoutMs }: Parts): SlackRuns {
  const poll = <T>(what: string, look: () => Promise<T | undefined>, timeoutMs = defaultTimeoutMs) =>
    until(what, timeoutMs, look, POLL_MS);

  /** The id of the interaction that the decision is recorded with. */
  async function press(person: string, run: RunState, decision: Decision): Promise<string> {
    const who = slack.person(person);
    if (decision !== 'approve' || run.gate.risk !== 'destructive') {
      return (await who.click(await runs.withButton(run, decision), `keybuzz_${decision}`)).triggerId;
    }
    const { view } = await who.openModal(await runs.withButton(run, 'confirm'), 'keybuzz_confirm');
    // Only the last approver types the name.
    const isAsked = view.blocks.some(({ block_id }) => block_id === CONFIRM_MODAL.name);
    await who.submitView(view, isAsked ? { [CONFIRM_MODAL.name]: run.plan.subject } : {});
    return `${view.id}:${view.hash}`;
  }

  const runs: SlackRuns = {
    run: async (person, text) => runs.startedBy(await slack.person(person).command('#ops', '/keybuzz', text)),
    startedBy: ({ triggerId }) =>
      poll(`the run of ${triggerId}`, async () => {
        const newest = await engine.runs({ limit: NEWEST, openOnly: false });
        return newest.find(({ interaction }) => interaction === triggerId);
      }),
    async when({ runId }, holds, timeoutMs) {
      const start = performance.now();
      const find = async () => {
        // Reading a long run's log fifty times a second takes a tenth of a core, and a stop can't be missed.
        if (holds === hasStopped && performance.now() - start > LONG_RUN_MS) await delay(10 * POLL_MS);
        const state = await engine.run(runId);
        return holds(state) ? state : undefined;
      };
      const found = await poll(`run ${runId}, ${holds.toString()}`, find, timeoutMs).catch(async (error: unknown) => {
        throw new Error(`${String(error)} It is ${describeOutcome(await engine.run(runId))}`);
      });
      const isShown = async () => (await isReported(engine, found)) || undefined;
      if (hasStopped(found)) await poll(`run ${runId} in Slack`, isShown);
      return found;
    },
    withButton: ({ runId }, action) =>
      slack.waitFor(() => messageWith(slack, runId, action), defaultTimeoutMs, `the button ${action} of run ${runId}`),
    async decide(person, run, decision) {
      const state = await runs.when(run, ({ status }) => status === DECISIONS[decision]);
      const interaction = await press(person, state, decision);
      return poll(`${decision} ${run.runId} by ${person}`, async () => {
        const now = await engine.run(run.runId);
        return now.decided.includes(interaction) ? now : undefined;
      });
    },
  };
  return runs;
}
