import * as z from 'zod';
import { DefectError } from '../../core/errors.ts';
import { hashJson } from '../../core/hash.ts';
import { wellFormed } from '../../core/text.ts';
import { Person } from '../run/events.ts';
import type { LogStore } from '../store/append.ts';
import { IDEMPOTENCY_SECONDS, openIdempotencyKeys } from '../store/idempotency-keys.ts';
import { requireReplicas } from '../store/redis.ts';
import { parseWritten, type WrittenEvent } from '../store/verify-chain.ts';

/** The author of entries that no command caused: a new policy, and the freeze after Redis has lost its data. */
export const KEYBUZZ = { id: 'system:keybuzz', name: 'KeyBuzz' };

/** Records the last event of each run that has ended, so that `audit verify` notices if a run's log is cut later. */
export const RunsEnded = z.object({
  type: z.literal('runs.ended'),
  runs: z.array(
    z.object({
      run: z.string(),
      seq: z.number().int().positive(),
      hash: z.string(),
      /** When the log of a read-only run is deleted, in epoch ms. It is missing for a log that must be kept. */
      expiresMs: z.number().optional(),
    }),
  ),
});
export type RunsEnded = z.infer<typeof RunsEnded>;

/** What people decide outside of runs, and how runs ended. */
export const AuditLogBody = z.discriminatedUnion('type', [
  z.object({ type: z.literal('frozen'), person: Person, reason: z.string() }),
  z.object({ type: z.literal('unfrozen'), person: Person, reason: z.string() }),
  z.object({ type: z.literal('lock.held'), person: Person, lock: z.string(), reason: z.string() }),
  z.object({ type: z.literal('lock.dropped'), person: Person, lock: z.string() }),
  z.object({ type: z.literal('totp.enrolled'), person: Person }),
  z.object({ type: z.literal('totp.forgotten'), person: Person, whose: Person }),
  z.object({
    type: z.enum(['command.refused', 'alert.decided']),
    person: Person,
    via: z.string(),
    /** The command in its normal form, without one-time codes. */
    command: z.string(),
    /** Why the command was refused. */
    reason: z.string(),
  }),
  z.object({
    type: z.literal('policy.accepted'),
    person: Person,
    /** The SHA-256 of policy.yaml. */
    fileHash: z.string(),
    /** The accounts that the previous policy lacked, and the accounts that only the previous policy had. */
    added: z.array(z.string()),
    removed: z.array(z.string()),
  }),
  RunsEnded,
]);
export type AuditLogBody = z.infer<typeof AuditLogBody>;

/**
 * An entry of the audit log. It has the form of an event in a run's log, but belongs to the audit log's own hash chain.
 */
export const AuditLogEvent = z.object({
  seq: z.number().int().positive(),
  at: z.string(),
  previous: z.string(),
  hash: z.string(),
  body: AuditLogBody,
});
export type AuditLogEvent = z.infer<typeof AuditLogEvent>;

/** A write that happens together with an entry, or not at all. */
interface Effect {
  key: string;
  command: 'SET' | 'DEL' | 'HSET' | 'HDEL' | 'SREM';
  args: readonly string[];
}

/**
 * Compare-and-set append of one entry and its effect. KEYS: audit log, key of the effect, idempotency key (the audit
 * log again without an interaction). ARGV: previous hash, sequence, event JSON, its hash, TTL of the idempotency key in
 * seconds ('' without an interaction), command of the effect ('' for none), its arguments. Returns 1, or 0 when another
 * entry came first.
 */
const ENTER = `
local newest = redis.call('XREVRANGE', KEYS[1], '+', '-', 'COUNT', 1)[1]
if (newest and newest[2][4] or '') ~= ARGV[1] then return 0 end
redis.call('XADD', KEYS[1], ARGV[2] .. '-0', 'event', ARGV[3], 'hash', ARGV[4])
if ARGV[5] ~= '' then redis.call('SET', KEYS[3], '1', 'EX', ARGV[5]) end
if ARGV[6] ~= '' then redis.call(ARGV[6], KEYS[2], unpack(ARGV, 7)) end
return 1`;

interface Proposed {
  body: AuditLogBody;
  effect?: Effect;
}

/** The audit log is append-only. Each entry contains the hash of the entry before it. */
interface AuditLog {
  /**
   * Appends the entry that `propose` returns, if it returns one. The entry may come with an `effect`, which is a write
   * to another key in the same atomic step. If another writer appends first, `propose` is called again. `propose` can
   * therefore trust what it reads from that key, as long as only this method writes the key. If the interaction was
   * already handled, the method returns `repeated` without calling `propose`.
   */
  enter(propose: () => Promise<Proposed | undefined>, interaction?: string): Promise<'done' | 'repeated'>;
  /** All entries, oldest first. Throws DefectError when one can't be read. */
  events(): Promise<AuditLogEvent[]>;
  /** Yields all entries as they were written, without validating them. It reads one page at a time. */
  written(): AsyncIterable<WrittenEvent>;
}

