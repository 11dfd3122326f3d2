import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { createRedact, Secret } from '../../../src/core/secret.ts';
import { assembleScript } from '../../../src/modules/index.ts';
import { execScript } from '../../../src/ssh/connection/exec-script.ts';
import {
  createSshPool,
  followDetached,
  inspectDetached,
  runRead,
  startDetached,
  type SshPool,
} from '../../../src/ssh/index.ts';
import { wrap } from '../../../src/ssh/protocol/transport.ts';
import { stub } from '../../helpers/stub.ts';
import { listScripts } from '../../modules/evaluation/scripts.ts';
import { assemble } from '../assemble.ts';
import { describeWithSshd, startSshd, type Sshd } from '../sshd.ts';

const secrets = [new Secret('PROBE_TOKEN', 'canary-5d41402abc4b2a76')];
const request = { inputs: {}, mode: 'check' as const, secrets, timeoutSeconds: 30, redact: createRedact(secrets) };
const key = { run: 'never-run', step: 'deploy', attempt: 1 };
const NOT_STARTED = 'The script did not start on loop-01: the login shell ended first.';

/** The real sshd starts the login shell of whoever runs the tests. */
const describeWithBashrc = userInfo().shell?.endsWith('/bash') === true ? describeWithSshd : describe.skip;

describeWithBashrc('a script on a host whose login shell', () => {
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

  const setBashrc = (text: string) => writeFileSync(join(sshd.home, '.bashrc'), `${text}\n`);
  const read = (body: string) => runRead(pool, sshd.target, { ...request, script: assemble(body) });

  it.each([
    ['prints a banner that looks like our protocol', 'echo ":: maintenance on Sunday ::"'],
    ['prints a window title without a line end', String.raw`printf '\033]0;redis-01\007'`],
    ['prints a check and an answer', 'echo "::check ping pass 1 fine"; echo "::answer done"'],
    ['prints a megabyte to stdout and stderr', 'head -c 1M /dev/zero; head -c 1M /dev/zero >&2'],
    ['prints when it exits', `trap 'echo ":: bye ::"' EXIT`],
    ['speaks French', 'export LANG=fr_FR.UTF-8 LC_ALL=C.UTF-8 LANGUAGE=fr'],
    ['has a read-only locale', 'declare -rx LC_ALL=C.UTF-8'],
    ['exports functions', 'echo() { :; }; printf() { :; }; export -f echo printf'],
    ['exports its options', 'set -aeux -o noclobber; export SHELLOPTS'],
    ['makes every bash print', 'echo "echo ::hello" >~/env; export BASH_ENV=~/env; f() { :; }'],
    ['has no sbin in its PATH', 'PATH=/usr/bin:/bin'],
  ])('%s gives the same result as on any other', async (_what, bashrc) => {
    setBashrc(bashrc);
    const result = await read('echo "::change file /etc/x new"\nprintenv LC_ALL\nstat -c %F /\nhash sshd');
    expect(result).toMatchObject({ outcome: 'ok', malformed: [], output: '::change file /etc/x new\nC\ndirectory\n' });
    expect(await inspectDetached(pool, sshd.target, { key, how: 'look' })).toEqual({ state: 'absent', reason: '' });
  });

  it.each([
    ['dots', 'JOB &', '.'],
    ['dots, from a subshell', '(JOB &)', '.'],
    ['changes, from a function', 'f() { JOB & }; f', String.raw`\n::change service billing stop\n`],
  ])('starts a job that prints %s gives the same result as on any other', async (_what, start, noise) => {
    const fifo = join(sshd.home, randomUUID());
    execFileSync('mkfifo', [fifo, `${fifo}.done`]);
    setBashrc(start.replace('JOB', `{ read <${fifo}; printf '${noise}'; echo >${fifo}.done; }`));
    const result = await read(`echo >${fifo}; read <${fifo}.done; echo '::change service shop start'; wait`);
    expect(result).toMatchObject({ outcome: 'ok', output: '::change service shop start\n' });
  });

  it('starts no process needs no frames', async () => {
    setBashrc('');
    expect((await read('echo "${KEYBUZZ_FRAMED-none}"')).output).toBe('none\n');
  });

  it.each([
    'export DOCKER_HOST=unix:///run/user/1000/docker.sock http_proxy=http://proxy:3128',
    'export CONTAINER=web; needs_a_new_bash() { :; }',
    'CONTAINER=web',
    'declare -rx KUBECONFIG=/root/staging',
    'export BASH_ENV=/dev/null',
    'readonly PATH=/opt/conda/bin:$PATH',
  ])('runs `%s` has the same variables as on any other', async (bashrc) => {
    setBashrc(bashrc);
    const { output } = await read('echo "${CONTAINER-none}" "$HOME" "${PATH%%:*}" $(compgen -e | grep -vx PWD)');
    expect(output).toBe(`none ${userInfo().homedir} /usr/local/sbin HOME KEYBUZZ_MODE LC_ALL PATH SSH_CONNECTION\n`);
  });

  it.each([
    ['exits unless it is interactive', '[ -z "$PS1" ] && exit', ''],
    ['is killed', 'kill -KILL $$', ''],
    ['replaces itself with another shell', 'exec sh', ''],
    ['asks a question', 'echo "Ticket number?"; read -r', ' Its last line was "Ticket number?".'],
    ['explains itself', 'echo Welcome; echo Go away >&2; exit 142', ' Its last line was "Go away".'],
    ['repeats our input', 'exec grep TOKEN=', ` Its last line was "PROBE_TOKEN='[REDACTED:PROBE_TOKEN]'".`],
  ])('%s fails, and nothing of it runs', async (_what, bashrc, evidence) => {
    setBashrc(bashrc);
    expect(await read(`touch ${sshd.home}/ran`)).toMatchObject({
      outcome: 'failed',
      reason: NOT_STARTED + evidence,
      output: '',
    });
    expect(existsSync(join(sshd.home, 'ran'))).toBe(false);
  });

  it('runs a forced command fails, and works as soon as that is removed', async () => {
    const file = join(sshd.home, 'authorized');
    const authorized = readFileSync(file, 'utf8');
    setBashrc('');
    writeFileSync(file, `command="/bin/true" ${authorized}`);
    pool.renew(sshd.target);
    expect(await read('true')).toMatchObject({ outcome: 'failed', reason: NOT_STARTED });
    writeFileSync(file, authorized);
    expect(await read('true')).toMatchObject({ outcome: 'ok' });
  });

  it('exits at once never succeeds, whichever script it is', async () => {
    setBashrc('exit 0');
    const { target } = sshd;
    // A new connection for each script would only take time.
    const same: SshPool = { ...pool, renew: () => undefined };
    const names = listScripts();
    expect(names.length).toBeGreaterThan(90);
    for (const name of names) {
      const sent = { ...request, script: assembleScript(name), key, fences: [] };
      expect([name, await runRead(same, target, sent), await startDetached(same, target, sent)]).toMatchObject([
        name,
        { outcome: 'failed', reason: NOT_STARTED },
        { kind: 'failed', reason: NOT_STARTED },
      ]);
    }
    const unknown = { state: 'unknown', reason: NOT_STARTED };
    expect(await inspectDetached(same, target, { key, how: 'forbid' })).toEqual(unknown);
    const followed = await followDetached(same, target, { ...request, key, deadlineMs: 0 });
    expect(followed).toMatchObject({ outcome: 'unknown', reason: NOT_STARTED });
  });
});

