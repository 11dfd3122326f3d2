import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { Secret as Shared, TOTP } from 'otpauth';
import { parseRedisUrl } from '../../../src/config/redis-url.ts';
import { createEncryption } from '../../../src/core/encryption.ts';
import { Secret } from '../../../src/core/secret.ts';
import { openTotp, type Totp } from '../../../src/jobs/approvals/totp.ts';
import { openAuditLog } from '../../../src/jobs/audit/audit-log.ts';
import { openBase, type Base } from '../../../src/jobs/engine.ts';
import { createKeys } from '../../../src/jobs/store/keys.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { ANDRE, OLGA } from '../../helpers/runs.ts';

const KEY = new Secret('KEYBUZZ_TOTP_KEY', 'thirty-two characters, or some more of them');
const STEP_MS = 30_000;
/** In the middle of a step. */
const START_MS = Date.UTC(2026, 10, 28, 18, 0, 15);

const refusal = (code: string): unknown => expect.objectContaining({ code });

describe('one-time codes, on a real Redis', () => {
  let server: PrivateRedis;
  let base: Base;
  let prefix: string;
  let totp: Totp;
  let nowMs: number;
  let interactions = 0;

  const opened = (key: Secret | undefined) => {
    const clock = { nowMs: () => nowMs, sync: () => Promise.resolve() };
    return openTotp({ ...base.store, clock }, key);
  };
  beforeAll(async () => {
    server = await startRedis();
  });
  beforeEach(() => {
    prefix = freshPrefix();
    base = openBase({ endpoint: parseRedisUrl(server.url), prefix, sweepMs: 1_000, warn: () => undefined });
    nowMs = START_MS;
    totp = opened(KEY);
  });
  afterEach(() => base.close());
  afterAll(() => server.stop());

  const codeAt = (secret: string, atMs: number) =>
    new TOTP({ secret: Shared.fromBase32(secret) }).generate({ timestamp: atMs });
  const typed = (code: string, interaction = `i${(interactions += 1)}`) => ({
    person: OLGA,
    via: 'slack' as const,
    code,
    interaction,
  });

  /** Olga's secret, enrolled and confirmed long before now. */
  async function enrolled(): Promise<string> {
    const { secret } = await totp.enroll(typed(''));
    await totp.confirm(typed(codeAt(secret, nowMs)));
    nowMs += 10 * STEP_MS;
    return secret;
  }

  it('are valid once the enrollment is confirmed, and not before', async () => {
    const { secret, uri } = await totp.enroll(typed(''));
    expect(uri).toMatch(/^otpauth:\/\/totp\/KeyBuzz:olga\?.*digits=6&period=30/);
    await expect(totp.check(typed(codeAt(secret, nowMs)))).rejects.toEqual(refusal('KEYBUZZ_TOTP_NOT_ENROLLED'));
    await totp.confirm(typed(codeAt(secret, nowMs)));
    nowMs += STEP_MS;
    await expect(totp.check(typed(codeAt(secret, nowMs)))).resolves.toBeUndefined();
  });

  it.each([-1, 0, 1])('of step %i from now are valid once', async (steps) => {
    const secret = await enrolled();
    const code = codeAt(secret, nowMs + steps * STEP_MS);
    await totp.check(typed(code));
    await expect(totp.check(typed(code))).rejects.toEqual(refusal('KEYBUZZ_TOTP_USED'));
  });

  it.each([-2, 2])('of step %i from now are invalid', async (steps) => {
    const secret = await enrolled();
    const late = totp.check(typed(codeAt(secret, nowMs + steps * STEP_MS)));
    await expect(late).rejects.toEqual(refusal('KEYBUZZ_TOTP_WRONG'));
  });

  it('of an earlier step are invalid after a later one was used', async () => {
    const secret = await enrolled();
    await totp.check(typed(codeAt(secret, nowMs + STEP_MS)));
    await expect(totp.check(typed(codeAt(secret, nowMs)))).rejects.toEqual(refusal('KEYBUZZ_TOTP_USED'));
  });

  it('are valid again for the same interaction, which another bot may have to repeat', async () => {
    const secret = await enrolled();
    await totp.check(typed(codeAt(secret, nowMs), 'one'));
    await expect(totp.check(typed(codeAt(secret, nowMs), 'one'))).resolves.toBeUndefined();
  });

  it('are accepted once when sent several times at the same moment', async () => {
    const secret = await enrolled();
    const all = Array.from({ length: 5 }, () => totp.check(typed(codeAt(secret, nowMs))));
    const outcomes = await Promise.allSettled(all);
    expect(outcomes.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
  });

  /** Returns for how many minutes that locks them. */
  async function guessFiveTimes(secret: string): Promise<number> {
    const valid = [-1, 0, 1].map((steps) => codeAt(secret, nowMs + steps * STEP_MS));
    const wrong = ['000000', '111111', '222222', '333333'].find((code) => !valid.includes(code)) ?? '';
    for (let tries = 0; tries < 5; tries += 1) {
      await expect(totp.check(typed(wrong))).rejects.toEqual(refusal('KEYBUZZ_TOTP_WRONG'));
    }
    await expect(totp.check(typed(codeAt(secret, nowMs)))).rejects.toEqual(refusal('KEYBUZZ_TOTP_LOCKED'));
    return Math.ceil((await base.store.redis.ttl(createKeys(prefix).totpLock(OLGA.id, 'slack'))) / 60);
  }

  it('are all refused after five wrong ones, each time for twice as long', async () => {
    const secret = await enrolled();
    for (const minutes of [15, 30, 60]) {
      expect(await guessFiveTimes(secret)).toBe(minutes);
      await base.store.redis.del(createKeys(prefix).totpLock(OLGA.id, 'slack'));
    }
    await expect(totp.check(typed(codeAt(secret, nowMs)))).resolves.toBeUndefined();
  });

  it('are locked although a valid one is replayed between the guesses', async () => {
    const secret = await enrolled();
    const valid = typed(codeAt(secret, nowMs));
    for (let guesses = 0; guesses < 3; guesses += 1) {
      await totp.check(valid);
      await expect(totp.check(typed(codeAt(secret, START_MS)))).rejects.toEqual(refusal('KEYBUZZ_TOTP_WRONG'));
    }
    expect(await totp.listLocked([OLGA.id])).toEqual([OLGA.id]);
  });

  it('that are locked in Slack still work in the terminal, which unlocks them', async () => {
    const secret = await enrolled();
    await guessFiveTimes(secret);
    expect(await totp.listLocked([ANDRE.id, OLGA.id])).toEqual([OLGA.id]);
    await totp.check({ ...typed(codeAt(secret, nowMs)), via: 'terminal' });
    expect(await totp.listLocked([OLGA.id])).toEqual([]);
  });

  it('can be replaced with a valid code, or deleted by somebody else; the audit log has both', async () => {
    const old = await enrolled();
    await expect(totp.enroll(typed(''))).rejects.toEqual(refusal('KEYBUZZ_TOTP_REQUIRED'));
    const { secret } = await totp.enroll(typed(codeAt(old, nowMs)));
    nowMs += STEP_MS;
    await totp.confirm(typed(codeAt(secret, nowMs)));
    nowMs += STEP_MS;
    await expect(totp.check(typed(codeAt(old, nowMs)))).rejects.toEqual(refusal('KEYBUZZ_TOTP_WRONG'));
    await totp.forget(OLGA, ANDRE, 'f1');
    await expect(totp.forget(OLGA, ANDRE, 'f2')).rejects.toEqual(refusal('KEYBUZZ_TOTP_NOT_ENROLLED'));
    await expect(totp.check(typed(codeAt(secret, nowMs)))).rejects.toEqual(refusal('KEYBUZZ_TOTP_NOT_ENROLLED'));
    const types = (await openAuditLog(base.store).events()).map(({ body }) => body.type);
    expect(types).toEqual(['totp.enrolled', 'totp.enrolled', 'totp.forgotten']);
  });

  it('have secrets that are encrypted in Redis for one key and one person', async () => {
    const secret = await enrolled();
    const kept = (await base.store.redis.hget(createKeys(prefix).totp, OLGA.id)) ?? '';
    const dump = [kept, Buffer.from(kept, 'base64').toString('latin1')].join('');
    expect(dump).not.toContain(secret);
    expect(createEncryption(KEY).decrypt(kept, OLGA.id)).toBe(secret);
    expect(() => createEncryption(KEY).decrypt(kept, ANDRE.id)).toThrow(refusal('KEYBUZZ_TOTP_SEALED'));
    const other = opened(new Secret('KEYBUZZ_TOTP_KEY', 'another word that is long enough to be one'));
    await expect(other.check(typed(codeAt(secret, nowMs)))).rejects.toEqual(refusal('KEYBUZZ_TOTP_SEALED'));
    await expect(opened(undefined).check(typed('123456'))).rejects.toEqual(refusal('KEYBUZZ_TOTP_NO_KEY'));
  });

  it('match the test vectors of RFC 6238', () => {
    const secret = Shared.fromLatin1('12345678901234567890');
    const at = (seconds: number) => new TOTP({ secret, digits: 8 }).generate({ timestamp: seconds * 1000 });
    expect([59, 1111111109, 2000000000].map(at)).toEqual(['94287082', '07081804', '69279037']);
  });
});
