import { CommandError, usageError } from '../../core/errors.ts';
import { findHost, hostNamed } from '../../inventory/index.ts';
import type { RunEvent } from '../../jobs/run/events.ts';
import type { HostState, RunState, StepState } from '../../jobs/run/state.ts';
import { APPS_MODULE } from '../../modules/contract/apps.ts';
import type { MonitoredEngine } from '../../monitoring/index.ts';
import { appLogsMessage, failedReadMessage } from '../../presenters/app-messages.ts';
import type { Reply } from '../../presenters/reply.ts';
import { withoutOutput } from '../../presenters/run/output.ts';
import { serviceLogMessage } from '../../presenters/services-message.ts';
import { readVerb, wordsFor, type ReadPresenter } from '../define/run-verbs.ts';
import { verb, type CommandContext } from '../define/verb.ts';
import { isKnownApp } from '../grammar/arguments.ts';
import { HOST, optional, RUN, shown } from '../grammar/parameters.ts';
import type { Flag } from '../grammar/spec.ts';
import { nearest, suggestion } from '../grammar/suggest.ts';
import type { PlannedRun } from '../planning/plan.ts';
import { planLogs } from '../planning/services.ts';
import { authorise, authoriseSeeing, type RequestContext } from '../policy/request-context.ts';
import { mayRunAll, onAnyModule } from '../policy/rules.ts';
import { listRequests, maySeeRun } from '../policy/run-rights.ts';
import { planReadOfApp } from './apps.ts';

const RECENT = 50;
const SEARCHED = 200;

/** The run with this id. Throws CommandError that suggests a similar id, preferably of an open run. */
export async function findRun(context: RequestContext, id: string): Promise<RunState> {
  const { engine } = context;
  try {
    return await engine.run(id);
  } catch (cause) {
    if (!(cause instanceof CommandError)) throw cause;
    const recent = listVisible(context, await engine.runs({ limit: RECENT, openOnly: false }));
    const open = recent.filter(({ status }) => status !== 'ended').map(({ runId }) => runId);
    const all = recent.map(({ runId }) => runId);
    const near = nearest(id, open) ?? nearest(id, all);
    const choice = near === undefined ? suggestion(id, open.length > 0 ? open : all) : `Did you mean \`${near}\`?`;
    throw new CommandError(`Unknown run \`${id}\`.`, {
      code: 'KEYBUZZ_RUN_UNKNOWN',
      fix: recent.length === 0 ? 'There are no runs yet.' : choice,
      cause,
    });
  }
}

/** If several outputs match, `logs` shows the output whose status comes first in this list. */
const LOG_PRIORITY: readonly HostState['status'][] = ['failed', 'unknown', 'running', 'ok'];

interface HostWork {
  step: StepState;
  host: HostState;
}

function mostRelevant(works: readonly HostWork[]): HostWork | undefined {
  const started = works.filter(({ host }) => host.attempt > 0);
  // Among results with the same status the last one wins, because later steps tell more.
  const ofStatus = (status: HostState['status']) => started.filter(({ host }) => host.status === status).at(-1);
  return LOG_PRIORITY.map(ofStatus).find((work) => work !== undefined);
}

function unknown(what: 'step' | 'host', word: string, state: RunState, candidates: readonly string[]): CommandError {
  return new CommandError(`Run \`${state.runId}\` has no ${what} \`${word}\`.`, {
    code: 'KEYBUZZ_LOG_UNKNOWN',
    fix: suggestion(word, candidates),
  });
}

/**
 * Chooses the step and host whose output to show. If either is omitted, failed work comes first, then running work,
 * then the work that ended last. A host may be given in place of the step. Throws CommandError.
 */
export function chooseLog(state: RunState, step: string, host: string): { step: string; host: string } {
  const works = state.steps.flatMap((one) => one.hosts.map((other) => ({ step: one, host: other })));
  const steps = [...new Set(works.map((work) => work.step.id))];
  const hosts = [...new Set(works.map((work) => work.host.host))];
  const isHostFirst = host === '' && !steps.includes(step) && hosts.includes(step);
  const wanted = isHostFirst ? { step: '', host: step } : { step, host };
  if (wanted.step !== '' && !steps.includes(wanted.step)) throw unknown('step', wanted.step, state, steps);
  if (wanted.host !== '' && !hosts.includes(wanted.host)) throw unknown('host', wanted.host, state, hosts);
  const matching = works.filter(
    (work) =>
      (wanted.step === '' || work.step.id === wanted.step) && (wanted.host === '' || work.host.host === wanted.host),
  );
  const chosen = mostRelevant(matching);
  if (chosen !== undefined) return { step: chosen.step.id, host: chosen.host.host };
  throw new CommandError(`Run \`${state.runId}\` has no output there yet.`, {
    code: 'KEYBUZZ_LOG_EMPTY',
    fix: `Type \`runs ${state.runId}\` to see its progress.`,
  });
}

/**
 * Whether the person may use `logs` on a run. If not, a reply must not contain the hosts' output, because `--json` prints the
 * whole reply.
 */
export function mayReadOutput({ policy, actor }: RequestContext, state: RunState): boolean {
  return mayRunAll(policy, actor, listRequests(state, 'logs')).isAllowed;
}