/** Validates a stored entry. Throws DefectError if the entry doesn't match the schema. */
export function parseEntry(written: WrittenEvent): AuditLogEvent {
  const parsed = AuditLogEvent.safeParse(written);
  if (parsed.success) return parsed.data;
  throw new DefectError("Can't read an entry of the audit log.", {
    code: 'KEYBUZZ_AUDIT_LOG_BROKEN',
    fix: 'Update this process: a newer version may have written it. Otherwise type `keybuzz audit verify`.',
    cause: parsed.error,
  });
}

const PAGE_LENGTH = 200;

async function* readPages(redis: LogStore['redis'], key: string): AsyncGenerator<WrittenEvent> {
  for (let from = '-'; ;) {
    const page = await redis.xrange(key, from, '+', 'COUNT', PAGE_LENGTH);
    for (const [id, fields] of page) {
      from = `(${id}`;
      yield parseWritten(fields[1]);
    }
    if (page.length < PAGE_LENGTH) return;
  }
}

/** Parses a member of the set `ends`. Returns no run if the member is malformed. */
export function parseEnd(member: string): RunsEnded['runs'] {
  const [, run, seq, hash, expiry] = /^(\S+) (\d+) ([0-9a-f]{64})(?: (\d+))?$/.exec(member) ?? [];
  if (run === undefined || hash === undefined) return [];
  return [{ run, seq: Number(seq), hash, ...(expiry === undefined ? {} : { expiresMs: Number(expiry) }) }];
}

/** Opens the audit log. Every method throws ExternalError when Redis does not answer. */
export function openAuditLog({ redis, keys, clock, replicated }: Omit<LogStore, 'appended'>): AuditLog {
  const { auditLog: key } = keys;
  const idempotency = openIdempotencyKeys({ redis, keys });

  /** Returns the result of ENTER. */
  async function write(last: { seq: number; hash: string }, { body, effect }: Proposed, interaction?: string) {
    const open = {
      seq: last.seq + 1,
      at: new Date(clock.nowMs()).toISOString(),
      previous: last.hash,
      body: wellFormed(body),
    };
    const hash = hashJson(open);
    AuditLogEvent.parse({ ...open, hash });
    return redis.eval(
      ENTER,
      3,
      key,
      effect?.key ?? key,
      interaction === undefined ? key : idempotency.key(interaction),
      open.previous,
      open.seq,
      JSON.stringify({ ...open, hash }),
      hash,
      interaction === undefined ? '' : IDEMPOTENCY_SECONDS,
      effect?.command ?? '',
      ...(effect?.args ?? []),
    );
  }

  async function enter(propose: () => Promise<Proposed | undefined>, interaction?: string) {
    // After a slow reply, this process's clock lags. An entry could then get an earlier time than the entry before it.
    await clock.sync(0);
    for (;;) {
      const [newest] = await redis.xrevrange(key, '+', '-', 'COUNT', 1);
      const last = { seq: Number.parseInt(newest?.[0] ?? '0', 10), hash: newest?.[1][3] ?? '' };
      // The newest entry is read before the idempotency key. If another process handles the interaction after this
      // line, it appends a newer entry, and the script ENTER then refuses our write.
      if (interaction !== undefined && (await idempotency.isKnown(interaction))) return 'repeated';
      const proposed = await propose();
      if (proposed === undefined) {
        if (interaction !== undefined) await idempotency.remember(interaction);
        return 'done';
      }
      if ((await write(last, proposed, interaction)) === 0) continue;
      if (replicated) await requireReplicas(redis);
      return 'done';
    }
  }

  return {
    enter: (propose, interaction) =>
      interaction === undefined
        ? enter(propose)
        : idempotency.rememberRefusal(interaction, () => enter(propose, interaction)),
    async events() {
      const events = [];
      for await (const written of readPages(redis, key)) events.push(parseEntry(written));
      return events;
    },
    written: () => readPages(redis, key),
  };
}

/** One sweep records at most this many ended runs in the audit log. */
const ENDS_AT_ONCE = 200;

/** Enters the runs that have ended since the last sweep. Several workers may do so: each run is entered once. */
export async function enterEnds(store: LogStore): Promise<void> {
  const { ends: key } = store.keys;
  await openAuditLog(store).enter(async () => {
    const members = await store.redis.srandmember(key, ENDS_AT_ONCE);
    if (members.length === 0) return undefined;
    // Malformed members are removed too, because they would otherwise come up in every sweep.
    const runs = members.flatMap(parseEnd);
    return { body: { type: 'runs.ended', runs }, effect: { key, command: 'SREM', args: members } };
  });
}
