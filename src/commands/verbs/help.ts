import { listVerbs, type Module } from '../../modules/contract/module.ts';
import type { Risk } from '../../modules/contract/plan.ts';
import type { Reply, UsageLine } from '../../presenters/reply.ts';
import { SECTIONS, verb, type CommandContext, type Verb } from '../define/verb.ts';
import { ALL, formatUsage } from '../grammar/spec.ts';
import { howToBeMapped, mayEverApprove, mayRun } from '../policy/rules.ts';

type HelpReply = Extract<Reply, { kind: 'help' }>;

const RISK_NOTES: Readonly<Record<Risk, string>> = {
  none: 'Changes nothing.',
  safe: 'Safe: no interruption.',
  disruptive: 'Disruptive: services may restart.',
  destructive: 'Destructive: data or redundancy may be lost.',
};

/** These commands come first in their section of `help all`, in this order. The others keep the order of `VERBS`. */
const LEADING = 'status disk services apps restart repair failover reboot runs backup validate'.split(' ');

/** The commands of each section of `help all`, by the section's title. */
export function groupBySection(verbs: readonly Verb[]): [title: string, verbs: Verb[]][] {
  const leading = LEADING.flatMap((first) => verbs.filter(({ name }) => name === first));
  const ordered = [...new Set([...leading, ...verbs])];
  return Object.entries(SECTIONS).map(([key, title]) => [title, ordered.filter(({ section }) => section === key)]);
}

const needsModule = ({ parameters }: Verb): boolean =>
  Object.values(parameters).some(({ kind, isOptional, takesHost }) => kind === 'module' && !isOptional && !takesHost);

/**
 * Whether `<verb> <module>` is a valid command. The verbs for nodes and backups follow from the module's definition.
 */
export function offers(module: Module, verb: string): boolean {
  const hasNodes = module.leave !== undefined && module.roles !== undefined;
  if (['backup', 'restore'].includes(verb)) return module.backups !== undefined;
  return [
    ...listVerbs(module),
    ...(hasNodes ? ['logs', 'restart'] : []),
    ...(hasNodes || module.name === 'base' ? ['update'] : []),
  ].includes(verb);
}

/** False for a verb that takes a module, if no module supports the verb. */
function isOffered(spec: Verb, modules: readonly Module[]): boolean {
  return !needsModule(spec) || modules.some((module) => offers(module, spec.name));
}

/**
 * True if the policy lets the person use the command on `module`, or on anything if `module` is omitted. Whoever may
 * start a run may also steer it.
 */
export function mayUse(
  { policy, actor, grammar }: Pick<CommandContext, 'policy' | 'actor' | 'grammar'>,
  { policy: names, steers }: Verb,
  module?: string,
): boolean {
  const starting = grammar.verbs.flatMap((one) => one.policy).filter(({ approval }) => approval !== 'never');
  return [...names, ...(steers === true ? starting : [])].some(({ name, grantedBy }) => {
    if (grantedBy === 'everyone') return true;
    if (grantedBy === 'approvals') return mayEverApprove(policy, actor);
    return mayRun(policy, actor, { verb: name, module, targets: [] }).isAllowed;
  });
}

/** Like `mayUse`, but also true if the person may run the command without arguments, which only reads. */
export function mayUseOrRead(
  context: Pick<CommandContext, 'policy' | 'actor' | 'grammar' | 'modules'>,
  spec: Verb,
): boolean {
  const { policy, actor, modules } = context;
  const module = modules.find(({ name }) => name === spec.name)?.name;
  const reading = { verb: spec.readsAs ?? '', module, targets: [] };
  return mayUse(context, spec) || (spec.readsAs !== undefined && mayRun(policy, actor, reading).isAllowed);
}

/** The commands that somebody may use on anything at all. */
export function listUsable(context: CommandContext): Verb[] {
  return context.grammar.verbs.filter((spec) => isOffered(spec, context.modules) && mayUseOrRead(context, spec));
}

/** A command in a list: how to type it without its flags, and what it does. */
export function toUsageLine(spec: Verb): UsageLine {
  return { usage: formatUsage({ ...spec, flags: {} }), summary: spec.summary };
}

