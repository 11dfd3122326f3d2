import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { findRedisServer, freePort } from '../../../sandbox/redis.ts';
import { describeWithPython } from '../../helpers/tools.ts';
import { runShell } from '../shell.ts';
import { untilListening, usePorts } from './ports.ts';

const MASTER = '127.0.0.2';
const secrets = { REDIS_PASSWORD: 'redis-password-of-the-test' };
const REPLICA = '127.0.0.3';
const STOPPED = '127.0.0.9';
const KEY = 'keybuzz:probe:token:haproxy-01';

describeWithPython('redis')('the driver of the write probe, with a real primary and no Sentinel in reach', () => {
  let directory: string;
  let ports: { redis: number; sentinel: number };
  const running: ChildProcess[] = [];

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'keybuzz-probe-'));
    ports = { redis: await freePort(), sentinel: await freePort() };
    const common = [`bind ${MASTER}`, `dir ${directory}`, 'protected-mode no'];
    start('redis', [...common, `port ${ports.redis}`, 'save ""', `requirepass ${secrets.REDIS_PASSWORD}`]);
    await untilListening(MASTER, ports.redis);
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
    running.push(spawn(findRedisServer(), [file], { stdio: 'ignore' }));
  }

  const shell = (body: string) =>
    runShell(`${usePorts(ports)}\n${body}`, {
      needs: ['lib.sh', 'redis.sh', 'driver.py', 'write_probe.py'],
      module: 'redis',
      secrets,
    });

  function writeFields(addresses = [MASTER]): void {
    const servers = Object.fromEntries(addresses.map((address, at) => [`redis-0${at + 1}`, address]));
    const fields = { token: 'token', endpoints: { 'haproxy-01': MASTER }, servers, settings: {} };
    writeFileSync(join(directory, 'driver.json'), JSON.stringify(fields));
  }

  /** Shell that runs the writer until its log has a line that matches. */
  function writeUntil(pattern: string): string {
    const log = join(directory, 'log-haproxy-01');
    writeFields();
    rmSync(log, { force: true });
    return `set -m
      run_python write_probe.write ${directory} &
      wait_for 10 grep -qs '${pattern}' ${log} && fact matched yes
      kill -- -$! && wait`;
  }

  /** Reports on 30 safe writes in 3 s, of which the primary lacks `missing`. */
  async function report(missing: readonly number[] = [], servers = [MASTER]) {
    const numbers = Array.from({ length: 30 }, (_, number) => number);
    const log = numbers.map((number) => `${number} ${number / 10} ${number / 10} ok node-a 1\n`);
    writeFileSync(join(directory, 'log-haproxy-01'), log.join(''));
    writeFields(servers);
    const writes = numbers.map((number) => `SETBIT ${KEY} ${number} ${missing.includes(number) ? 0 : 1}`);
    const ran = await shell(
      `ask_redis ${MASTER} ${writes.join(" ';' ")} >/dev/null
       PYTHON_FILES[write_probe.py]+='COUNT_SECONDS = CLEAN_UP_SECONDS = 0'
       run_python write_probe.report ${directory} 3 2
       fact key-left "$(ask_redis ${MASTER} DEL ${KEY})"`,
    );
    const checks = ran.lines.flatMap((line) => (line.kind === 'check' ? [[line.id, line.answer] as const] : []));
    const answers: Record<string, string | undefined> = Object.fromEntries(checks);
    return { answers, facts: ran.facts };
  }

  it('keeps its connection when writes are refused, as an application does', async () => {
    const ran = await shell(
      `ask_redis ${MASTER} CONFIG SET min-replicas-to-write 1 ';' CONFIG RESETSTAT
       ${writeUntil('^9 .* refused')}
       info_field "$(ask_redis ${MASTER} INFO commandstats ';' CONFIG SET min-replicas-to-write 0)" cmdstat_setbit
       fact writes "$FOUND"
       info_field "$(ask_redis ${MASTER} INFO stats)" total_connections_received
       fact connections "$FOUND"`,
    );
    expect(ran.facts.writes).toMatch(/rejected_calls=\d\d/);
    // The others are the two questions.
    expect(Number(ran.facts.connections)).toBeLessThan(10);
  });

  it('counts a write as safe only when a replica has it', async () => {
    expect((await shell(writeUntil('^0 .* ok .* 0$'))).facts.matched).toBe('yes');
    const follow = [`replicaof ${MASTER} ${ports.redis}`, `masterauth ${secrets.REDIS_PASSWORD}`];
    await shell(`ask_redis ${MASTER} CONFIG SET repl-diskless-sync-delay 0`);
    start('replica', [`bind ${REPLICA}`, `port ${ports.redis}`, `dir ${directory}`, ...follow]);
    expect((await shell(writeUntil(' ok .* 1$'))).facts.matched).toBe('yes');
  });

  it('passes when the primary has every write, and deletes its key', async () => {
    const reported = await report();
    expect(reported.answers).toMatchObject({ outage: 'pass', 'lost-writes': 'pass', 'two-primaries': 'pass' });
    expect(reported.facts).toMatchObject({ verdict: 'pass', acknowledged: '30', lost: '0', 'key-left': '0' });
  });

  it('fails for a lost write that every attached replica had', async () => {
    const reported = await report([17]);
    expect(reported.answers['lost-writes']).toBe('fail');
    expect(reported.facts).toMatchObject({ verdict: 'fail', lost: '1', 'lost-by-all': '1' });
  });

  it('believes a primary only if it forms a majority with its replicas', async () => {
    expect((await report([], [MASTER, REPLICA, STOPPED])).answers['lost-writes']).toBe('pass');
    expect((await report([], [MASTER, '127.0.0.8', STOPPED])).answers['lost-writes']).toBe('unknown');
  });

  it('reports lost writes as unknown without a primary', async () => {
    const reported = await report([], [STOPPED]);
    expect(reported.answers['lost-writes']).toBe('unknown');
    expect(reported.facts.verdict).toBe('fail');
  });
});
