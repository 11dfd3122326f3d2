import { describe, expect, it } from '@jest/globals';
import type { LatestResults } from '../../src/monitoring/alerts/latest-results.ts';
import { toValue, type CheckResult, type Count } from '../../src/modules/contract/checks.ts';
import { MODULES } from '../../src/modules/index.ts';
import { summarizePlatform, type PlatformFacts } from '../../src/presenters/platform.ts';

const VITAL = 'haproxy-points-to-primary';
const NOW = '2026-03-02T08:00:00.000Z';
const result = (check: string, answer: CheckResult['answer'], value: string | Count, text: string): CheckResult => ({
  check,
  answer,
  ...toValue(value),
  text,
});
const REACHES = result(VITAL, 'pass', { ok: 2, of: 2 }, 'both HAProxy route to the primary');
const STOPPED = 'Redis is not running on redis-01';

const redis = MODULES.find(({ name }) => name === 'redis');
if (redis === undefined) throw new Error('no redis');
const module: PlatformFacts['modules'][number] = { ...redis, hosts: ['redis-01', 'redis-02'] };
const heard = (over: Partial<LatestResults>): LatestResults => ({
  module: 'redis',
  at: '2026-03-02T07:59:50.000Z',
  results: [REACHES],
  unreachable: [],
  problem: '',
  ...over,
});

function tell(latest: LatestResults | undefined, over: Partial<PlatformFacts> = {}) {
  const latestResults = latest === undefined ? [] : [latest];
  return summarizePlatform({
    now: NOW,
    modules: [module],
    latestResults,
    monitored: [{ module: 'redis', everyMs: 30_000 }],
    ...over,
  });
}

describe('The state of a module', () => {
  it.each<[string, string, Partial<LatestResults> | undefined, Partial<PlatformFacts>?]>([
    ['healthy', '', { results: [REACHES, result('replicas', 'warn', '2', 'one is slow')] }],
    [
      'degraded',
      STOPPED,
      {
        results: [
          result(VITAL, 'fail', { ok: 1, of: 2 }, 'HAProxy is not running on haproxy-02'),
          result('replicas', 'fail', '1', STOPPED),
          result('links', 'fail', '1', STOPPED),
        ],
      },
    ],
    [
      'degraded',
      'redis-02 is unreachable',
      {
        results: [REACHES, result('replicas', 'fail', '1', '1 of 2')],
        unreachable: [{ host: 'redis-02', reason: 'timeout' }],
      },
    ],
    [
      'down',
      'no primary',
      { results: [result('replicas', 'fail', '0', STOPPED), result(VITAL, 'fail', { ok: 0, of: 2 }, 'no primary')] },
    ],
    [
      'unknown',
      'wrong password',
      {
        results: [
          result(VITAL, 'unknown', { ok: 0, of: 2 }, 'wrong password'),
          result('replicas', 'unknown', '0', 'wrong password'),
        ],
      },
    ],
    ['unknown', 'redis.env has a fault', { results: [], problem: 'redis.env has a fault' }],
    ['unknown', 'healthy when last checked 3 h ago', { at: '2026-03-02T05:00:00.000Z' }],
    [
      'unknown',
      'down when last checked 3 h ago (no primary)',
      { at: '2026-03-02T05:00:00.000Z', results: [result(VITAL, 'fail', { ok: 0, of: 2 }, 'no primary')] },
    ],
    ['not-deployed', '', { at: '2026-03-02T05:00:00.000Z', isAbsent: true }],
    ['healthy', '', {}, { monitored: [{ module: 'redis', everyMs: 2_000 }] }],
    ['unknown', 'not checked yet', undefined],
    ['unknown', 'monitoring is off', {}, { monitored: [] }],
    ['not-deployed', '', { results: [result(VITAL, 'unknown', { ok: 0, of: 2 }, 'no credentials')], isAbsent: true }],
  ])('is %s: "%s"', (state, cause, latest, over = {}) => {
    const { modules } = tell(latest && heard(latest), over);
    expect(modules).toMatchObject([{ module: 'redis', state, cause }]);
  });
});

describe('The platform', () => {
  const others = ['base', 'lb', 'apps'].map((name) => ({ ...module, name, title: name }));
  const at = '2026-03-02T07:59:00.000Z';

  it('lists the most urgent modules first, and counts hosts by their latest results', () => {
    const platform = tell(undefined, {
      modules: [module, ...others],
      monitored: ['redis', 'base', 'lb'].map((module) => ({ module, everyMs: 30_000 })),
      latestResults: [
        heard({}),
        heard({ module: 'base', at, unreachable: [{ host: 'redis-01', reason: 'timeout' }] }),
        heard({ module: 'lb', results: [result(VITAL, 'fail', { ok: 0, of: 2 }, 'gone')] }),
      ],
    });
    expect(platform.modules.map(({ module, state }) => `${module} ${state}`)).toEqual([
      'lb down',
      'apps unknown',
      'redis healthy',
      'base healthy',
    ]);
    expect(platform).toMatchObject({ hosts: { reachable: 2, all: 2 }, checkedAt: at });
  });
});

it('A result from the future makes no module healthy', () => {
  expect(tell(heard({ at: '2026-03-03T08:00:00.000Z' })).modules[0]?.state).toBe('unknown');
});

describe('hosts that were never deployed', () => {
  const swap = result('swap', 'fail', '', 'Swap is on');
  const disk = result('disk', 'fail', '', '/ is 99% full');

  it.each([
    ['need no attention for our settings', [swap], { state: 'not-deployed', cause: 'not managed yet' }],
    ['need attention for a full disk', [swap, disk], { state: 'degraded', cause: '/ is 99% full' }],
  ])('%s', (_, results, expected) => {
    const { modules } = tell(heard({ module: 'base', results, isUnmanaged: true }), {
      modules: MODULES.filter(({ name }) => name === 'base').map((base) => ({ ...base, hosts: [] })),
      monitored: [{ module: 'base', everyMs: 30_000 }],
    });
    expect(modules).toMatchObject([expected]);
  });
});