/** Keeps the runs that the person may see. */
export function listVisible(context: RequestContext, states: readonly RunState[]): RunState[] {
  return states
    .filter((state) => maySeeRun(context.policy, context.actor, state).isAllowed)
    .map((state) => (mayReadOutput(context, state) ? state : withoutOutput(state)));
}

async function showRun(context: RequestContext, state: RunState): Promise<Reply> {
  const events = await context.engine.events(state.runId);
  if (mayReadOutput(context, state)) return { kind: 'run', state, events };
  const withoutTail = (event: RunEvent) =>
    'tail' in event.body ? { ...event, body: { ...event.body, tail: [] } } : event;
  return { kind: 'run', state: withoutOutput(state), events: events.map(withoutTail) };
}

/** Lists the newest visible runs. If some of the newest runs are hidden, older runs are searched too. */
async function listRuns(context: RequestContext, limit: number, openOnly: boolean): Promise<RunState[]> {
  const newest = await context.engine.runs({ limit, openOnly });
  const visible = listVisible(context, newest);
  if (visible.length === newest.length) return visible;
  return listVisible(context, await context.engine.runs({ limit: SEARCHED, openOnly })).slice(0, limit);
}

const RUNS_SHOWN = 10;
const OPEN = { kind: 'switch', summary: 'only open runs' } as const satisfies Flag;
const LIMIT = { kind: 'number', summary: `how many, 1 to 50 (default: ${RUNS_SHOWN})` } as const satisfies Flag;

export const runs = verb({
  name: 'runs',
  section: 'runs',
  summary: 'List runs, or show one',
  risk: 'none',
  parameters: { run: optional(RUN) },
  flags: { open: OPEN, limit: LIMIT },
  examples: ['runs', 'runs lusab-babad', 'runs --open', 'runs --limit 20'],
  async prepare(context, { run: id, open, limit = RUNS_SHOWN }) {
    if (id === '') {
      return {
        ...authorise(context, [onAnyModule('runs')], 'list runs'),
        run: async () => ({ kind: 'runs', runs: await listRuns(context, limit, open === true) }),
      };
    }
    const state = await findRun(context, id);
    return {
      ...authoriseSeeing(context, state),
      run: () => showRun(context, state),
    };
  },
});

function planServiceLog(context: CommandContext, [host = '', service = '', extra]: string[]): PlannedRun {
  if (service === '' || extra !== '') {
    throw usageError(`\`logs ${host}\` needs the name of one service.`, `Type \`services ${host}\` to list them.`);
  }
  const { alternatives } = context;
  const plan = { ...planLogs({ host, service }, context).plan, ...(alternatives && { alternatives }) };
  return { plan, what: `read logs on ${host}` };
}

/** Matches a run ID such as `lusab-babad`, even with a letter too many or too few. */
const RUN_SHAPE = /^[a-z]{4,6}-[a-z]{4,6}$/;

/**
 * Whether a word names an app. Once any app is known, every word that doesn't look like a run ID counts as an app.
 * Throws CommandError if another word follows a known app.
 */
async function meansApp(engine: MonitoredEngine, word: string, next: string): Promise<boolean> {
  const apps = await engine.knownNames(APPS_MODULE);
  const isApp = word.includes('/') || isKnownApp(word, apps);
  if (next === '') return isApp || (apps.length > 0 && !RUN_SHAPE.test(word));
  if (isApp) throw usageError(`Unexpected argument ${shown(next)}.`, `Type \`logs ${word}\`.`);
  return false;
}

const words = wordsFor('logs of', 'Reading the logs of', 'Read the logs of', 'Read the logs of');

const APP_LOGS: ReadPresenter = {
  words,
  answer: appLogsMessage,
  failure: (run) => failedReadMessage(run, 'read the logs of'),
};

export const logs = readVerb({
  name: 'logs',
  section: 'inspect',
  summary: 'Read the log of a run, a service or an app',
  parameters: {
    run: { ...RUN, name: 'run|host|app', takesHost: true, takesApp: true, summary: `${RUN.summary}, a host or an app` },
    step: {
      name: 'step|service',
      kind: 'word',
      isOptional: true,
      summary: 'a step of the run, or a service of the host',
    },
    host: { ...HOST, kind: 'word', takesHost: true, isOptional: true },
  },
  examples: ['logs lusab-babad', 'logs lusab-babad install redis-02', 'logs redis-02 redis-sentinel', 'logs shop/api'],
  async plan({ run: id, step, host }, context) {
    if (hostNamed(context.inventory, id) !== undefined) return planServiceLog(context, [id, step, host]);
    const { engine } = context;
    authorise(context, [onAnyModule('logs')], 'read logs');
    if (await meansApp(engine, id, step)) return planReadOfApp(context, 'logs', id);
    const state = await findRun(context, id);
    return {
      ...authorise(context, listRequests(state, 'logs'), `read the output of run ${state.runId}`),
      async run() {
        const chosen = chooseLog(state, findHost(context.inventory, step)?.name ?? step, host);
        return { kind: 'logs', state, ...chosen, text: await engine.output(state.runId, chosen.step, chosen.host) };
      },
    };
  },
  words,
  answer: serviceLogMessage,
  failure: serviceLogMessage,
  variant: ({ app }) => app && APP_LOGS,
});
