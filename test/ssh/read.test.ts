import { readdirSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { freePort } from '../../sandbox/redis.ts';
import { createRedact, Secret } from '../../src/core/secret.ts';
import { createSshPool, runRead, type ReadRequest, type SshPool } from '../../src/ssh/index.ts';
import { assemble } from './assemble.ts';
import { describeWithSshd, startSshd, type Sshd } from './sshd.ts';
import { onceStarted, startTestServer } from './test-server.ts';

const base = { inputs: {}, mode: 'read' as const, secrets: [], timeoutSeconds: 30, redact: createRedact() };

/** Command line and environment of all processes, like `ps auxe`. */
function everyProcess(): string {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map((pid) => {
      try {
        return readFileSync(`/proc/${pid}/cmdline`, 'utf8') + readFileSync(`/proc/${pid}/environ`, 'utf8');
      } catch {
        return '';
      }
    })
    .join('\n');
}

describeWithSshd('runRead against sshd', () => {
  let sshd: Sshd;
  let pool: SshPool;
  beforeAll(async () => {
    sshd = await startSshd();
    pool = createSshPool({ keyFile: sshd.keyFile, knownHosts: () => sshd.knownHosts });
  });
  afterAll(async () => {
    await pool.close();
    await sshd.close();
  });

  const read = (body: string, more: Partial<ReadRequest> = {}) =>
    runRead(pool, sshd.target, { ...base, script: assemble(body), ...more });

  it('uses a new connection after renew()', async () => {
    const ports = async () => (await read(`printf '%s' "$SSH_CONNECTION"`)).output;
    const first = await ports();
    expect(await ports()).toBe(first);
    pool.renew(sshd.target);
    const renewed = await ports();
    expect(renewed).toMatch(/^127[.]0[.]0[.]1 /);
    expect(renewed).not.toBe(first);
    expect(await ports()).toBe(renewed);
  });

  it('returns lines and output', async () => {
    const result = await read('echo "::check ping pass 1ms fine"\necho "$TEXT" >&2\nwc -c', {
      inputs: { TEXT: 'a  b' },
    });
    expect(result).toEqual({
      outcome: 'ok',
      exitCode: 0,
      code: '',
      reason: '',
      fix: '',
      lines: [
        { kind: 'check', id: 'ping', answer: 'pass', value: '1ms', text: 'fine' },
        { kind: 'log', text: 'a  b' },
        { kind: 'log', text: '0' },
      ],
      malformed: [],
      output: '::check ping pass 1ms fine\na  b\n0\n',
      outputBytes: 34,
    });
  });

  it.each([
    [64, 'KEYBUZZ_SCRIPT_USAGE'],
    [69, 'KEYBUZZ_SCRIPT_MISSING'],
    [75, 'KEYBUZZ_SCRIPT_BUSY'],
    [1, 'KEYBUZZ_SCRIPT_FAILED'],
    [255, 'KEYBUZZ_SCRIPT_FAILED'],
  ])('reports exit code %i as failed, with code %s', async (exitCode, code) => {
    expect(await read(`exit ${exitCode}`)).toMatchObject({ outcome: 'failed', exitCode, code });
  });

  it('takes reason and fix from the facts of a script, but only if it failed', async () => {
    const facts = 'echo "::fact reason the disk is full"\necho "::fact fix delete something"';
    expect(await read(`${facts}\nexit 69`)).toMatchObject({ reason: 'the disk is full', fix: 'delete something' });
    expect(await read(facts)).toMatchObject({ outcome: 'ok', reason: '', fix: '' });
  });

  it('reports a malformed line without changing the outcome', async () => {
    expect(await read('echo "::chek a pass 1 x"')).toMatchObject({ outcome: 'ok', malformed: ['::chek a pass 1 x'] });
  });

  it('is terminated by the host after its time limit', async () => {
    const result = await read('echo begun\nsleep 60', { timeoutSeconds: 1 });
    expect(result).toMatchObject({
      outcome: 'failed',
      exitCode: 124,
      code: 'KEYBUZZ_SCRIPT_TIMEOUT',
      output: 'begun\n',
    });
    expect(result.reason).toContain('timed out after 1 s');
  });

  it('reports a timeout if the script has to be killed after its time limit', async () => {
    const result = await read(`trap '' TERM\nsleep 60`, { timeoutSeconds: 1 });
    expect(result.reason).toContain('timed out after 1 s');
  });

  it('reports a script killed by a signal as failed', async () => {
    expect(await read('kill -KILL $$')).toMatchObject({
      outcome: 'failed',
      exitCode: null,
      code: 'KEYBUZZ_SCRIPT_KILLED',
    });
  });

  it('hides secrets from other processes of the host, and redacts them in the output', async () => {
    const secret = new Secret('PROBE_TOKEN', 'canary-5d41402abc4b2a76');
    const running = read('echo "$PROBE_TOKEN"\necho ready\nsleep 1', {
      secrets: [secret],
      redact: createRedact([secret]),
    });
    let seen = '';
    const watch = setInterval(() => (seen += everyProcess()), 20);
    const result = await running;
    clearInterval(watch);
    expect(seen).toContain('bash\0-c');
    expect(seen).not.toContain(secret.reveal());
    expect(result.output).toBe('[REDACTED:PROBE_TOKEN]\nready\n');
  });

  it('can be aborted, with an unknown outcome', async () => {
    const stop = new AbortController();
    const running = read('echo begun\nsleep 60', { signal: stop.signal });
    setTimeout(() => stop.abort(), 200);
    expect(await running).toMatchObject({ outcome: 'unknown', code: 'KEYBUZZ_SSH_ABORTED' });
  });

  it('still works if abandoned scripts occupy all sessions of the host', async () => {
    const stop = new AbortController();
    const stubborn = `trap '' TERM\nfor n in {1..40}; do sleep 0.1; done`;
    const left = Array.from({ length: 6 }, () => read(stubborn, { signal: stop.signal }));
    const first = Promise.race(left);
    setTimeout(() => stop.abort(), 500);
    await first;
    expect(await read('echo on')).toMatchObject({ outcome: 'ok', output: 'on\n' });
    expect((await Promise.all(left)).map(({ outcome }) => outcome)).toEqual(Array(6).fill('unknown'));
  });

  it('runs many scripts at once within the limit of four sessions', async () => {
    const all = await Promise.all(Array.from({ length: 12 }, (_, n) => read(`echo ${n}`)));
    expect(all.map(({ outcome, code, output }) => [outcome, code, output])).toEqual(
      Array.from({ length: 12 }, (_, n) => ['ok', '', `${n}\n`]),
    );
  });

  it('reports an unreachable host as unknown, with a fix', async () => {
    const target = { ...sshd.target, port: await freePort() };
    const result = await runRead(pool, target, { ...base, script: assemble('true') });
    expect(result).toMatchObject({ outcome: 'unknown', exitCode: null, code: 'KEYBUZZ_HOST_UNREACHABLE' });
    expect(result.reason).toContain('loop-01');
    expect(result.fix).not.toBe('');
  });
});

describe('runRead against a server that misbehaves', () => {
  it('reports a broken connection as unknown, with the output so far', async () => {
    const server = await startTestServer(
      onceStarted(({ channel }) => {
        channel.write('half a line');
        setTimeout(() => server.cut(), 50);
      }),
    );
    const pool = createSshPool({ keyFile: server.keyFile, knownHosts: () => server.knownHosts });
    const result = await runRead(pool, server.target, { ...base, script: assemble('true') });
    expect(result).toMatchObject({ outcome: 'unknown', code: 'KEYBUZZ_HOST_LINK_LOST', output: 'half a line\n' });
    await pool.close();
    await server.close();
  });

  it('retries if an idle connection turns out to be dead', async () => {
    let isFirst = true;
    const server = await startTestServer(
      onceStarted(({ channel }) => {
        if (isFirst) {
          isFirst = false;
          server.cut();
          return;
        }
        channel.exit(0);
        channel.end();
      }),
    );
    const pool = createSshPool({ keyFile: server.keyFile, knownHosts: () => server.knownHosts });
    expect(await runRead(pool, server.target, { ...base, script: assemble('true') })).toMatchObject({ outcome: 'ok' });
    await pool.close();
    await server.close();
  });
});
