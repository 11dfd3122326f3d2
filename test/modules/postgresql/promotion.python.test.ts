import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { createServer as createTcpServer, type AddressInfo, type Server as TcpServer } from 'node:net';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeAll, afterAll, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { quote } from '../../../src/core/quote.ts';
import { describeWithPython } from '../../helpers/tools.ts';
import { runShell } from '../shell.ts';

const needs = ['lib.sh', 'postgresql/postgresql.sh', 'postgresql/promotion.sh'];
const inputs = { HOST: 'b', DATABASE: 'shop' };

/** A remaining member, as reported by its own Patroni and by the cluster. */
interface Remaining {
  name: string;
  received?: number | null | undefined;
  replayed?: number | null | undefined;
  timeline?: number | undefined;
  lag?: number | 'unknown' | undefined;
  role?: string | undefined;
  state?: string | undefined;
  nofailover?: boolean | undefined;
}

const formatNode = ({ name, received, replayed, timeline = 1, state = 'running' }: Remaining): string =>
  JSON.stringify({
    state,
    role: 'replica',
    timeline,
    patroni: { name },
    xlog: { received_location: received, replayed_location: replayed },
  });

const formatCluster = (remaining: readonly Remaining[]): string =>
  JSON.stringify({
    members: remaining.map(({ name, lag = 0, role = 'replica', nofailover }) => {
      return { name, lag, role, ...(nofailover === undefined ? {} : { tags: { nofailover } }) };
    }),
  });

/** Chooses once per case on stdin, each with its own cluster and stdin. */
const EACH_CASE = `
import contextlib, io, json, sys
from promotion import choose
def main():
    for at, (cluster, answers) in enumerate(json.load(sys.stdin)):
        sys.stdin, output = io.StringIO(answers), io.StringIO()
        with contextlib.redirect_stdout(output):
            choose(cluster)
        print("::fact", at, output.getvalue().strip() or "nobody")
`;

/** What is printed for each pair of the cluster as JSON and the answers of the remaining members. */
async function printed(cases: readonly (readonly [cluster: string, answers: string])[]): Promise<string[]> {
  const body = `PYTHON_FILES[cases.py]=$1; run_python cases.main <<<${quote(JSON.stringify(cases))}`;
  const { facts } = await runShell(body, { module: 'postgresql', needs, inputs, mode: 'read', args: [EACH_CASE] });
  return cases.map((_, at) => facts[at] ?? 'no answer');
}

const chosen = (cases: readonly (readonly Remaining[])[]): Promise<string[]> =>
  printed(
    cases.map(
      (remaining) =>
        [formatCluster(remaining), remaining.map((one) => `at-${one.name} ${formatNode(one)}\n`).join('')] as const,
    ),
  );

const choice = async (...remaining: Remaining[]): Promise<string> => (await chosen([remaining]))[0] ?? 'none';

