import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { loadFunctions, runShell } from '../shell.ts';

/**
 * A line of the log: seconds since the answer, the answer, the node, and whether a synchronous replica had the write.
 */
type Line = [ago: number, answer: string, node: string, had: 0 | 1];

const needs = ['lib.sh', 'perl.sh', 'http.sh', 'postgresql/postgresql.sh', 'write-probe.sh'];

describe('the report of the write probe', () => {
  let directory: string;

  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'keybuzz-probe-'));
  });

  afterAll(() => {
    rmSync(directory, { recursive: true, force: true });
  });

  /** Reports on the log of one endpoint; `missing` are the writes that the new primary lacks. */
  async function report(lines: readonly Line[], missing: readonly number[] = [], primary = '10.0.0.121') {
    const now = Number(readFileSync('/proc/uptime', 'utf8').split(' ')[0]);
    const text = lines.map(([ago, answer, node, had], number) => {
      const at = (now - ago).toFixed(2);
      return `${number} ${at} ${at} ${answer} ${node} ${had}\n`;
    });
    writeFileSync(join(directory, 'log-haproxy-01-5432'), text.join(''));
    const kept = lines.flatMap(([, answer], number) =>
      answer === 'ok' && !missing.includes(number) ? [`haproxy-01-5432|${number}\n`] : [],
    );
    writeFileSync(join(directory, 'rows'), kept.join(''));
    const ran = await runShell(
      `${loadFunctions('postgresql/write-probe.sh')}
       perl -e "$PROBE_COUNTER" -- ${directory} token 10 haproxy-01-5432 '${primary}' <${directory}/rows`,
      { needs, inputs: { DATABASE: 'shop' } },
    );
    const checks = ran.lines.flatMap((line) => (line.kind === 'check' ? [[line.id, line.answer] as const] : []));
    const answers: Record<string, string | undefined> = Object.fromEntries(checks);
    return { answers, facts: ran.facts };
  }

  const steady = (node = '10.0.0.120'): Line[] => Array.from({ length: 30 }, (_, at) => [3 - at * 0.1, 'ok', node, 1]);

  it('passes when writes never stopped', async () => {
    const reported = await report(steady());
    expect(reported.answers).toEqual({ outage: 'pass', 'lost-writes': 'pass', 'two-primaries': 'pass' });
    expect(reported.facts).toMatchObject({
      verdict: 'pass',
      acknowledged: '30',
      'acknowledged-by-all': '30',
      lost: '0',
    });
  });

  it('fails for a lost write that a synchronous replica had, and warns about one that none had', async () => {
    expect((await report(steady(), [17])).facts).toMatchObject({ verdict: 'fail', 'lost-by-all': '1' });
    const alone = steady().map((line, at): Line => (at === 17 ? [line[0], 'ok', line[2], 0] : line));
    const reported = await report(alone, [17]);
    expect(reported.answers['lost-writes']).toBe('warn');
    expect(reported.facts).toMatchObject({ verdict: 'pass', lost: '1', 'lost-by-all': '0' });
  });

  it.each([
    [9, 'pass', 'pass'],
    [20, 'warn', 'pass'],
    [61, 'fail', 'fail'],
  ])('rates an outage of %s s as %s', async (gap, answer, verdict) => {
    const before = steady().map(([ago, ...rest]): Line => [ago + gap, ...rest]);
    const reported = await report([...before, [1, 'unreached', '-', 0], [0, 'ok', '10.0.0.121', 1]]);
    expect(reported.answers.outage).toBe(answer);
    expect(reported.facts).toMatchObject({ verdict, answers: 'ok=31 unreached=1' });
  });

  it('tells two primaries at the same time from a failover', async () => {
    const moved = steady().map(([ago], at): Line => [ago, 'ok', at < 15 ? '10.0.0.120' : '10.0.0.121', 1]);
    expect((await report(moved)).answers['two-primaries']).toBe('pass');
    const both = steady().map(([ago], at): Line => [ago, 'ok', at % 2 === 0 ? '10.0.0.120' : '10.0.0.121', 1]);
    expect((await report(both)).answers['two-primaries']).toBe('fail');
  });

  it('reports lost writes as unknown without a primary', async () => {
    const reported = await report(steady(), [], '');
    expect(reported.answers['lost-writes']).toBe('unknown');
    expect(reported.facts.verdict).toBe('fail');
  });
});
