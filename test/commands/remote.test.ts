import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { Redis } from 'ioredis';
import { pino } from 'pino';
import type { Execute } from '../../src/commands/index.ts';
import { answerRequest, createRemoteExecute } from '../../src/commands/remote.ts';
import { parseRedisUrl } from '../../src/config/redis-url.ts';
import { systemClock } from '../../src/core/clock.ts';
import { CommandError, ExternalError } from '../../src/core/errors.ts';
import { openCommandClient, serveRequests, type CommandClient } from '../../src/jobs/store/command-channel.ts';
import { createKeys } from '../../src/jobs/store/keys.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../helpers/redis.ts';

const CALLER = {
  identity: { via: 'slack', userId: 'U1', teamId: 'T1', homeTeam: 'T1' },
  channel: '',
  interaction: 'i',
} as const;

describe('a command that the bot sends to a worker', () => {
  let server: PrivateRedis;
  let redis: Redis;
  let prefix: string;
  let client: CommandClient;
  let waits: number;
  const onWait = () => (waits += 1);

  beforeAll(async () => {
    server = await startRedis();
    redis = new Redis(server.url);
  });
  beforeEach(() => {
    prefix = freshPrefix();
    client = openCommandClient({ endpoint: parseRedisUrl(server.url), prefix });
    waits = 0;
  });
  afterEach(() => client.close());
  afterAll(async () => {
    redis.disconnect();
    await server.stop();
  });

  /** `sleep` takes the place of waiting for a worker. The command expires after it was sent three times. */
  function send(sleep?: () => Promise<void>, signal = new AbortController().signal) {
    let attempts = 0;
    const waiting = { isExpired: () => (attempts += 1) > 3, onWait, signal };
    return createRemoteExecute(client, { ...systemClock, ...(sleep && { sleep }) })('help', CALLER, waiting);
  }
  const serve = (execute: Execute) =>
    serveRequests({ endpoint: parseRedisUrl(server.url), prefix, warn: () => undefined }, (request) =>
      answerRequest(execute, pino({ level: 'silent' }), request),
    );

  it.each([CommandError, ExternalError])('fails with the %p that the worker threw', async (type) => {
    const parts = {
      code: 'KEYBUZZ_X',
      fix: 'Fix it.',
      choices: [{ command: 'status', summary: 'Check' }],
      group: 'S1',
    };
    const sent = send().finally(serve(() => Promise.reject(new type('No.', parts))));
    await expect(sent).rejects.toBeInstanceOf(type);
    await expect(sent).rejects.toMatchObject({ message: 'No.', ...parts });
  });

  it('is withdrawn when no worker takes it, so that none executes it later', async () => {
    await expect(send(() => Promise.resolve())).rejects.toThrow('Nothing was done');
    expect([waits, await redis.llen(createKeys(prefix).commands)]).toEqual([1, 0]);
  });

  it('has an unknown result when a worker took it and died', async () => {
    async function takeOnce(): Promise<void> {
      if (waits === 0) await redis.lpop(createKeys(prefix).commands);
    }
    await expect(send(takeOnce)).rejects.toThrow('Not sure this was done');
  });

  it("doesn't hold up a bot that stops", async () => {
    const reason = new Error('stopping');
    await expect(send(() => Promise.resolve(), AbortSignal.abort(reason))).rejects.toBe(reason);
  });
});