describe('the start marker', () => {
  const target = { host: 'redis-01', address: '127.0.0.1', port: 22, user: 'root' };
  const poolWith = (exec: SshPool['exec']) => stub<SshPool>({ exec, renew: () => undefined });

  it('is found in chunks of any size', async () => {
    const text = fc.string({ unit: 'grapheme' });
    const property = fc.asyncProperty(text, text, fc.integer({ min: 1, max: 80 }), async (banner, output, size) => {
      const transport = wrap('', []);
      const bytes = Buffer.from(banner + transport.marker + output);
      const pool = poolWith((_target, { onData }) => {
        for (let at = 0; at < bytes.length; at += size) onData(bytes.subarray(at, at + size));
        return Promise.resolve({ kind: 'exited', code: 0 });
      });
      const chunks: Buffer[] = [];
      await execScript(pool, target, { ...request, ...transport, timeoutMs: 1, onData: (chunk) => chunks.push(chunk) });
      expect(Buffer.concat(chunks).toString()).toBe(output);
    });
    await fc.assert(property);
  });

  it.each([
    ['exited', '0000'],
    ['cut', '0009end'],
  ])('may announce frames, which count as %s if they end with %s', async (kind, last) => {
    const transport = wrap('', []);
    const { marker, nonce } = transport;
    const pool = poolWith((_target, { onData }) => {
      for (const byte of `.FRAMED ${marker}..${nonce}0002ab.${nonce}0001c${nonce}${last}.`) onData(Buffer.from(byte));
      return Promise.resolve({ kind: 'exited', code: 0 });
    });
    const chunks: Buffer[] = [];
    const end = await execScript(pool, target, {
      ...request,
      ...transport,
      timeoutMs: 1,
      onData: (chunk) => chunks.push(chunk),
    });
    expect([end.kind, chunks.join('')]).toEqual([kind, 'abc']);
  });

  it('proves nothing by its absence if the answer to an earlier start was lost', async () => {
    let execs = 0;
    const pool = poolWith(() => Promise.resolve(execs++ === 0 ? { kind: 'cut' } : { kind: 'exited', code: 0 }));
    const started = await startDetached(pool, target, { ...request, script: assemble('true'), key, fences: [] });
    expect(started).toMatchObject({ kind: 'unknown', code: 'KEYBUZZ_SCRIPT_NOT_STARTED' });
  });
});
