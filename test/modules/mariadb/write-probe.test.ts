import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { runShell } from '../shell.ts';
import { SERVERS } from './cluster.ts';

/** A write: how many seconds ago it was answered, and how. */
type Line = [ago: number, answer: string];

const needs = ['lib.sh', 'preflight.sh', 'mariadb/mariadb.sh', 'perl.sh', 'write-probe.sh', 'mariadb/sql-probe.sh'];
const members = Object.keys(SERVERS);

const uptime = (): number => Number(readFileSync('/proc/uptime', 'utf8').split(' ')[0]);

describe('the report of the write probe', () => {
  let directory: string;

  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'keybuzz-probe-'));
  });

  afterAll(() => {
    rmSync(directory, { recursive: true, force: true });
  });

  /** Reports on a log for each member. One member lacks the `missing` writes of maria-01. */
  async function report(logs: readonly (readonly Line[])[], missing: readonly number[] = [], answering = 3) {
    const now = uptime();
    const rows: string[] = [];
    for (const [index, host] of members.entries()) {
      const lines = (logs[index] ?? []).map(([ago, answer], number) => {
        const at = (now - ago).toFixed(2);
        const count = host === 'maria-01' && missing.includes(number) ? answering - 1 : answering;
        if (answer === 'ok') rows.push(...Array.from({ length: count }, () => `${host}\t${number}\n`));
        return `${number} ${at} ${at} ${answer} ${host} ${answer === 'ok' ? 1 : 0}\n`;
      });
      writeFileSync(join(directory, `log-${host}`), lines.join(''));
    }
    writeFileSync(join(directory, 'rows'), rows.join(''));
    const ran = await runShell(
      `perl -e "$PROBE_COUNTER" -- ${directory} token 10 ${members.join(',')} ${answering} 1 <${directory}/rows`,
      { needs, inputs: { DATABASE: 'erpnext' } },
    );
    const checks = ran.lines.flatMap((line) => (line.kind === 'check' ? [[line.id, line.answer] as const] : []));
    const answers: Record<string, string | undefined> = Object.fromEntries(checks);
    return { answers, facts: ran.facts, tookSeconds: uptime() - now };
  }

  const steady: Line[] = Array.from({ length: 30 }, (_, at) => [3 - at * 0.1, 'ok']);
  const gap = (seconds: number): Line[] => [
    ...steady.map(([ago]): Line => [ago + seconds, 'ok']),
    [1, 'unreached'],
    [0, 'ok'],
  ];

  it('passes uninterrupted writes on all members', async () => {
    const result = await report([steady, steady, steady]);
    expect(result.answers).toEqual({ outage: 'pass', 'lost-writes': 'pass' });
    expect(result.facts).toMatchObject({ verdict: 'pass', acknowledged: '90', lost: '0' });
  });

  const allAlong: Line[] = Array.from({ length: 500 }, (_, at) => [(500 - at) / 5, 'ok']);
  /** Takes its last write 90 s ago, and closes its connections so many seconds later. */
  const stopping = (seconds: number): Line[] => [
    [90, 'ok'],
    [89.95, 'refused'],
    [89.9 - seconds, 'unreached'],
    [0, 'ok'],
  ];

  it.each([0, 30])('counts the stopped member until it closes its connections after %s s', async (seconds) => {
    const { facts, tookSeconds } = await report([stopping(seconds), allAlong, allAlong]);
    expect(facts['outage-maria-01']).toBe('90.00');
    expect(Number(facts['outage-seconds'])).toBeGreaterThan(seconds);
    // The outage lasts until the report, which takes longer on a busy machine.
    expect(Number(facts['outage-seconds'])).toBeLessThan(seconds + 1 + tookSeconds);
  });

  it.each([
    [20, 'warn', 'pass'],
    [61, 'fail', 'fail'],
  ])('rates %s s without writes on a remaining member as %s', async (seconds, answer, verdict) => {
    const result = await report([stopping(0), gap(seconds), allAlong]);
    expect(result.answers.outage).toBe(answer);
    expect(result.facts.verdict).toBe(verdict);
  });

  it('fails when a member lacks an acknowledged write', async () => {
    const result = await report([steady, steady, steady], [17]);
    expect(result.answers['lost-writes']).toBe('fail');
    expect(result.facts).toMatchObject({ verdict: 'fail', lost: '1' });
  });

  it("can't count lost writes when no member answers", async () => {
    const result = await report([steady, steady, steady], [], 0);
    expect(result.answers['lost-writes']).toBe('unknown');
    expect(result.facts.verdict).toBe('fail');
  });
});
