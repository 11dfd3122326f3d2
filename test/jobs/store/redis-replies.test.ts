import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import type { Redis } from 'ioredis';
import { end, findRedisServer, freePort, spawnServing } from '../../../sandbox/redis.ts';
import { parseRedisUrl } from '../../../src/config/redis-url.ts';
import { explainError } from '../../../src/core/errors.ts';
import { openQueues } from '../../../src/jobs/store/queues.ts';
import {
  isRedisFailure,
  openBlockingRedis,
  openRedis,
  requireReplicas,
  withRedisErrors,
} from '../../../src/jobs/store/redis.ts';
import { startRedis, type PrivateRedis } from '../../helpers/redis.ts';

let server: PrivateRedis;
let admin: Redis;
const connections: Redis[] = [];

function connect(url: string, open = openRedis): Redis {
  const redis = open(parseRedisUrl(url));
  connections.push(redis);
  return redis;
}

const settle = (command: Promise<unknown>) => command.catch(explainError);

beforeEach(async () => {
  server = await startRedis();
  admin = connect(server.url);
});

afterEach(async () => {
  for (const redis of connections.splice(0)) redis.disconnect();
  await server.stop();
});

describe('an error reply of Redis', () => {
  it.each([
    ['CONFIG SET maxmemory 1', 'is full. Nothing was saved. Raise maxmemory.'],
    ['REPLICAOF 127.0.0.1 1', 'is a read-only replica. Nothing was saved. Set REDIS_URL to the primary.'],
    [
      'CONFIG SET min-replicas-to-write 1',
      'has fewer replicas than min-replicas-to-write. Nothing was saved. Bring its replicas back.',
    ],
  ])('is explained after %s, also from a script, a transaction and a queue', async (setting, expected) => {
    const [command = '', ...args] = setting.split(' ');
    await admin.call(command, ...args);
    const queues = openQueues(parseRedisUrl(server.url), 'test');
    const outcomes = [
      await settle(admin.set('a', 1)),
      await settle(admin.eval("redis.call('SET', KEYS[1], 1)", 1, 'a')),
      await settle(withRedisErrors(admin.multi().set('a', 1).exec())),
      await settle(queues.persistInteraction({ key: 'a', userId: 'U1', teamId: 'T1', channel: '', text: 'help' })),
    ];
    await queues.close();
    expect(outcomes).toEqual(Array(4).fill(`KeyBuzz's Redis ${expected}`));
    expect(await admin.dbsize()).toBe(0);
  });

  it('is explained for a wrong or missing password', async () => {
    await admin.config('SET', 'requirepass', 'p@ss');
    const ping = (login: string) => settle(connect(`redis://${login}127.0.0.1:${server.port}/1`).ping());
    for (const login of ['', ':wrong@', 'nobody:p@ss@']) {
      expect(await ping(login)).toBe("Wrong password for KeyBuzz's Redis. Correct REDIS_URL.");
    }
    expect(await ping(':p@ss@')).toBe('PONG');
  });

  it('is explained for a missing permission, but never denies an earlier write', async () => {
    await admin.acl('SETUSER', 'default', '-set', '-wait');
    expect(await settle(admin.set('a', 1))).toContain('lacks a permission');
    await expect(requireReplicas(admin)).rejects.toMatchObject({ code: 'KEYBUZZ_REDIS_NOT_REPLICATED' });
  });

  it('is explained for states that pass', async () => {
    const reply = (prefix: string) => settle(admin.eval(`return redis.error_reply('${prefix} because')`, 0));
    expect(await reply('MISCONF')).toContain("can't write to its disk. Nothing was saved.");
    expect(await reply('LOADING')).toContain('still loading its data. Nothing was saved.');
    expect(await reply('BUSY')).toContain('busy with a script. Nothing was saved.');
  });

  it('is otherwise quoted without arguments, and is not blamed on a host', async () => {
    const error = await admin.call('nothing', 'hunter2').catch((thrown: unknown) => thrown);
    expect(explainError(error)).toMatch(/^KeyBuzz's Redis reported an error: ERR unknown command .nothing.\. Fix that/);
    expect(isRedisFailure(error)).toBe(true);
  });
});

describe('a connection', () => {
  it('never falls back to database 0, not even after it reconnects', async () => {
    for (const open of [openRedis, openBlockingRedis]) {
      const redis = connect(`${server.url}/99`, open);
      expect(await settle(redis.set('a', 1))).toBe('Redis has no database 99. Correct REDIS_URL.');
      expect(await settle(redis.set('b', 1))).toBe('Redis has no database 99. Correct REDIS_URL.');
    }
    expect(await admin.dbsize()).toBe(0);
  });

  it.each(['requirepass p@ss', ''])('finds the primary through a Sentinel with %j', async (setting) => {
    await admin.config('SET', 'requirepass', 'p@ss');
    const [, directory = ''] = await admin.config('GET', 'dir');
    const file = join(directory, 'sentinel.conf');
    const port = await freePort();
    writeFileSync(file, `bind 127.0.0.1\nport ${port}\n${setting}\nsentinel monitor main 127.0.0.1 ${server.port} 1\n`);
    const sentinel = await spawnServing(findRedisServer(), [file, '--sentinel'], '+monitor master');
    const outcome = await settle(connect(`redis+sentinel://:p@ss@127.0.0.1:${port}/main`).ping());
    if (sentinel !== undefined) await end(sentinel, 'SIGKILL');
    expect(outcome).toBe('PONG');
  });
});
