import { capitalise, count } from '../core/text.ts';
import { ENROLL_ALL } from './message/actions.ts';
import { smallPrint, type Message, type Part } from './message/message.ts';
import { groupModules, needsAttention, type ModuleStatus, type Platform } from './platform.ts';
import { bold, join, mark, say, time, type Text } from './message/rich-text.ts';
import { withCause } from './status-message.ts';

const titles = (modules: readonly ModuleStatus[]): string => modules.map(({ title }) => title).join(', ');

const WORDS = { healthy: 'Healthy', 'not-deployed': 'Not deployed' } as const;

const NOT_ENROLLED: Message = {
  mark: 'unknown',
  title: [bold('No host is enrolled yet')],
  lines: [['KeyBuzz connects only to hosts whose SSH key you have approved.']],
  actions: [ENROLL_ALL],
};

/** The title of `status`, such as "1 of 10 services needs attention". */
function platformVerdict({ modules }: Pick<Platform, 'modules'>): string {
  const number = modules.filter(needsAttention).length;
  if (number > 0)
    return `${number} of ${count(modules.length, 'service')} ${number === 1 ? 'needs' : 'need'} attention`;
  const healthy = modules.filter(({ state }) => state === 'healthy').length;
  if (healthy === 0) return 'Nothing is deployed yet';
  return healthy === modules.length ? 'All services are healthy' : 'All deployed services are healthy';
}

/** The line for modules that share a problem, such as "RabbitMQ is degraded: RabbitMQ is down on queue-02". */
function attentionLine({ state, cause, modules }: ReturnType<typeof groupModules>[number]): Text {
  const names = titles(modules);
  const are = modules.length > 1 || modules[0]?.isPlural === true ? 'are' : 'is';
  const verdict = state === 'unknown' ? `${names}: status unknown` : `${names} ${are} ${state}`;
  return say`${mark(state)} ${withCause(verdict, cause)}`;
}

/** Shows a group of modules that need attention. A group of only one module gets a button that checks the module. */
function attentionPart(group: ReturnType<typeof groupModules>[number]): Part {
  const [first, second] = group.modules;
  const text = attentionLine(group);
  if (first === undefined || second !== undefined) return { kind: 'lines', lines: [text] };
  return { kind: 'row', text, action: { id: 'status', value: first.module, label: 'Show' } };
}

/** The answer to `status` without a module. The modules that need attention come first, each with its cause. */
export function platformMessage(platform: Platform): Message {
  if (platform.isUnenrolled === true) return NOT_ENROLLED;
  const groups = groupModules(platform);
  const attention = groups.filter(needsAttention);
  const rest = groups.filter((group) => !needsAttention(group));
  const { hosts, checkedAt, modules } = platform;
  const bad = modules.filter(needsAttention);
  const verdict = platformVerdict(platform);
  const quiet = rest.map(({ state, cause, modules: alike }): Text => {
    const word = state === 'healthy' || state === 'not-deployed' ? WORDS[state] : state;
    return say`${mark(state)} ${bold(capitalise(cause) || word)}: ${titles(alike)}`;
  });
  const note: Part[] =
    checkedAt === ''
      ? []
      : [
          smallPrint(
            join([[`${hosts.reachable} of ${hosts.all} hosts reachable`], say`checked ${time(checkedAt)}`], ' · '),
          ),
        ];
  return {
    title: [bold(verdict)],
    notification: [bad.length === 0 ? verdict : `${verdict}: ${titles(bad)}`],
    parts: [
      ...attention.map(attentionPart),
      ...(quiet.length === 0 ? [] : [{ kind: 'lines', lines: quiet } as const]),
      ...note,
    ],
  };
}
