import { CommandError, DefectError } from '../../core/errors.ts';
import { parseJson } from '../../core/json.ts';
import { KEPT_DAYS } from '../../jobs/run/expiry.ts';
import { IDEMPOTENCY_SECONDS, openIdempotencyKeys } from '../../jobs/store/idempotency-keys.ts';
import { openMessageRefs, type MessageRefs } from '../../jobs/outbox/message-refs.ts';
import { requireReplicas } from '../../jobs/store/redis.ts';
import type { LogStore } from '../../jobs/store/run-log.ts';
import { reduceAlerts, type AlertInput, type Reduced } from './reduce.ts';
import { Alert, AlertEvent, newSubject, SubjectState } from './state.ts';

/** How long a resolved alert and the references to its messages are stored. */
const KEPT_SECONDS = KEPT_DAYS * 24 * 3600;
/** Approximate number of alert events that are stored. */
const LOG_LENGTH = 50_000;

/**
 * Compare-and-set write of one subject, with the alert that changed and its events.
 * KEYS: subjects, versions, log, outbox, the alert, idempotency key, the alert's message refs.
 * ARGV: subject, expected version, its JSON, alert id or '', alert JSON, TTL of the alert in seconds (0: none), length
 * of the log, TTL of the idempotency key in seconds (0: no interaction), then each event's JSON. Returns 1, or 0 when
 * another writer was first.
 */
const WRITE = `
if (redis.call('HGET', KEYS[2], ARGV[1]) or '0') ~= ARGV[2] then return 0 end
if ARGV[8] ~= '0' then redis.call('SET', KEYS[6], '1', 'EX', ARGV[8]) end
redis.call('HSET', KEYS[1], ARGV[1], ARGV[3])
local version = redis.call('HINCRBY', KEYS[2], ARGV[1], 1)
if ARGV[4] ~= '' then
  redis.call('SET', KEYS[5], ARGV[5])
  if ARGV[6] ~= '0' then
    redis.call('EXPIRE', KEYS[5], ARGV[6])
    redis.call('EXPIRE', KEYS[7], ARGV[6])
  end
  redis.call('HSET', KEYS[4], ARGV[4], version)
end
for i = 9, #ARGV do redis.call('XADD', KEYS[3], 'MAXLEN', '~', ARGV[7], '*', 'event', ARGV[i]) end
return 1`;

/** Subjects and alerts in KeyBuzz's Redis. Every method throws ExternalError when Redis does not answer. */
export interface AlertStore {
  subjects: () => Promise<SubjectState[]>;
  subject: (name: string) => Promise<SubjectState>;
  /** An alert that is open or was resolved within the last month. Throws CommandError when there is no such alert. */
  alert: (id: string) => Promise<Alert>;
  /** Applies an input to the newest state of a subject. Does nothing when the interaction was already handled. */
  apply(subject: string, input: AlertInput, interaction?: string): Promise<Reduced>;
  /** The newest changes, oldest first. */
  events: (limit: number) => Promise<AlertEvent[]>;
  /** The current time by the clock that all processes share, ISO 8601, UTC. */
  now(): Promise<string>;
  /** References to the Slack messages of each alert. */
  messageRefs: MessageRefs;
}

function parseSubject(name: string, text: string | null): SubjectState {
  if (text === null) return newSubject(name);
  const parsed = SubjectState.safeParse(parseJson(text));
  if (parsed.success) return parsed.data;
  throw new DefectError(`Can't read the alerts of ${name}.`, {
    code: 'KEYBUZZ_ALERTS_BROKEN',
    fix: 'Update this process: a newer version may have saved them. Otherwise they were changed in Redis.',
    cause: parsed.error,
  });
}

function parseAlert(id: string, text: string | null): Alert {
  const parsed = Alert.safeParse(parseJson(text ?? undefined));
  if (parsed.success) return parsed.data;
  throw new CommandError(`There is no alert ${id.slice(0, 60)}.`, {
    code: 'KEYBUZZ_ALERT_UNKNOWN',
    fix: 'Type `alerts` to list the open ones.',
  });
}

