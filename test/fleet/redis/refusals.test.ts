import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { RunState } from '../../../src/jobs/index.ts';
import { readable } from '../../helpers/slack/messages.ts';
import { hasStopped, isOver, describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { approved, command } from '../operator.ts';
import { describeApplication } from '../witness/application.ts';
import { objectionsTo } from '../witness/record.ts';
import { startWitness, witnessed } from '../witness/witness.ts';
import { findRedisPrimary, HEALTHY, SERVERS } from './moves.ts';

const servers = Object.keys(SERVERS);

/** Faults and mistakes of operators; `host` and `other` are the two replicas. */
interface Problem {
  check: string;
  begin: (real: LiveDeployment, host: string, other: string) => Promise<unknown>;
  end: (real: LiveDeployment, host: string, other: string) => Promise<unknown>;
}

const on =
  (shell: string): Problem['begin'] =>
  (real, host) =>
    real.fleet.exec(host, shell);
const nothing = () => Promise.resolve();

const TROUBLES: [title: string, problem: Problem][] = [
  [
    'a replica is down',
    { check: 'replica-links', begin: on('systemctl stop redis-server'), end: on('systemctl start redis-server') },
  ],
  [
    "a replica's link is down",
    {
      check: 'replica-links',
      begin: (real, host) => real.askRedis(host, '127.0.0.1', 'replicaof 10.0.0.99 6379'),
      end: async (real, host) =>
        real.askRedis(
          host,
          '127.0.0.1',
          `replicaof ${SERVERS[(await findRedisPrimary(real)) as keyof typeof SERVERS]} 6379`,
        ),
    },
  ],
  [
    'a replica lags',
    {
      check: 'replication-lag',
      begin: async (real, host) => {
        const master = await findRedisPrimary(real);
        await real.fleet.splitBetween(master, host);
        const write = `eval "for i = 1, 3 do redis.call('set', 'lag-probe', string.rep('x', 1000000)) end" 0`;
        await real.askRedis(master, '127.0.0.1', write);
      },
      end: async (real) => {
        await real.fleet.heal();
        await real.askRedis(await findRedisPrimary(real), '127.0.0.1', 'del lag-probe');
      },
    },
  ],
  [
    'the Sentinels have no majority',
    {
      check: 'ckquorum',
      begin: (real, host, other) =>
        Promise.all([host, other].map((one) => real.fleet.exec(one, 'systemctl stop redis-sentinel'))),
      end: (real, host, other) =>
        Promise.all([host, other].map((one) => real.fleet.exec(one, 'systemctl start redis-sentinel'))),
    },
  ],
  [
    'a Sentinel is in TILT',
    {
      check: 'tilt',
      // Sentinel takes a pause of its timer of more than 2 s for a clock jump.
      begin: async (real, host) => {
        await real.fleet.exec(host, 'systemctl kill -s STOP redis-sentinel; timeout 3 tail -f /dev/null');
        await real.fleet.exec(host, 'systemctl kill -s CONT redis-sentinel');
        await until('TILT', 600_000, async () => {
          return (await real.askSentinel(host, 'info sentinel')).includes('sentinel_tilt:1') || undefined;
        });
      },
      end: nothing,
    },
  ],
  [
    'a failover has just happened',
    {
      check: 'settled',
      begin: async (real, host) => {
        const before = await findRedisPrimary(real);
        await real.askSentinel(host, 'sentinel failover kb-redis-master');
        await until(
          'another master',
          600_000,
          async () => ![before, 'none'].includes(await findRedisPrimary(real)) || undefined,
        );
      },
      end: nothing,
    },
  ],
];

/** What a failover would change. */
interface State {
  /** The nodes that report the role of primary. */
  masters: string[];
  /** The primary according to two of three Sentinels. */
  named: string;
  /** How many failovers the Sentinels have made, and when each Redis was started. */
  epoch: number;
  starts: string[];
}

async function readState(real: LiveDeployment): Promise<State> {
  const named = await findRedisPrimary(real);
  const each = servers.map(async (host) => {
    const role = await real.askRedis(host, '127.0.0.1', 'role').catch(() => 'silent');
    const monitored = await real.askSentinel(host, 'sentinel master kb-redis-master').catch(() => '');
    const epoch = Number(/^config-epoch\n(\d+)$/m.exec(monitored)?.[1] ?? '-1');
    const show = 'systemctl show -p ActiveState,ExecMainStartTimestampMonotonic redis-server';
    return { host, isMaster: role.startsWith('master'), epoch, start: (await real.fleet.exec(host, show)).stdout };
  });
  const all = await Promise.all(each);
  return {
    masters: all.filter(({ isMaster }) => isMaster).map(({ host }) => host),
    named,
    epoch: Math.max(...all.map(({ epoch }) => epoch)),
    starts: all.map(({ start }) => start),
  };
}

/** After a failover, the old primary reports its old role for a while. When that ends, it is not our doing. */
function expectUnmoved(before: State, after: State): void {
  expect(before.epoch).toBeGreaterThanOrEqual(0);
  expect(after).toEqual({ ...before, masters: after.masters });
  expect(after.masters.filter((host) => !before.masters.includes(host))).toEqual([]);
  expect(after.masters).not.toEqual([]);
}

/** Waits for a lock that somebody else holds. */
const isLocked = ({ waitingFor }: RunState) => waitingFor !== undefined;

/** Work that a run started on hosts. */
async function begunIn(real: LiveDeployment, run: RunState): Promise<string[]> {
  const events = await real.events(run);
  return events.flatMap((event) => (event.type === 'host.started' ? [`${event.step} on ${event.host}`] : []));
}

describe('a failover is refused with the reason, and changes nothing', () => {
  let real: LiveDeployment;

  beforeAll(async () => {
    real = await openLiveDeployment({ deployed: ['redis'] });
  });

  afterAll(async () => {
    await real.close();
  });

  /** Waits until every check passes again after the previous fault. */
  async function whole(): Promise<void> {
    await until('a whole cluster', 600_000, async () => {
      const status = await command(real, 'status redis');
      return describeOutcome(status) === HEALTHY || undefined;
    });
  }

  it.each(TROUBLES)('when %s', async (_, { check, begin, end }) => {
    await whole();
    const first = await findRedisPrimary(real);
    const [host = '', other = ''] = servers.filter((one) => one !== first);
    await begin(real, host, other);
    const before = await readState(real);
    const refused = await command(real, 'drill redis');
    const after = await readState(real);
    await end(real, host, other);
    expect(describeOutcome(refused)).toMatch(/^refused/);
    const answers = (await real.events(refused)).flatMap((event) =>
      event.type === 'checks.answered' && event.step === 'before' ? event.results : [],
    );
    expect(answers.find((result) => result.check === check)?.answer).toBe('fail');
    expectUnmoved(before, after);
    expect(await begunIn(real, refused)).toEqual([]);
  });

  it('while a person holds the lock: it waits, shows the holder, time and reason, and runs once the lock is free', async () => {
    await whole();
    const operator = real.slack.person('operator');
    await operator.command('#ops', '/keybuzz', 'lock redis disk of redis-02');
    const said = (who: string, text: string) =>
      real.slack.waitFor(
        () => real.slack.ephemerals(who).find((message) => readable(message).includes(text)),
        10_000,
        text,
      );
    await said('operator', 'You have locked `redis`');
    const before = await readState(real);
    const waiting = await real.when(await approved(real, 'failover redis'), isLocked);
    expect(waiting.waitingFor).toMatchObject({ lock: 'redis', holder: 'Olga Operator (disk of redis-02)' });
    await real.slack.person('viewer').command('#ops', '/keybuzz', 'lock');
    const listed = readable(await said('viewer', 'disk of redis-02'));
    for (const one of ['Olga Operator', waiting.runId]) expect(listed).toContain(one);
    expectUnmoved(before, await readState(real));
    expect(await begunIn(real, waiting)).toEqual([]);
    const from = await findRedisPrimary(real);
    await witnessed(await describeApplication(real, 'redis'), async () => {
      await operator.command('#ops', '/keybuzz', 'unlock redis');
      expect(describeOutcome(await real.when(waiting, hasStopped))).toMatch(/^ok/);
    });
    expect(await findRedisPrimary(real)).not.toBe(from);
  });

  it('while another run holds the lock: it waits, and needs a new approval if the primary has changed', async () => {
    await whole();
    const witness = await startWitness(await describeApplication(real, 'redis'));
    const first = await approved(real, 'drill redis');
    await real.when(first, ({ status }) => status === 'running');
    const second = await real.when(await approved(real, 'failover redis'), isLocked);
    const holder = `Olga Operator's \`drill redis\` (${first.runId})`;
    expect(second.waitingFor).toMatchObject({ lock: 'haproxy', holder });
    expect(describeOutcome(await real.when(first, hasStopped))).toMatch(/^ok/);
    expect(objectionsTo({ mayLoseLastWrites: true }, await witness.stop())).toEqual([]);
    const before = await readState(real);
    await real.when(second, ({ status }) => status === 'waiting-approval');
    expectUnmoved(before, await readState(real));
    expect(await begunIn(real, second)).toEqual([]);
    await real.slack.person('operator').command('#ops', '/keybuzz', `cancel ${second.runId}`);
    expect(describeOutcome(await real.when(second, isOver))).toMatch(/^cancelled/);
    expectUnmoved(before, await readState(real));
  });
});