describeWithPython()('which replica is promoted', () => {
  it('is the one with most writes, and of equal ones the synchronous one', async () => {
    const [one, other] = [
      { name: 'b', received: 100, replayed: 90 },
      { name: 'c', received: 200, replayed: 90 },
    ];
    expect(await choice(one, other)).toBe('at-c c 0/C8 0 open');
    expect(await choice({ ...one, received: 200 }, { ...other, role: 'sync_standby' })).toBe('at-c c 0/C8 0 safe');
    expect(await choice({ ...one, received: 200, role: 'sync_standby' }, other)).toBe('at-b b 0/C8 0 safe');
  });

  it('has the newest timeline, even if an older one has a further LSN', async () => {
    const old = { name: 'b', received: 900, replayed: 900, role: 'sync_standby' };
    expect(await choice(old, { name: 'c', received: 200, replayed: 90, timeline: 2 })).toBe('at-c c 0/C8 0 safe');
  });

  it('is printed with its lag, and with its LSN as PostgreSQL writes it', async () => {
    expect(await choice({ name: 'b', received: 0x1_6b37_4d48, replayed: null, lag: 4096 })).toBe(
      'at-b b 1/6B374D48 4096 open',
    );
  });

  it.each([
    ['its LSN is unknown', { received: null, replayed: null }],
    ['its lag is unknown', { lag: 'unknown' as const }],
    ['its PostgreSQL is not running', { state: 'starting' }],
    ['it has the tag nofailover', { nofailover: true }],
  ])('is none if there is only one and %s', async (_, more) => {
    expect(await choice({ name: 'b', received: 100, replayed: 100, ...more })).toBe('nobody');
  });

  it('never has less than another candidate, and is only safe with everything that a synchronous one has', async () => {
    const place = fc.option(fc.integer({ min: 0, max: 5 }), { nil: null });
    const member = fc.record({
      received: place,
      replayed: place,
      timeline: fc.integer({ min: 1, max: 2 }),
      lag: fc.constantFrom<number | 'unknown'>(0, 7, 'unknown'),
      role: fc.constantFrom('replica', 'sync_standby', 'quorum_standby'),
      state: fc.constantFrom('running', 'running', 'stopped'),
      nofailover: fc.boolean(),
    });
    const two = fc.tuple(member, member).map(([b, c]) => [
      { ...b, name: 'b' },
      { ...c, name: 'c' },
    ]);
    const cases = fc.sample(two, { numRuns: 300, seed: 7 });
    const answers = await chosen(cases);
    for (const [at, remaining] of cases.entries()) {
      const able = remaining.filter(
        ({ received, replayed, lag, state, nofailover }) =>
          (received ?? replayed) !== null && lag !== 'unknown' && state === 'running' && !nofailover,
      );
      const has = ({ timeline, received, replayed }: (typeof remaining)[number]) =>
        10 * timeline + Math.max(received ?? 0, replayed ?? 0);
      const [, name, , , word] = (answers[at] ?? '').split(' ');
      const best = able.find((one) => one.name === name);
      expect([remaining, best === undefined]).toEqual([remaining, able.length === 0]);
      if (best === undefined) continue;
      expect([remaining, able.every((one) => has(one) <= has(best))]).toEqual([remaining, true]);
      const isCompared = remaining.every((one) => one.role !== 'quorum_standby' || able.includes(one));
      const isSafe = isCompared && able.some((one) => one.role !== 'replica' && has(one) <= has(best));
      expect([remaining, word]).toEqual([remaining, isSafe ? 'safe' : 'open']);
    }
  });

  it('is not safe when a node outside the inventory may have confirmed a commit alone', async () => {
    const ours = { name: 'b', received: 100, role: 'quorum_standby' };
    const answers = `at-b ${formatNode(ours)}\n`;
    const choices = await printed([
      [formatCluster([ours]), answers],
      [formatCluster([ours, { ...ours, name: 'reports' }]), answers],
    ]);
    expect(choices).toEqual(['at-b b 0/64 0 safe', 'at-b b 0/64 0 open']);
  });

  it('is none if the answers are invalid', async () => {
    const answers = 'x [1]\ny {"xlog": 3, "patroni": []}\nz {';
    const cases = ['', '[]', '{"members": {}}', '{"members": [1, null]}'].map((cluster) => [cluster, answers] as const);
    expect(new Set(await printed(cases))).toEqual(new Set(['nobody']));
  });
});

describeWithPython()('a host is not lost', () => {
  const closers: (() => Promise<unknown>)[] = [];
  let directory: string;

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'keybuzz-ready-'));
  });

  afterAll(() => rm(directory, { recursive: true }));

  afterEach(async () => {
    for (const close of closers.splice(0)) await close();
  });

  async function listen(server: Server | TcpServer): Promise<number> {
    server.listen(0, '127.0.0.2');
    await once(server, 'listening');
    closers.push(async () => {
      server.close();
      await once(server, 'close');
    });
    return (server.address() as AddressInfo).port;
  }

  /** Checks the member at 127.0.0.2, with a pg_isready that ends with this status. */
  async function check(patroniPort: number, readyStatus: number) {
    await writeFile(join(directory, 'pg_isready'), `#!/bin/sh\nexit ${readyStatus}\n`, { mode: 0o755 });
    const body = `PATRONI_PORT=${patroniPort}; refuse_if_alive a 127.0.0.2; fact lost yes`;
    const path = `${directory}:${process.env.PATH ?? ''}`;
    const { facts, exitCode } = await runShell(body, { module: 'postgresql', needs, inputs, mode: 'read', path });
    return [facts.lost ?? facts.reason ?? '', exitCode];
  }

  it('if its Patroni answers with any status', async () => {
    const patroni = createServer((_, response) => response.writeHead(503).end());
    expect(await check(await listen(patroni), 2)).toEqual(['a is not lost: its Patroni responds to b.', 69]);
  });

  it.each([0, 1])('if its PostgreSQL answers: pg_isready %d', async (status) => {
    expect(await check(9, status)).toEqual(['a is not lost: its PostgreSQL responds to b.', 69]);
  });

  it.each([3, 127])('if PostgreSQL could not be checked: pg_isready %d', async (status) => {
    expect(await check(9, status)).toEqual([expect.stringContaining("Can't check PostgreSQL on a"), 69]);
  });

  it('unless neither answers, even if a connection is accepted but never served', async () => {
    expect(await check(9, 2)).toEqual(['yes', 0]);
    const mute = createTcpServer((socket) => void socket.resume().on('error', () => undefined));
    expect(await check(await listen(mute), 2)).toEqual(['yes', 0]);
  });
});
