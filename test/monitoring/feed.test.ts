import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { openFreeze } from '../../src/jobs/approvals/change-freeze.ts';
import { REPORTED_RULE } from '../../src/monitoring/alerts/alarm-rules.ts';
import { feed } from '../../src/monitoring/alerts/feed.ts';
import { failure, type AlertSource, type Report } from '../../src/monitoring/alerts/source.ts';
import { databaseSource, testSource, type WorkerInput } from '../../src/monitoring/sources/conditions.ts';
import { person } from '../helpers/played-alerts.ts';
import { startRedis, type PrivateRedis } from '../helpers/redis.ts';
import { stub } from '../helpers/stub.ts';
import { openTimeline, type Timeline } from '../jobs/retention/timeline.ts';

let redis: PrivateRedis;
let time: Timeline;

beforeAll(async () => {
  redis = await startRedis();
});
afterAll(() => redis.stop());
beforeEach(() => {
  time = openTimeline(redis);
});
afterEach(() => time.close());

const source: AlertSource<Report> = {
  subject: 'example',
  pages: 'never',
  endsOnAck: (key) => key === 'event',
  observe: (report) => [report],
};

/** Reports that these checks fail. Returns the checks that the subject has afterwards. */
async function reportFailures(keys: string[], covers: Report['covers'] = 'listed'): Promise<string[]> {
  const observations = keys.map((key) => failure(key, `${key} failed`));
  return Object.keys((await feed(time.alerts, source, { observations, rule: REPORTED_RULE, covers })).watches);
}

const acknowledge = (subject: string) => time.alerts.apply(subject, { type: 'acknowledge', at: time.now(), person });

describe('feed', () => {
  it.each<[string, Report['covers'], string[]]>([
    ['all checks', 'all', ['a']],
    ['only the listed checks', 'listed', ['a', 'b', 'c']],
    ['some checks', (key) => key !== 'c', ['a', 'c']],
  ])('ends the checks that a report about %s covers but omits', async (_, covers, left) => {
    await reportFailures(['a', 'b', 'c']);
    expect(await reportFailures(['a'], covers)).toEqual(left);
  });

  it('writes nothing while a source finds nothing', async () => {
    await reportFailures([], 'all');
    expect(await time.alerts.subjects()).toEqual([]);
  });

  it('lets an acknowledgement end only the failures that the source selects', async () => {
    await reportFailures(['event', 'state']);
    expect(await reportFailures([])).toEqual(['event', 'state']);
    await acknowledge('example');
    expect(await reportFailures([])).toEqual(['state']);
    expect((await time.alerts.alert('example-1')).checks.event?.text).toBe('event failed, as Olga has confirmed');
  });

  it.each([
    [['event'], 'event failed, as Olga has confirmed'],
    [[], 'event failed'],
  ])('only says that a person has confirmed a failure if it is still among %j', async (failing, text) => {
    await reportFailures(['event'], 'all');
    await acknowledge('example');
    expect(await reportFailures(failing, 'all')).toEqual([]);
    expect((await time.alerts.alert('example-1')).checks.event?.text).toBe(text);
  });

  it('opens a new test alert when the previous one was acknowledged a moment ago', async () => {
    await feed(time.alerts, testSource, 'Olga');
    await acknowledge('test');
    expect((await feed(time.alerts, testSource, 'Olga')).alert?.id).toBe('test-2');
  });
});

describe('the alert about lost data', () => {
  const readAlert = async () => (await feed(time.alerts, databaseSource, stub<WorkerInput>(time))).alert;

  it.each<[string, () => Promise<unknown>]>([
    ['a worker has recorded the loss', () => time.store.redis.set(time.keys.dataLoss, '')],
    [
      'version 1.0.0 has opened it',
      () =>
        feed(
          time.alerts,
          { ...source, subject: 'database' },
          { observations: [failure('data', 'lost')], rule: REPORTED_RULE, covers: 'all' },
        ),
    ],
  ])('lasts until the freeze ends if %s, and ignores later freezes', async (_, recordLoss) => {
    const changes = openFreeze(time.store);
    await changes.freeze(person, '', 'first');
    await recordLoss();
    expect(await readAlert()).toBeDefined();
    await changes.unfreeze(person, '', 'end');
    expect(await readAlert()).toBeUndefined();
    await changes.freeze(person, '', 'second');
    expect(await readAlert()).toBeUndefined();
  });
});
