import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { Redis } from 'ioredis';
import { toBotUrl } from '../../sandbox/redis.ts';
import type { SlackCaller } from '../../src/commands/remote.ts';
import type { RunState } from '../../src/jobs/index.ts';
import { createKeys } from '../../src/jobs/store/keys.ts';
import { until } from '../fleet/host/process.ts';
import { asSlackUser, openSite, POLICY, TOTP_KEY, type Site } from './site.ts';

// test/fleet/platform/bot-isolation.ts attacks the files and processes of a real installation.

const keys = createKeys('keybuzz');
const OWN = '{keybuzz}:interaction:own';
const refusal = (code: string): unknown => expect.objectContaining({ code });

describe('a hacked bot', () => {
  let site: Site;
  let redis: Redis;
  let run: RunState;
  let nextCode: () => string;

  beforeAll(async () => {
    site = await openSite(`${POLICY}totp: { risks: [disruptive], resetBy: [olga] }`);
    redis = new Redis(toBotUrl(site.real.redis.url));
    nextCode = await site.enroll('anne');
    await site.enroll('aldo');
    await site.type('olga', 'lock minio maintenance');
    run = await site.follow(site.send(asSlackUser('U0OPERATOR'), 'deploy redis'));
  });
  afterAll(async () => {
    redis.disconnect();
    await site.close();
  });

  const succeeds = ([name = '', ...args]: string[]) =>
    redis.call(name, ...args).then(
      () => true,
      (error: unknown) => !/NOPERM|can't access|can't run|No permissions/.test(String(error)),
    );

  it('can write no key but those of alerts, messages and its commands, directly or by a detour', async () => {
    const named = Object.entries(keys as unknown as Record<string, string | ((...parts: string[]) => string)>);
    const queues = ['advance', 'monitor'].map((name) => [name, `{keybuzz}:${name}:wait`] as const);
    const writable = new Set<string>();
    for (const [name, value] of [...named, ...queues]) {
      if (/^(alert|digest|pag)|^(outbox|commands|commandWanted|messageRefs|rateLimit)$/.test(name)) continue;
      const key = typeof value === 'string' ? value : value(run.runId, 'slack');
      const attempts = [
        ['SET', key, '1'],
        ['XADD', key, '*', 'event', '{}'],
        ['DEL', key],
        ['PEXPIRE', key, '1'],
        ['GETEX', key, 'PX', '1'],
        ['MOVE', key, '1'],
        ['RENAME', key, OWN],
        ['COPY', OWN, key, 'REPLACE'],
        ['ZUNIONSTORE', key, '1', OWN],
        ['SORT', OWN, 'STORE', key],
        ['GEORADIUS', OWN, '0', '0', '1', 'm', 'STORE', OWN, 'STORE', key],
        ['EVAL', "redis.call('SET', ARGV[1], 1)", '0', key],
      ];
      for (const attempt of attempts) if (await succeeds(attempt)) writable.add(`${attempt[0]} ${name}`);
    }
    expect([...writable]).toEqual([]);
  });

  it.each([
    'ACL SETUSER keybuzz-bot allkeys',
    'CONFIG GET requirepass',
    'FLUSHALL',
    'SWAPDB 0 1',
    'REPLICAOF NO ONE',
    'FUNCTION FLUSH',
    'CLIENT KILL USER default',
    'SLOWLOG GET',
  ])("can't use %s", async (command) => {
    expect(await succeeds(command.split(' '))).toBe(false);
  });

  it("finds none of the worker's secrets in Redis", async () => {
    const READS: Record<string, string[]> = {
      string: ['GET'],
      hash: ['HGETALL'],
      stream: ['XRANGE', '-', '+'],
      list: ['LRANGE', '0', '-1'],
      set: ['SMEMBERS'],
      zset: ['ZRANGE', '0', '-1'],
    };
    const values: unknown[] = [];
    for (const key of (await redis.scan(0, 'COUNT', 100_000))[1]) {
      const [name = 'EXISTS', ...args] = READS[await redis.type(key)] ?? [];
      values.push(await redis.call(name, key, ...args));
    }
    const sshKey =
      readFileSync(site.real.buildEnvironment('worker').KEYBUZZ_SSH_KEY ?? '', 'utf8').split('\n')[3] ?? '';
    const found = [run.planHash, TOTP_KEY, sshKey].filter((text) => JSON.stringify(values).includes(text));
    expect(found).toEqual([run.planHash]);
  });

  it("can't pose as a login, or slip a plan or a gate into its request", async () => {
    const terminal = { ...asSlackUser('U0OPERATOR'), identity: { via: 'terminal', login: 'olga' } };
    await expect(site.send(terminal as never, 'totp enroll')).rejects.toEqual(refusal('KEYBUZZ_REQUEST_INVALID'));
    const forged = { ...asSlackUser('U0OPERATOR'), gate: { approvals: 0 }, plan: { steps: [] } } as SlackCaller;
    for (const request of ['', '{', 'null', '{"text":{"__proto__":1}}']) await site.client.send(request);
    const { status, planHash } = await site.follow(site.send(forged, 'deploy redis'));
    expect([status, planHash]).toEqual(['waiting-approval', run.planHash]);
  });

  it("can't hand the worker a forged job, since no worker consumes its queues", async () => {
    const admin = new Redis(site.real.redis.url);
    const clients = String(await admin.client('LIST').finally(() => admin.disconnect()));
    const queues = [...clients.matchAll(/ name=\{keybuzz\}:([\w=]+)/g)].map(([, name = '']) => atob(name));
    expect(queues.filter((name) => name !== 'monitor')).toEqual(['advance']);
  });

  it.each([
    ['U0APPROVER', 'approve <run>', 'KEYBUZZ_TOTP_REQUIRED'],
    ['U0OPERATOR', 'deploy redis --break-glass trust me', 'KEYBUZZ_TOTP_REQUIRED'],
    ['U0OPERATOR', 'remove minio --break-glass trust me', 'KEYBUZZ_TOTP_REQUIRED'],
    ['U0OPERATOR', 'totp enroll', 'KEYBUZZ_TERMINAL_ONLY'],
    ['U0OPERATOR', 'totp forget anne', 'KEYBUZZ_TERMINAL_ONLY'],
  ])("can't get around the code as %s with %s", async (user, text, code) => {
    await expect(site.send(asSlackUser(user), text.replace('<run>', run.runId))).rejects.toEqual(refusal(code));
  });

  it('can spend a code that somebody typed on one run, but not on two', async () => {
    const other = await site.follow(site.send(asSlackUser('U0OPERATOR'), 'deploy rabbitmq'));
    const [caller, code] = [asSlackUser('U0APPROVER'), nextCode()];
    await site.send(caller, `approve ${run.runId} --code ${code}`);
    await expect(site.send(caller, `approve ${other.runId} --code ${code}`)).rejects.toEqual(
      refusal('KEYBUZZ_TOTP_USED'),
    );
  });

  it('is locked out after five guesses, which alerts and is in the audit log', async () => {
    for (const code of [...Array<string>(5).fill('KEYBUZZ_TOTP_WRONG'), 'KEYBUZZ_TOTP_LOCKED']) {
      const guess = site.send(asSlackUser('U0APPROVER2'), `approve ${run.runId} --code 987654`);
      await expect(guess).rejects.toEqual(refusal(code));
    }
    const alert = await until('the alert', 30_000, async () => (await site.real.alerts.subject('totp')).alert);
    expect(JSON.stringify(alert)).toContain('Too many wrong codes for Aldo');
    const audit = await site.type('olga', 'audit --person aldo --verb approve');
    expect(audit).toMatchObject({ entries: Array(6).fill({ what: 'command.refused', about: `approve ${run.runId}` }) });
  });

  it("can't read a code that was typed in the wrong place in the terminal", async () => {
    for (const text of [
      `approve ${run.runId} 085422`,
      'deploy redis --break-glass fire 085422',
      'totp confirm 085422',
    ]) {
      await expect(site.type('anne', text)).rejects.toThrow();
    }
    expect(JSON.stringify(await redis.xrange(keys.auditLog, '-', '+'))).not.toContain(' 085422');
  });

  it("can't change a fence through the settings that all Lua scripts share", async () => {
    await redis.eval('cjson.encode_number_precision(1)', 0);
    const reply = await site.type('olga', 'lock k3s maintenance');
    expect(reply).toMatchObject({ lock: { fence: Number(await redis.hget(keys.fences, 'k3s')) } });
    await site.type('olga', 'unlock k3s');
  });

  it('has changed no host and no lock after all of this', async () => {
    const runs = await site.engine.runs({ limit: 50, openOnly: false });
    expect(new Set(runs.map(({ status }) => status))).toEqual(new Set(['waiting-approval']));
    expect(await site.engine.locks()).toMatchObject([{ lock: 'minio' }]);
  });
});
