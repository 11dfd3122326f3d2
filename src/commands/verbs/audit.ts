import { usageError } from '../../core/errors.ts';
import type { AuditQuery } from '../../jobs/audit/search.ts';
import type { Person } from '../../jobs/run/events.ts';
import { verb, type CommandContext } from '../define/verb.ts';
import { momentBefore } from '../grammar/durations.ts';
import type { Args, Flag, Parameter } from '../grammar/spec.ts';
import { suggestion } from '../grammar/suggest.ts';
import { authorise } from '../policy/request-context.ts';
import { onPlatform } from '../policy/rules.ts';

/** The audit log has the runs of all modules, so a rule for some of them is not enough. */
export const AUDIT_REQUEST = onPlatform('audit');

const DAYS_DEFAULT = '30d';
const ENTRIES_SHOWN = 20;
/** The size limit of an export, which is one file in Slack or one reply in the terminal. */
const EXPORT_BYTES_MAX = 8 * 1024 * 1024;

function parseMoment(word: string, nowMs: number): number {
  const moment = momentBefore(word, nowMs);
  if (moment !== undefined) return moment;
  throw usageError(`\`${word}\` is not a valid time.`, 'Use 12h, 7d or a time such as 2026-11-28T18:00Z.');
}

/** The known name that the word matches; undefined for an empty word. Throws CommandError. */
function knownName(word: string, known: readonly string[], what: string): string | undefined {
  const found = known.find((one) => one === word.toLowerCase());
  if (word === '' || found !== undefined) return found;
  throw usageError(`Unknown ${what} \`${word}\`.`, suggestion(word, known));
}

/** Matches the person with this policy key, Slack user id or `login:<login>`; undefined for an empty word. */
function personFilter(word: string): ((person: Person) => boolean) | undefined {
  const name = word.replace(/^@/, '').toLowerCase();
  if (name === '') return undefined;
  return ({ id, slack, login }) =>
    [id, id.replace(/^slack:/, ''), slack, login && `login:${login}`].some((one) => one?.toLowerCase() === name);
}

const FLAGS = {
  person: { kind: 'word', summary: 'only this person: a key of people in policy.yaml, @name or login:<name>' },
  module: { kind: 'word', summary: 'only this module' },
  verb: { kind: 'word', summary: 'only this command' },
  since: {
    kind: 'word',
    summary: `from when: 12h, 7d or 2026-11-28T18:00Z (default: ${DAYS_DEFAULT})`,
  },
  until: { kind: 'word', summary: 'until when (default: now)' },
  limit: { kind: 'number', summary: `how many, 1 to 50 (default: ${ENTRIES_SHOWN})` },
} as const satisfies Record<string, Flag>;

type AuditArgs = Args<{ what: Parameter }, typeof FLAGS>;

function buildQuery({ engine, modules, grammar }: CommandContext, flags: AuditArgs): AuditQuery {
  const nowMs = engine.nowMs();
  const { person = '', module = '', verb: about = '', since = DAYS_DEFAULT, until } = flags;
  const listNames = (known: readonly { name: string }[]) => known.map(({ name }) => name);
  return {
    isMeant: personFilter(person),
    module: knownName(module, listNames(modules), 'module'),
    verb: knownName(about, listNames(grammar.verbs), 'command'),
    sinceMs: parseMoment(since, nowMs),
    untilMs: until === undefined ? nowMs + 60_000 : parseMoment(until, nowMs),
  };
}

export const audit = verb({
  name: 'audit',
  section: 'other',
  summary: 'Show, export or verify the audit log',
  risk: 'none',
  parameters: {
    what: {
      name: 'export|verify',
      kind: 'choice',
      choices: ['export', 'verify'],
      isOptional: true,
      summary: 'all events as JSON lines, or a check that no log was changed (default: a list of decisions)',
    },
  },
  flags: FLAGS,
  examples: ['audit', 'audit --person olga --since 7d', 'audit export --module redis --since 90d', 'audit verify'],
  prepare(context, args, text) {
    const store = context.engine.audit;
    return {
      ...authorise(context, [AUDIT_REQUEST], 'read the audit log'),
      async run() {
        if (args.what === 'verify') return { kind: 'audit-verified', verified: await store.verify() };
        const query = buildQuery(context, args);
        const since = new Date(query.sinceMs).toISOString();
        if (args.what === '') {
          return { kind: 'audit', since, ...(await store.entries(query, args.limit ?? ENTRIES_SHOWN)) };
        }
        const { lines, isCut } = await store.lines(query, EXPORT_BYTES_MAX);
        return { kind: 'audit-export', title: text, since, lines, isCut };
      },
    };
  },
});
