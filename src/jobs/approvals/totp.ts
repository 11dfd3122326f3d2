import { TOTP, Secret as Shared } from 'otpauth';
import { createEncryption, type Encryption } from '../../core/encryption.ts';
import { ConfigError, RefusedError } from '../../core/errors.ts';
import type { Secret } from '../../core/secret.ts';
import { openAuditLog } from '../audit/audit-log.ts';
import type { Origin, Person } from '../run/events.ts';
import type { LogStore } from '../store/append.ts';
import { staleInteraction } from '../store/idempotency-keys.ts';
import { requireReplicas } from '../store/redis.ts';

/** RFC 6238 with the parameters that every authenticator app supports. */
const PARAMETERS = { issuer: 'KeyBuzz', algorithm: 'SHA1', digits: 6, period: 30 } as const;
const SECRET_BYTES = 20;
/** Codes of the previous and the next step are valid, too: typing takes time, and clocks differ. */
const SKEW_STEPS = 1;
/**
 * A person's codes are locked after this many wrong codes, and each lock lasts twice as long as the last. A thief
 * therefore gets 80 guesses in a year. Slack and the terminal are counted separately, so that a thief in Slack can't
 * lock a person out of both.
 */
const TRIES_MAX = 5;
const FIRST_LOCK_SECONDS = 15 * 60;
const PLACES = ['slack', 'terminal'] as const;
/** An enrollment must be confirmed within this time. */
const PENDING_SECONDS = 10 * 60;
/** A used code is remembered for this long, which is longer than any code is valid. */
const USED_SECONDS = 10 * 60;

/**
 * Marks a code as used. From then on codes of its time step and earlier ones are refused, except the same code from the
 * same interaction, which may be retried. A retry resets no tries, or a hacked bot could guess without limit.
 * KEYS: used, tries, locks. ARGV: step, interaction, TTL in seconds. Returns 1, or 0 when it was already used.
 */
const USE = `
local used = redis.call('HMGET', KEYS[1], 'step', 'by')
if used[1] == ARGV[1] and used[2] == ARGV[2] then return 1 end
if used[1] and tonumber(used[1]) >= tonumber(ARGV[1]) then return 0 end
redis.call('HSET', KEYS[1], 'step', ARGV[1], 'by', ARGV[2])
redis.call('EXPIRE', KEYS[1], ARGV[3])
redis.call('DEL', unpack(KEYS, 2))
return 1`;

/**
 * Counts a try before its code is checked, so that parallel ones can't exceed the limit. KEYS: tries, lock. ARGV:
 * place, length of a series, seconds of the first lock. Returns 0, or for how many ms the codes are still locked.
 */
const TRY = `
local locked = redis.call('PTTL', KEYS[2])
if locked > 0 then return locked end
local series = redis.call('HINCRBY', KEYS[1], ARGV[1], 1) / ARGV[2]
if series % 1 == 0 then redis.call('SET', KEYS[2], '1', 'EX', ARGV[3] * 2 ^ (series - 1)) end
return 0`;

/** A code that a person typed, and the interaction it came with. */
interface TypedCode {
  person: Person;
  via: Origin['via'];
  /** The code is empty if the person has typed none. */
  code: string;
  interaction: string;
}

/**
 * Checks and manages one-time codes. Every method throws ExternalError if Redis doesn't answer, and ConfigError if it
 * needs the key and has none.
 */
export interface Totp {
  /** Accepts a valid code once. Throws RefusedError for any other. */
  check(typed: TypedCode): Promise<void>;
  /**
   * Creates a new secret, which is valid once `confirm` was given a code of it. To replace a secret, a code of the old
   * one is needed. `uri` and `secret` are for that person's eyes only. Throws RefusedError.
   */
  enroll(typed: TypedCode): Promise<{ uri: string; secret: string }>;
  /** Throws RefusedError when the code is wrong or no enrollment is pending. */
  confirm(typed: TypedCode): Promise<void>;
  /** Deletes a lost secret; a repeated interaction deletes no newer one. Throws RefusedError when there is none. */
  forget(whose: Person, by: Person, interaction: string): Promise<void>;
  /** Takes the IDs of people, and returns the IDs of those whose codes are locked in Slack or in the terminal. */
  listLocked(people: readonly string[]): Promise<string[]>;
}

function refuse(message: string, code: string, fix: string): RefusedError {
  return new RefusedError(message, { code, fix });
}

const AGAIN = 'Wait for the next code in your app, then try again.';
const notEnrolled = () =>
  refuse(
    'You have not set up one-time codes yet.',
    'KEYBUZZ_TOTP_NOT_ENROLLED',
    'Run `keybuzz totp enroll` in the terminal, then try again.',
  );

/** The refusal of a command that needs a code but has none. */
export function codeMissing(how: string): RefusedError {
  return refuse('This needs a one-time code.', 'KEYBUZZ_TOTP_REQUIRED', `Type \`${how}\`.`);
}

const createGenerator = (base32: string, label: string) =>
  new TOTP({ ...PARAMETERS, label, secret: Shared.fromBase32(base32) });