function helpOnVerb(context: CommandContext, spec: Verb): HelpReply {
  // The commands of a module with that name are listed too, and have other risks.
  const scope = context.modules.some(({ name }) => name === spec.name) ? `The command \`${spec.name}\` · ` : '';
  const examples = spec.examples.map((example) => `\`${example}\``).join(', ');
  return {
    kind: 'help',
    title: spec.name,
    lines: [{ usage: formatUsage(spec), summary: spec.summary }],
    notes: [
      ...Object.values(spec.parameters).map(({ name, summary }) => `\`${name}\`: ${summary}.`),
      ...Object.entries(spec.flags).map(([name, { summary }]) => `\`--${name}\`: ${summary}.`),
      `Examples: ${examples}.`,
      `${scope}${RISK_NOTES[spec.risk]}`,
      ...(isOffered(spec, context.modules) ? [] : ['No module supports it.']),
      ...(mayUseOrRead(context, spec) ? [] : ["You can't use it."]),
    ],
  };
}

function helpOnModule(context: CommandContext, module: Module): HelpReply {
  const offered = context.grammar.verbs.filter(
    (spec) => offers(module, spec.name) && mayUse(context, spec, module.name),
  );
  return {
    kind: 'help',
    title: `${module.name}: ${module.title}`,
    lines: offered.map(({ name, summary }) => ({ usage: `${name} ${module.name}`, summary })),
    notes: module.checks.map(({ id, title, criterion }) => `\`${id}\`: ${title}. Passes when: ${criterion}`),
  };
}

/** What people need most: first to inspect, then to act. Each entry must fit on one line of a phone. */
export const TASKS: readonly UsageLine[] = [
  { usage: 'status', summary: "See what's wrong" },
  { usage: 'alerts', summary: 'Handle alerts' },
  { usage: 'status <host>', summary: 'Check a host' },
  { usage: 'services <host>', summary: 'Find its logs' },
  { usage: 'apps', summary: 'See the apps' },
  { usage: 'restart redis', summary: 'Restart a module' },
  { usage: 'failover redis', summary: 'Fail it over' },
  { usage: 'deploy redis', summary: 'Deploy it' },
  { usage: 'approve <run>', summary: 'Approve a run' },
];

const MORE = '`help deploy` explains a command, `help redis` a module, `help all` lists everything you may use.';

/** If the person may not use a task on its example module, this names another module or drops the task. */
function adaptTask(context: CommandContext, task: UsageLine): UsageLine[] {
  const [name = '', example] = task.usage.split(' ');
  const spec = context.grammar.verbs.find((one) => one.name === name);
  if (spec === undefined || example !== 'redis' || mayUse(context, spec, example)) return [task];
  const module = context.modules.find((one) => offers(one, name) && mayUse(context, spec, one.name));
  return module === undefined ? [] : [{ ...task, usage: `${name} ${module.name}` }];
}

/** Lists the most important commands. With `isWhole`, it lists all commands and all modules. */
function overview(context: CommandContext, isWhole: boolean): HelpReply {
  const { actor, modules } = context;
  const commands = listUsable(context);
  const tasks = TASKS.filter(({ usage }) => commands.some(({ name }) => name === usage.split(' ')[0]));
  const all = groupBySection(commands).flatMap(([section, verbs]) =>
    verbs.map((one) => ({ ...toUsageLine(one), section })),
  );
  const names = modules.map(({ name, title }) => `\`${name}\` (${title})`).join(', ');
  return {
    kind: 'help',
    title: 'Commands',
    lines: isWhole ? all : tasks.flatMap((task) => adaptTask(context, task)),
    notes: [...(actor.isMapped ? [] : [howToBeMapped(actor)]), isWhole ? `Modules: ${names}.` : MORE],
  };
}

/** Help about a command, a module, or both when they share a name, as `inventory` does. */
function helpOn(topic: string, context: CommandContext): HelpReply {
  const spec = context.grammar.verbs.find(({ name }) => name === topic);
  const module = context.modules.find(({ name }) => name === topic);
  const [first, second] = [
    ...(spec === undefined ? [] : [helpOnVerb(context, spec)]),
    ...(module === undefined ? [] : [helpOnModule(context, module)]),
  ];
  if (first === undefined) return overview(context, topic === ALL);
  if (second === undefined) return first;
  return { ...first, lines: [...first.lines, ...second.lines], notes: [...first.notes, ...second.notes] };
}

export const help = verb({
  name: 'help',
  section: 'other',
  summary: 'List commands, or explain one',
  risk: 'none',
  grantedBy: 'everyone',
  parameters: {
    topic: { name: 'command', kind: 'topic', isOptional: true, takesAll: true, summary: 'a command or a module' },
  },
  examples: ['help', 'help deploy', 'help redis', 'help all'],
  prepare: (context, { topic }) => ({
    what: 'get help',
    because: 'everyone can',
    run: () => helpOn(topic, context),
  }),
});