/** The state that a write is based on, and the interaction behind it. */
interface Writing {
  version: string;
  before: SubjectState;
  interaction: string | undefined;
}

/** Runs work on the same subject one after the other within this process, to avoid lost races. */
function createSerializer() {
  const last = new Map<string, Promise<unknown>>();
  return <T>(subject: string, work: () => Promise<T>): Promise<T> => {
    const turn = (last.get(subject) ?? Promise.resolve()).then(work, work);
    last.set(subject, turn);
    return turn.finally(() => {
      if (last.get(subject) === turn) last.delete(subject);
    });
  };
}

/** Stores a subject's new state and returns true. Returns false and stores nothing if another process has written first. */
async function write(
  { redis, keys, replicated }: LogStore,
  { version, before, interaction }: Writing,
  { state, events, changed }: Reduced,
): Promise<boolean> {
  const id = changed?.id ?? '';
  const taken = await redis.eval(
    WRITE,
    7,
    keys.alertSubjects,
    keys.alertVersions,
    keys.alertLog,
    keys.alertOutbox,
    keys.alert(id),
    // Redis checks the ACL for every key that is passed to a script, and the bot may not access the idempotency keys.
    interaction === undefined ? keys.alertSubjects : keys.idempotency(interaction),
    keys.alertMessageRefs(id),
    before.subject,
    version,
    JSON.stringify(state),
    id,
    JSON.stringify(changed ?? null),
    changed?.resolvedAt === undefined ? 0 : KEPT_SECONDS,
    LOG_LENGTH,
    interaction === undefined ? 0 : IDEMPOTENCY_SECONDS,
    ...events.map((event) => JSON.stringify(event)),
  );
  if (taken === 1 && replicated) await requireReplicas(redis);
  return taken === 1;
}

/** Opens the store. It calls `enqueue` with the ID of each alert that has changed, and doesn't wait for that call. */
export function openAlertStore(store: LogStore, enqueue: (id: string) => void): AlertStore {
  const { redis, keys, replicated } = store;
  const idempotency = openIdempotencyKeys({ redis, keys });
  const inTurn = createSerializer();

  async function change(name: string, input: AlertInput, interaction?: string): Promise<Reduced> {
    for (;;) {
      // The version is read first, so the state is at least as new as the version. A write with an outdated version is refused.
      const version = (await redis.hget(keys.alertVersions, name)) ?? '0';
      const isRepeated = interaction !== undefined && (await idempotency.isKnown(interaction));
      const before = parseSubject(name, await redis.hget(keys.alertSubjects, name));
      if (isRepeated) return { state: before, events: [], changed: undefined };
      const reduced = reduceAlerts(before, input);
      const isSame = reduced.state === before;
      if (isSame && interaction !== undefined) await idempotency.remember(interaction);
      if (isSame) return reduced;
      if (!(await write(store, { version, before, interaction }, reduced))) continue;
      if (reduced.changed !== undefined) enqueue(reduced.changed.id);
      return reduced;
    }
  }

  return {
    async subjects() {
      const all = await redis.hgetall(keys.alertSubjects);
      return Object.entries(all).map(([name, text]) => parseSubject(name, text));
    },
    subject: async (name) => parseSubject(name, await redis.hget(keys.alertSubjects, name)),
    alert: async (id) => parseAlert(id, await redis.get(keys.alert(id))),
    apply: (name, input, interaction) => inTurn(name, () => change(name, input, interaction)),
    async events(limit) {
      const entries = await redis.xrevrange(keys.alertLog, '+', '-', 'COUNT', limit);
      return entries.reverse().flatMap(([, fields]) => {
        const parsed = AlertEvent.safeParse(parseJson(fields[1]));
        return parsed.success ? [parsed.data] : [];
      });
    },
    async now() {
      await store.clock.sync();
      return new Date(store.clock.nowMs()).toISOString();
    },
    messageRefs: openMessageRefs({
      redis,
      replicated,
      toKey: (id) => keys.alertMessageRefs(id),
      // The message refs are kept as long as the alert, because its message is still edited after a silence of a month.
      expiry: { seconds: KEPT_SECONDS, with: (id) => keys.alert(id) },
    }),
  };
}
