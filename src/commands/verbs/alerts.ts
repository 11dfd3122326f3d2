import { HOSTS_SUBJECT } from '../../jobs/alerts/state.ts';
import type { Reply } from '../../presenters/reply.ts';
import { secondsUntil } from '../grammar/durations.ts';
import { ALERT, optional, REASON } from '../grammar/parameters.ts';
import { authorise, type Granted, type RequestContext } from '../policy/request-context.ts';
import { readRequest } from './runs.ts';
import { verb } from './verb.ts';

/** Acting on an alert takes the right to do so for its module or, if it has none, for all modules. */
function authoriseOnAlert(context: RequestContext, name: string, alert: string): Granted {
  const subject = alert.replace(/-\d+$/, '');
  const module = context.modules.find((one) => one.name === alert || one.name === subject);
  const targets = module?.hosts(context.inventory).map((host) => host.name) ?? [];
  return authorise(context, [{ verb: name, module: module?.name ?? '', targets }], `${name} ${alert}`);
}

type Subject = Extract<Reply, { kind: 'alert' }>['subject'];
type Did = Extract<Reply, { kind: 'alert' }>['did'];
const alertReply = async (did: Did, subject: Promise<Subject>): Promise<Reply> => ({
  kind: 'alert',
  did,
  subject: await subject,
});

export const alerts = verb({
  name: 'alerts',
  summary: 'List open alerts',
  risk: 'none',
  examples: ['alerts'],
  prepare(context) {
    const { alerts: store } = context.engine;
    return {
      ...authorise(context, [readRequest('alerts')], 'list alerts'),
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
        return { kind: 'alerts', subjects: open, asked };
      },
    };
  },
});

export const ack = verb({
  name: 'ack',
  summary: 'Acknowledge an alert',
  risk: 'safe',
  parameters: { alert: ALERT },
  examples: ['ack redis', 'ack redis-12'],
  prepare(context, { alert }) {
    const { engine, actor, caller } = context;
    const by = { person: actor.person, interaction: caller.interaction };
    return {
      ...authoriseOnAlert(context, 'ack', alert),
      run: () => alertReply('ack', engine.alerts.acknowledge(alert, by)),
    };
  },
});

export const silence = verb({
  name: 'silence',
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
  prepare(context, { alert, until, reason }) {
    const { engine, actor, caller, modules } = context;
    return {
      ...authoriseOnAlert(context, 'silence', alert),
      run() {
        const by = { person: actor.person, interaction: caller.interaction };
        const seconds = secondsUntil(until, engine.nowMs());
        const mayBeQuiet = [...modules.map(({ name }) => name), HOSTS_SUBJECT].includes(alert);
        return alertReply('silence', engine.alerts.silence(alert, { ...by, seconds, reason, mayBeQuiet }));
      },
    };
  },
});

export const unsilence = verb({
  name: 'unsilence',
  summary: 'End a silence',
  risk: 'safe',
  parameters: { alert: ALERT },
  examples: ['unsilence redis'],
  prepare(context, { alert }) {
    const { engine, actor, caller } = context;
    const by = { person: actor.person, interaction: caller.interaction };
    return {
      ...authoriseOnAlert(context, 'unsilence', alert),
      run: () => alertReply('unsilence', engine.alerts.unsilence(alert, by)),
    };
  },
});
