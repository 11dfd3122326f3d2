import type { Person } from '../../jobs/run/events.ts';
import { DATABASE_SUBJECT, HOSTS_SUBJECT, MONITOR_SUBJECT, type SubjectState } from '../../monitoring/alerts/state.ts';
import { testSource } from '../../monitoring/sources/conditions.ts';
import type { Explanation } from '../../modules/contract/checks.ts';
import { hostsOfModule } from '../../modules/contract/module.ts';
import type { Reply } from '../../presenters/reply.ts';
import { verb, type Permitted } from '../define/verb.ts';
import { secondsUntil } from '../grammar/durations.ts';
import { ALERT, optional, REASON } from '../grammar/parameters.ts';
import type { PlanSources } from '../planning/plan.ts';
import { authorise, type RequestContext, type Viewer } from '../policy/request-context.ts';
import { mayRun, onAnyModule, type AccessRequest } from '../policy/rules.ts';

/**
 * While an alert about one of these subjects is open, a module may be down without an alert of its own. Everybody who
 * may see any alert therefore sees these alerts.
 */
const SHARED_SUBJECTS = [HOSTS_SUBJECT, MONITOR_SUBJECT, DATABASE_SUBJECT];

/**
 * Returns the right that a person needs to see an alert or to act on it. That is the right for the alert's module, or
 * for all modules if the alert has no module.
 */
export function requestOnAlert(name: string, alert: string, { modules, inventory }: PlanSources): AccessRequest {
  const subject = alert.replace(/-\d+$/, '');
  if (name === 'alerts' && SHARED_SUBJECTS.includes(subject)) return onAnyModule(name);
  const module = modules.find((one) => one.name === alert || one.name === subject);
  return { verb: name, module: module?.name ?? '', targets: module ? hostsOfModule(module, inventory) : [] };
}

/** Whether the person may see the alerts of this subject. */
export function maySeeAlert(viewer: Viewer, subject: string): boolean {
  return mayRun(viewer.policy, viewer.actor, requestOnAlert('alerts', subject, viewer)).isAllowed;
}

type AlertReply = Extract<Reply, { kind: 'alert' }>;

/**
 * A failed check of an app may quote the app's log. This function removes those quotes, because `--json` prints the
 * whole reply, and only people who may use `logs` may read them.
 */
function withoutLogs(state: SubjectState): SubjectState {
  const clear = <T extends Explanation>(checks: Record<string, T>): Record<string, T> =>
    Object.fromEntries(Object.entries(checks).map(([key, check]) => [key, { ...check, log: undefined }]));
  const { watches, alert } = state;
  return { ...state, watches: clear(watches), ...(alert && { alert: { ...alert, checks: clear(alert.checks) } }) };
}

/** Adds a decision to the audit log once it is made. */
async function recordDecision(
  { engine, actor: { person, via }, caller }: RequestContext,
  command: string,
  did: AlertReply['did'],
  deciding: Promise<SubjectState>,
): Promise<AlertReply> {
  const subject = await deciding;
  await engine.record({ type: 'alert.decided', person, via, command, reason: '' }, caller.interaction);
  return { kind: 'alert', did, subject: withoutLogs(subject) };
}

/** Prepares `ack`, `silence` or `unsilence`. `text` is the command in its normal form, and `decide` carries it out. */
function prepareDecision(
  context: RequestContext,
  { name, alert, text }: { name: AlertReply['did']; alert: string; text: string },
  decide: (by: { person: Person; interaction: string }) => Promise<SubjectState>,
): Permitted {
  const by = { person: context.actor.person, interaction: context.caller.interaction };
  return {
    ...authorise(context, [requestOnAlert(name, alert, context)], `${name} ${alert}`),
    run: () => recordDecision(context, text, name, decide(by)),
  };
}

/** Prepares `alerts --test`. A test alert pages people, so only a person who may acknowledge the alert may raise it. */
function prepareTest(context: RequestContext): Permitted {
  const { alerts: store } = context.engine;
  return {
    ...authorise(context, [requestOnAlert('ack', testSource.subject, context)], 'open a test alert'),
    async run() {
      const reply = await recordDecision(
        context,
        'alerts --test',
        'test',
        store.feed(testSource, context.actor.person.name),
      );
      return { ...reply, warning: await store.pager.warning() };
    },
  };
}

export const alerts = verb({
  name: 'alerts',
  section: 'alerts',
  summary: 'List open alerts',
  risk: 'none',
  flags: { test: { kind: 'switch', isForPeople: true, summary: 'Open an alert that pages at once' } },
  examples: ['alerts', 'alerts --test'],
  prepare(context, { test }) {
    if (test) return prepareTest(context);
    const { alerts: store } = context.engine;
    return {
      ...authorise(context, [onAnyModule('alerts')], 'list alerts'),
      async run() {
        const [open, latestResults, monitored] = await Promise.all([
          store.open(),
          store.latestResults(),
          store.monitored(),
        ]);
        const asked = monitored.map(({ module }) => ({
          module,
          at: latestResults.find((one) => one.module === module)?.at ?? '',
        }));
        const subjects = open.filter(({ subject }) => maySeeAlert(context, subject));
        return { kind: 'alerts', subjects: subjects.map(withoutLogs), asked };
      },
    };
  },
});

export const ack = verb({
  name: 'ack',
  section: 'alerts',
  summary: 'Acknowledge an alert',
  risk: 'safe',
  parameters: { alert: ALERT },
  examples: ['ack redis', 'ack redis-12'],
  prepare: (context, { alert }, text) =>
    prepareDecision(context, { name: 'ack', alert, text }, (by) => context.engine.alerts.acknowledge(alert, by)),
});

export const silence = verb({
  name: 'silence',
  section: 'alerts',
  summary: 'Silence an alert for a while',
  risk: 'safe',
  parameters: {
    alert: ALERT,
    until: {
      name: 'time',
      kind: 'until',
      summary: 'a duration such as 30m, 1h or 2d, or a time such as 2026-11-28T18:00Z',
    },
    reason: optional(REASON),
  },
  examples: ['silence redis 1h', 'silence postgresql 2026-11-28T18:00Z the disks are being replaced'],
  prepare(context, { alert, until, reason }, text) {
    const { engine, modules } = context;
    const mayBeQuiet = [...modules.map(({ name }) => name), HOSTS_SUBJECT].includes(alert);
    return prepareDecision(context, { name: 'silence', alert, text }, (by) =>
      engine.alerts.silence(alert, { ...by, seconds: secondsUntil(until, engine.nowMs()), reason, mayBeQuiet }),
    );
  },
});

export const unsilence = verb({
  name: 'unsilence',
  section: 'alerts',
  summary: 'End a silence',
  risk: 'safe',
  parameters: { alert: ALERT },
  examples: ['unsilence redis'],
  prepare: (context, { alert }, text) =>
    prepareDecision(context, { name: 'unsilence', alert, text }, (by) => context.engine.alerts.unsilence(alert, by)),
});