/** Sets the encryption up on its first use, so that a process without a key can still do everything else. */
function deferEncryption(key: Secret | undefined): () => Encryption {
  let opened: Encryption | undefined;
  return () => {
    if (key !== undefined) return (opened ??= createEncryption(key));
    throw new ConfigError("Can't check one-time codes: KEYBUZZ_TOTP_KEY is not set.", {
      code: 'KEYBUZZ_TOTP_NO_KEY',
      fix: 'Set it to the same random value for every worker and the terminal.',
    });
  };
}

/** Checks a code and marks it as used. Throws RefusedError when it is wrong or was used, or after too many tries. */
async function useCode(store: LogStore, base32: string, { person, via, code, interaction }: TypedCode): Promise<void> {
  const { redis, clock, replicated } = store;
  const { keys } = store;
  const [used, counter] = [keys.totpUsed(person.id), keys.totpTries(person.id)];
  if (!/^\d{6}$/.test(code)) throw refuse('A one-time code has 6 digits.', 'KEYBUZZ_TOTP_WRONG', AGAIN);
  const lock = (place: string) => keys.totpLock(person.id, place);
  const lockedMs = await redis.eval(TRY, 2, counter, lock(via), via, TRIES_MAX, FIRST_LOCK_SECONDS);
  if (lockedMs !== 0) {
    const [minutes, elsewhere] = [Math.ceil(Number(lockedMs) / 60_000), via === 'slack' ? 'the terminal' : 'Slack'];
    const fix = `Try again in ${minutes} min, or in ${elsewhere}. If someone else tried to use your codes, tell an admin.`;
    throw refuse('Too many wrong one-time codes.', 'KEYBUZZ_TOTP_LOCKED', fix);
  }
  await clock.sync();
  const nowMs = clock.nowMs();
  const delta = createGenerator(base32, '').validate({ token: code, timestamp: nowMs, window: SKEW_STEPS });
  if (delta === null) throw refuse('Wrong one-time code.', 'KEYBUZZ_TOTP_WRONG', AGAIN);
  const step = Math.floor(nowMs / 1000 / PARAMETERS.period) + delta;
  const accepted = await redis.eval(USE, 4, used, counter, ...PLACES.map(lock), step, interaction, USED_SECONDS);
  if (replicated) await requireReplicas(redis);
  if (accepted === 0) throw refuse('This one-time code was already used.', 'KEYBUZZ_TOTP_USED', AGAIN);
}

/** Opens the store of one-time codes. `key` encrypts their secrets, and is undefined if this process has no key. */
export function openTotp(store: LogStore, key: Secret | undefined): Totp {
  const { redis } = store;
  const { keys } = store;
  const auditLog = openAuditLog(store);
  const encryption = deferEncryption(key);
  const readSecret = async (person: Person): Promise<string | undefined> => {
    const encrypted = await redis.hget(keys.totp, person.id);
    return encrypted === null ? undefined : encryption().decrypt(encrypted, person.id);
  };

  return {
    async check(typed) {
      const secret = await readSecret(typed.person);
      encryption();
      if (secret === undefined) throw notEnrolled();
      await useCode(store, secret, typed);
    },
    async enroll(typed) {
      const { person } = typed;
      const current = await readSecret(person);
      if (current !== undefined && typed.code === '') throw codeMissing('totp enroll --code <current code>');
      if (current !== undefined) await useCode(store, current, typed);
      const secret = new Shared({ size: SECRET_BYTES }).base32;
      const encrypted = encryption().encrypt(secret, person.id);
      await redis.set(keys.totpPending(person.id), encrypted, 'EX', PENDING_SECONDS);
      return { uri: createGenerator(secret, person.id).toString(), secret };
    },
    async confirm(typed) {
      const { person } = typed;
      const encrypted = await redis.get(keys.totpPending(person.id));
      if (encrypted === null) {
        const fix = `Type \`totp enroll\` first, and confirm within ${PENDING_SECONDS / 60} min.`;
        throw refuse('There is nothing to confirm.', 'KEYBUZZ_TOTP_NOT_PENDING', fix);
      }
      await useCode(store, encryption().decrypt(encrypted, person.id), typed);
      const effect = { key: keys.totp, command: 'HSET' as const, args: [person.id, encrypted] };
      await auditLog.enter(() => Promise.resolve({ body: { type: 'totp.enrolled', person }, effect }));
      await redis.del(keys.totpPending(person.id));
    },
    async forget(whose, by, interaction) {
      const effect = { key: keys.totp, command: 'HDEL' as const, args: [whose.id] };
      const isThere = async () => (await redis.hexists(keys.totp, whose.id)) === 1;
      const outcome = await auditLog.enter(async () => {
        if (await isThere()) return { body: { type: 'totp.forgotten', person: by, whose }, effect };
        throw refuse(`${whose.name} has no one-time codes.`, 'KEYBUZZ_TOTP_NOT_ENROLLED', 'There is nothing to reset.');
      }, interaction);
      if (outcome === 'repeated' && (await isThere())) throw staleInteraction();
    },
    async listLocked(people) {
      const countLocks = (person: string) => redis.exists(PLACES.map((via) => keys.totpLock(person, via)));
      const locks = await Promise.all(people.map(countLocks));
      return people.filter((_, index) => locks[index] !== 0);
    },
  };
}
