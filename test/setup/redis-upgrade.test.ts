import { describe, expect, it } from '@jest/globals';
import { closeOldPort } from '../../src/setup/redis-upgrade.ts';

const OLD = 'include users.conf\nbind 127.0.0.1\nport 6390\nappendonly yes\n';

describe('the redis.conf of version 1.0.0', () => {
  it("loses its TCP port, and keeps an operator's other settings", () => {
    const settings = closeOldPort(`${OLD}maxmemory 1gb\n`).split('\n');
    expect(settings.filter((line) => /^\w/.test(line))).toEqual([
      'include users.conf',
      'port 0',
      'appendonly yes',
      'maxmemory 1gb',
    ]);
  });

  it.each([
    ['changed', OLD.replace('127.0.0.1', '127.0.0.1 10.0.0.20')],
    ['added', `${OLD}bind 127.0.0.1 10.0.0.20\n`],
  ])('keeps its TCP port if an operator has %s an address for other machines', (_how, settings) => {
    expect(closeOldPort(settings)).toBe(settings);
  });
});
