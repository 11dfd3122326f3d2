import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import type { HostReport } from '../../../src/modules/contract/checks.ts';
import { postgresql } from '../../../src/modules/postgresql/index.ts';
import { silentReports, type Fault } from '../answers.ts';
import { buildInventory, healthy, patroniJson, SERVERS, withFaults } from './cluster.ts';

const [PRIMARY, B, C] = ['db-master-01', 'db-slave-01', 'db-slave-02'];

const choose = (name: string, answers: HostReport[]) => postgresql.choose?.(buildInventory(), answers, name, [B, C]);

const withStores = (...stores: string[]) =>
  withFaults(...Object.keys(SERVERS).map((host, at): Fault => [host, { store: stores[at] ?? '' }]));

describe("a new node's store", () => {
  it.each([
    ['that of platform.yaml in a new cluster', withStores(), undefined],
    ['RAFT if the other nodes use it', withStores('', 'raft', 'raft'), 'raft'],
    ['etcd if any node has moved there', withStores('', 'etcd3', 'raft'), 'etcd3'],
    ['unknown if the only nodes that may have one are unreachable', silentReports(withStores(), [B, C]), ''],
  ])('is %s', (_, answers, store) => {
    expect(choose('deploy', answers)).toEqual(store === undefined ? {} : { inputs: { STORE: store } });
  });
});

describe('the primary', () => {
  it('is the node that a failover takes out', () => {
    expect(choose('failover', healthy())).toEqual({ hosts: [PRIMARY] });
  });

  it.each(['deploy', 'failover'])('must be the only one for a %s', (name) => {
    expect(choose(name, withFaults([B, { 'postgresql.recovery': 'f' }]))).toMatchObject({
      reason: expect.stringContaining(`several primaries: ${PRIMARY}, ${B}`),
    });
  });
});

/** A remaining node, as its own Patroni and the cluster report it. */
interface Replica {
  received?: number | null;
  replayed?: number | null;
  timeline?: number;
  lag?: number | 'unknown';
  role?: string;
  state?: string;
  nofailover?: boolean;
}

/** Makes the choice while the primary is unreachable. `outsiders` are further members that Patroni lists. */
function promote(b: Replica, c: Replica, outsiders: object[] = []) {
  const replicas = Object.entries({ [B]: b, [C]: c });
  const members = replicas.map(([name, { lag = 0, role = 'replica' }]) => ({ name, lag, role }));
  const faults = replicas.map(([name, { received, replayed, timeline = 1, state = 'running', nofailover }]): Fault => {
    const xlog = { received_location: received, replayed_location: replayed };
    const own = patroniJson(name, { state, timeline, xlog, tags: { nofailover } });
    return [
      name,
      { 'patroni.patroni': own, 'patroni.cluster': JSON.stringify({ members: [...members, ...outsiders] }) },
    ];
  });
  const choice = choose('promotion', silentReports(withFaults(...faults), [PRIMARY])) ?? {};
  return 'reason' in choice ? choice.reason : `${String(choice.inputs?.CHOSEN)} ${String(choice.inputs?.PROMOTION)}`;
}

const [SAFE, OPEN] = ['no acknowledged write is lost', 'acknowledged writes may be lost'];
const NOBODY = 'No replica reports its LSN and lag.';

describe('the replica that replaces a lost primary', () => {
  it('has the most writes, and is the synchronous one of equal replicas', () => {
    const [behind, ahead] = [{ received: 100 }, { received: 200 }];
    expect(promote(behind, ahead)).toBe(`${C} promoted at 0/C8, 0 bytes behind: ${OPEN}`);
    expect(promote(ahead, { ...ahead, role: 'sync_standby' })).toBe(`${C} promoted at 0/C8, 0 bytes behind: ${SAFE}`);
  });

  it('has the newest timeline, even if an older timeline has a further LSN', () => {
    expect(promote({ received: 900 }, { received: 200, timeline: 2 })).toMatch(`${C} promoted at 0/C8`);
  });

  it('is shown with its lag, and with its LSN as PostgreSQL writes it', () => {
    expect(promote({ received: 0x1_6b37_4d48, lag: 4096 }, {})).toMatch('at 1/6B374D48, 4096 bytes behind');
  });

  it('never has less than another candidate, and is only safe with everything that a synchronous replica has', () => {
    const position = fc.option(fc.integer({ min: 0, max: 5 }), { nil: null });
    const replica = fc.record({
      received: position,
      replayed: position,
      timeline: fc.integer({ min: 1, max: 2 }),
      lag: fc.constantFrom<number | 'unknown'>(0, 7, 'unknown'),
      role: fc.constantFrom('replica', 'sync_standby', 'quorum_standby'),
      state: fc.constantFrom('running', 'running', 'stopped'),
      nofailover: fc.boolean(),
    });
    const property = fc.property(replica, replica, (b, c) => {
      const able = [b, c].filter(
        ({ received, replayed, lag, state, nofailover }) =>
          (received ?? replayed) !== null && lag !== 'unknown' && state === 'running' && !nofailover,
      );
      const answer = promote(b, c);
      expect(answer === NOBODY).toBe(able.length === 0);
      if (able.length === 0) return;
      const best = answer.startsWith(B) ? b : c;
      const has = (one: typeof b) => 10 * one.timeline + Math.max(one.received ?? 0, one.replayed ?? 0);
      expect(able.includes(best) && able.every((one) => has(one) <= has(best))).toBe(true);
      const isCompared = [b, c].every((one) => one.role !== 'quorum_standby' || able.includes(one));
      expect(answer).toMatch(isCompared && able.some(({ role }) => role !== 'replica') ? SAFE : OPEN);
    });
    fc.assert(property, { numRuns: 300 });
  });

  it('is not safe if a node outside the inventory may have confirmed a commit alone', () => {
    const ours = { received: 100, role: 'quorum_standby' };
    expect(promote(ours, {})).toMatch(SAFE);
    expect(promote(ours, {}, [{ name: 'reports', role: 'quorum_standby' }])).toMatch(OPEN);
  });

  it('is chosen even if the status of the other replica is unknown, which the hosts then compare', () => {
    const own = patroniJson(B, { timeline: 1, xlog: { received_location: 1 } });
    const answers = silentReports(withFaults([B, { 'patroni.patroni': own }]), [PRIMARY, C]);
    expect(choose('promotion', answers)).toMatchObject({ inputs: { CHOSEN: B, RIVALS: [B, C] } });
  });
});
