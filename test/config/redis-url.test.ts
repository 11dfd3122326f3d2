import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { listAddresses, parseRedisUrl } from '../../src/config/redis-url.ts';
import { ConfigError } from '../../src/core/errors.ts';

describe('parseRedisUrl', () => {
  it('reads host, port, database and login', () => {
    const endpoint = parseRedisUrl('redis://bot:p%40ss@redis.example:6380/2');
    expect(endpoint).toMatchObject({
      kind: 'single',
      host: 'redis.example',
      port: 6380,
      db: 2,
      username: 'bot',
      tls: false,
    });
    expect(endpoint.password?.reveal()).toBe('p@ss');
  });

  it('has defaults for optional parts', () => {
    expect(parseRedisUrl('redis://127.0.0.1')).toEqual({
      kind: 'single',
      host: '127.0.0.1',
      port: 6379,
      db: 0,
      tls: false,
      username: undefined,
      password: undefined,
    });
    expect(parseRedisUrl('redis://:secret@h/').password?.reveal()).toBe('secret');
    expect(parseRedisUrl('redis://[::1]:7000')).toMatchObject({ host: '::1', port: 7000 });
  });

  it.each(['p@ss', '@p@ss@', 'p#s?s', 'p:s,s@h:1'])('reads the unencoded password %s', (password) => {
    for (const url of [`redis://:${password}@127.0.0.1`, `redis+sentinel://bot:${password}@127.0.0.1,s2/main/1`]) {
      const endpoint = parseRedisUrl(url);
      expect([endpoint.password?.reveal(), listAddresses(endpoint)[0]?.host]).toEqual([password, '127.0.0.1']);
    }
  });

  it.each([
    ['p/ss', '%2F'],
    ['p@s/s', '%2F'],
    ['p%ss', '%25'],
    ['100%', '%25'],
  ])('says how to write the password %s', (password, escape) => {
    expect(() => parseRedisUrl(`redis://:${password}@127.0.0.1/0`)).toThrow(`write it as ${escape}`);
  });

  it('reads the path, database and login of a Unix socket', () => {
    const endpoint = parseRedisUrl('redis+unix://bot:p@s?s@/run/own/redis.sock?db=2');
    expect(endpoint).toMatchObject({ kind: 'socket', path: '/run/own/redis.sock', db: 2, username: 'bot' });
    expect([endpoint.password?.reveal(), listAddresses(endpoint)]).toEqual(['p@s?s', []]);
    expect(parseRedisUrl('redis+unix:///redis.sock')).toEqual({ kind: 'socket', path: '/redis.sock', db: 0 });
  });

  it('uses TLS for rediss', () => {
    expect(parseRedisUrl('rediss://h')).toMatchObject({ tls: true, port: 6379 });
  });

  it('reads Sentinels and the name of their master', () => {
    const endpoint = parseRedisUrl('redis+sentinel://:pw@s1:26380,s2/bot-master/1');
    expect(endpoint).toMatchObject({ kind: 'sentinel', master: 'bot-master', db: 1 });
    expect(listAddresses(endpoint)).toEqual([
      { host: 's1', port: 26380 },
      { host: 's2', port: 26379 },
    ]);
  });

  it.each([
    'http://h',
    'redis://',
    'redis://h:99999',
    'redis://h:0',
    'redis://h/x',
    'redis://h/1/2',
    'redis://a,b',
    'redis://a b',
    'redis://:%zz@h',
    'redis+unix://',
    'redis+unix://run/redis.sock',
    'redis+unix://:p/ss@/redis.sock',
    'redis+unix:///redis.sock?db=x',
    'redis+unix:///redis.sock?password=x',
    'redis+sentinel://h',
    'redis+sentinel://h,/m',
    'redis+sentinel://h/m/0/1',
  ])('refuses %s', (url) => {
    expect(() => parseRedisUrl(url)).toThrow(ConfigError);
  });

  it('never repeats a password in an error', () => {
    expect(() => parseRedisUrl('redis://u:hunter2hunter2@h h')).toThrow(
      expect.objectContaining({ message: expect.not.stringContaining('hunter2') }),
    );
  });

  it('throws only ConfigError, for any text', () => {
    const text = fc.oneof(
      fc.string(),
      fc.string().map((rest) => `redis://${rest}`),
      fc.string().map((rest) => `redis+unix://${rest}`),
      fc.webUrl(),
    );
    fc.assert(
      fc.property(text, (url) => {
        try {
          parseRedisUrl(url);
        } catch (error) {
          expect(error).toBeInstanceOf(ConfigError);
        }
      }),
    );
  });
});
