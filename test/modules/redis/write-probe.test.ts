import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { findRedisServer, freePort } from '../../../sandbox/redis.ts';
import { loadFunctions, runShell } from '../shell.ts';

const MASTER = '127.0.0.2';
const secrets = { REDIS_PASSWORD: 'redis-password-of-the-test', SENTINEL_PASSWORD: 'sentinel-password-of-the-test' };
const KEY = 'keybuzz:probe:token:haproxy-01';

/** A line of the log: seconds since the answer, the answer, the node, and whether every replica had the write. */
type Line = [ago: number, answer: string, node: string, had: 0 | 1];

describe('the report of the write probe, with a real primary', () => {
  let directory: string;
  let ports: { redis: number; sentinel: number };
  const running: ChildProcess[] = [];

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'keybuzz-probe-'));
    ports = { redis: await freePort(), sentinel: await freePort() };
    const common = [`bind ${MASTER}`, `dir ${directory}`, 'protected-mode no'];
    start('redis', [...common, `port ${ports.redis}`, 'save ""', `requirepass ${secrets.REDIS_PASSWORD}`]);
    const watched = `sentinel monitor the-master ${MASTER} ${ports.redis} 1`;
    start('sentinel', [...common, `port ${ports.sentinel}`, `requirepass ${secrets.SENTINEL_PASSWORD}`, watched]);
    const ready = await shell(`wait_for 10 answers redis && wait_for 10 answers sentinel`);
    expect(ready.exitCode).toBe(0);
  });

  afterAll(async () => {
    for (const child of running) {
      child.kill('SIGKILL');
      if (child.exitCode === null && child.signalCode === null) await once(child, 'exit');
    }
    rmSync(directory, { recursive: true, force: true });
  });

  function start(kind: string, lines: string[]): void {
    const file = join(directory, `${kind}.conf`);
    writeFileSync(file, `${lines.join('\n')}\n`);
    const args = kind === 'sentinel' ? [file, '--sentinel'] : [file];
    running.push(spawn(findRedisServer(), args, { stdio: 'ignore' }));
  }

  const shell = (body: string) =>
    runShell(
      `REDIS_PORT=${ports.redis} SENTINEL_PORT=${ports.sentinel}
       RESP_LIBRARY=\${RESP_LIBRARY//26379/$SENTINEL_PORT}
       ${loadFunctions('redis/write-probe.sh')}
       PROBE_COUNTER=\${PROBE_COUNTER//6379/$REDIS_PORT}
       answers() { if [[ $1 == redis ]]; then ask_redis ${MASTER} PING; else ask_sentinel ${MASTER} PING; fi; }
       ${body}`,
      {
        needs: ['lib.sh', 'perl.sh', 'redis/redis.sh', 'redis/client.sh', 'write-probe.sh'],
        secrets,
      },
    );

  /** Reports on the log of one endpoint; `missing` are the writes that the new primary lacks. */
  async function report(lines: readonly Line[], missing: readonly number[] = [], members = MASTER) {
    const now = Number(readFileSync('/proc/uptime', 'utf8').split(' ')[0]);
    const text = lines.map(([ago, answer, node, had], number) => {
      const at = (now - ago).toFixed(2);
      return `${number} ${at} ${at} ${answer} ${node} ${had}\n`;
    });
    writeFileSync(join(directory, 'log-haproxy-01'), text.join(''));
    writeFileSync(join(directory, 'nodes'), 'node-a 10.0.0.123\nnode-b 10.0.0.124\n');
    const kept = lines.flatMap(([, answer], number) => (answer === 'ok' && !missing.includes(number) ? [number] : []));
    const words = kept.map((number) => `SETBIT ${KEY} ${number} 1`).join(" ';' ");
    const ran = await shell(
      `${words === '' ? '' : `ask_redis ${MASTER} ${words} >/dev/null`}
       # Time stands still, so that a busy machine adds nothing to the outage.
       RESP_LIBRARY+='
         no warnings "redefine"; sub now { ${now} }
       '
       run_perl "\${PROBE_COUNTER/1 .. 100/1 .. 2}" ${directory} token 2 haproxy-01 the-master ${members}
       fact key-left "$(ask_redis ${MASTER} EXISTS ${KEY})"; ask_redis ${MASTER} DEL ${KEY} >/dev/null`,
    );
    const checks = ran.lines.flatMap((line) => (line.kind === 'check' ? [[line.id, line.answer] as const] : []));
    const answers: Record<string, string | undefined> = Object.fromEntries(checks);
    return { answers, facts: ran.facts };
  }

  const steady = (seconds: number, step = 0.1): Line[] =>
    Array.from({ length: Math.round(seconds / step) }, (_, at) => [seconds - at * step, 'ok', 'node-a', 1]);

  it('keeps its connection when writes are refused, as an application does', async () => {
    const log = join(directory, 'log-lasting');
    const ran = await shell(
      `printf '%s\\n' "$REDIS_PASSWORD" >${directory}/secret
       ask_redis ${MASTER} CONFIG SET min-replicas-to-write 1 ';' CONFIG RESETSTAT
       perl -e "\${PROBE_WRITER//6379/$REDIS_PORT}" ${directory} token lasting=${MASTER} &
       wait_for 10 grep -qs '^9 .* NOREPLICAS' ${log} || true
       kill $! && wait
       info_field "$(ask_redis ${MASTER} INFO commandstats ';' CONFIG SET min-replicas-to-write 0)" cmdstat_setbit
       fact writes "$FOUND"
       info_field "$(ask_redis ${MASTER} INFO stats)" total_connections_received
       fact connections "$FOUND"`,
    );
    expect(ran.facts.writes).toMatch(/rejected_calls=\d\d/);
    // The others are the two questions, and those of Sentinel, which has no password.
    expect(Number(ran.facts.connections)).toBeLessThan(10);
  });

  it('passes when writes never stopped, and deletes its key', async () => {
    const reported = await report(steady(3));
    expect(reported.answers).toMatchObject({ outage: 'pass', 'lost-writes': 'pass', 'two-primaries': 'pass' });
    expect(reported.facts).toMatchObject({ verdict: 'pass', acknowledged: '30', lost: '0', 'key-left': '0' });
  });

  it('fails for a lost write that every attached replica had', async () => {
    const reported = await report(steady(3), [17]);
    expect(reported.answers['lost-writes']).toBe('fail');
    expect(reported.facts).toMatchObject({ verdict: 'fail', lost: '1', 'lost-by-all': '1' });
  });

  it('only warns about a lost write that no replica is known to have had', async () => {
    const lines = steady(3).map((line, at): Line => (at === 17 ? [line[0], 'ok', 'node-a', 0] : line));
    const reported = await report(lines, [17]);
    expect(reported.answers['lost-writes']).toBe('warn');
    expect(reported.facts).toMatchObject({ verdict: 'pass', lost: '1', 'lost-by-all': '0' });
  });

  it('ignores writes that were never acknowledged', async () => {
    const reported = await report([...steady(1), [0.1, 'READONLY', 'node-a', 0], [0, 'unanswered', 'node-a', 0]]);
    expect(reported.facts).toMatchObject({ acknowledged: '10', lost: '0' });
  });

  it.each([
    [1.8, 'pass', 'pass'],
    [2.5, 'warn', 'pass'],
    [61, 'fail', 'fail'],
  ])('rates an outage of %s s as %s', async (gap, answer, verdict) => {
    const before = steady(1).map(([ago, ...rest]): Line => [ago + gap, ...rest]);
    const reported = await report([...before, [0, 'ok', 'node-b', 1]]);
    expect(reported.answers.outage).toBe(answer);
    expect(reported.facts.verdict).toBe(verdict);
  });

  it('counts an ongoing outage, and reports it as unknown without any write', async () => {
    expect((await report(steady(1).map(([ago, ...rest]): Line => [ago + 5, ...rest]))).answers.outage).toBe('warn');
    expect((await report([[1, 'unreached', '-', 0]])).answers.outage).toBe('unknown');
  });

  it('tells two primaries at the same time from a failover', async () => {
    const node = (name: (at: number) => string): Line[] => steady(3).map(([ago], at) => [ago, 'ok', name(at), 1]);
    expect((await report(node((at) => (at < 15 ? 'node-a' : 'node-b')))).answers['two-primaries']).toBe('pass');
    expect((await report(node((at) => (at % 2 === 0 ? 'node-a' : 'node-b')))).answers['two-primaries']).toBe('fail');
    const shortly = node((at) => (at < 10 || at === 12 ? 'node-a' : 'node-b'));
    expect((await report(shortly)).answers['two-primaries']).toBe('pass');
  });

  it('reports lost writes as unknown without a primary', async () => {
    const reported = await report(steady(1), [], '127.0.0.9');
    expect(reported.answers['lost-writes']).toBe('unknown');
    expect(reported.facts.verdict).toBe('fail');
  });
});
