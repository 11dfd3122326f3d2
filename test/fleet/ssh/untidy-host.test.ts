import { afterAll, afterEach, beforeAll, describe, expect, it } from '@jest/globals';
import { createRedact } from '../../../src/core/secret.ts';
import { inspectDetached, runRead, type SshPool } from '../../../src/ssh/index.ts';
import { assemble } from '../../ssh/assemble.ts';
import { openFleet, type Fleet } from '../host/fleet.ts';
import { poolFor, getSshTarget, workOn } from '../work.ts';

const host = 'redis-01';
const BODY = 'echo "::change file /etc/x new"\ncat / || :';
const DONE = { outcome: 'ok', output: '::change file /etc/x new\ncat: /: Is a directory\n' };

describe('a host', () => {
  let fleet: Fleet;
  let pool: SshPool;
  beforeAll(async () => {
    fleet = await openFleet({ hosts: [host], isFresh: true });
    pool = poolFor(fleet);
  });
  afterEach(() => prepare(': >/root/.bashrc; : >/etc/default/locale; usermod -s /bin/bash root; chage -d -1 root'));
  afterAll(async () => {
    await pool.close();
    await fleet.close();
  });

  async function prepare(command: string): Promise<void> {
    expect(await fleet.exec(host, `set -e; ${command}`)).toMatchObject({ exitCode: 0 });
    pool.renew(getSshTarget(fleet, host));
  }
  const bashrc = (text: string) => `cat >/root/.bashrc <<'END'\n${text}\nEND`;
  const work = (body = BODY) => workOn(fleet, host, body, { pool });
  const plan = (body = BODY) =>
    runRead(pool, getSshTarget(fleet, host), {
      script: assemble(body),
      inputs: {},
      mode: 'check',
      secrets: [],
      timeoutSeconds: 60,
      redact: createRedact(),
    });

  async function expectPlanAndChange(): Promise<void> {
    const task = work();
    expect(await plan()).toMatchObject(DONE);
    expect(await task.start()).toEqual({ kind: 'started' });
    expect(await task.follow()).toMatchObject(DONE);
  }

  it.each(['LANG=fr_FR.UTF-8', 'LC_ALL=fr_FR.UTF-8 LANGUAGE=fr'])('with %s can be changed', async (variables) => {
    await prepare('locale -a | grep -q fr_FR || localedef -i fr_FR -f UTF-8 fr_FR.UTF-8');
    await prepare(`printf '%s\\n' ${variables} >/etc/default/locale; systemctl set-environment ${variables}`);
    const chunks: Buffer[] = [];
    const onData = (chunk: Buffer) => chunks.push(chunk);
    await pool.exec(getSshTarget(fleet, host), { command: 'cat / 2>&1', stdin: '', onData, timeoutMs: 60_000 });
    expect(Buffer.concat(chunks).toString()).toBe('cat: /: est un dossier\n');
    await expectPlanAndChange();
  });

  it.each([
    ['a banner', bashrc('echo ":: maintenance on Sunday ::"')],
    ['a window title', bashrc(String.raw`printf '\033]0;redis-01\007'`)],
    ['dash as its login shell', 'usermod -s /bin/dash root'],
  ])('with %s can be changed', async (_what, command) => {
    await prepare(command);
    await expectPlanAndChange();
  });

  it('with exports in .bashrc runs plans and changes without them, and with the same PATH', async () => {
    await prepare(bashrc('export DOCKER_HOST=unix:///run/user/1000/docker.sock PATH=/opt/conda/bin:$PATH'));
    const body = 'echo "${DOCKER_HOST-none} $PATH"';
    const { output } = await plan(body);
    expect(output).toMatch(/^none \/usr\/local\/sbin:/);
    const task = work(body);
    await task.start();
    expect(await task.follow()).toMatchObject({ outcome: 'ok', output });
  });

  const checkShell = "Check root's login shell, .bashrc and authorized_keys on redis-01.";
  it.each([
    ['a .bashrc that exits', bashrc('[ -z "$PS1" ] && exit'), 'the login shell ended first.', checkShell],
    ['no login shell', 'usermod -s /usr/sbin/nologin root', 'This account is currently not available.', checkShell],
    [
      'an expired password',
      'chage -d 0 root',
      'Password change required but no TTY available.',
      'Set a new password for root on redis-01.',
    ],
  ])('with %s fails plans and changes, with the reason', async (_what, command, cause, fix) => {
    await prepare(command);
    const reason: unknown = expect.stringContaining(cause);
    expect(await plan()).toMatchObject({ outcome: 'failed', reason, fix });
    expect(await work().start()).toMatchObject({ kind: 'failed', reason, fix });
  });

  describe('with a read-only disk', () => {
    const reason = 'The disk of redis-01 is read-only.';
    afterEach(() => prepare('umount /var/lib/keybuzz'));

    it('starts nothing new, and still knows about earlier work', async () => {
      const [earlier, task] = [work(), work()];
      await earlier.start();
      await earlier.follow();
      await prepare('mount --bind --read-only /var/lib/keybuzz /var/lib/keybuzz');
      const forbid = ({ key, target } = task) => inspectDetached(pool, target, { key, how: 'forbid' });
      expect(await task.start()).toMatchObject({ kind: 'failed', code: 'KEYBUZZ_HOST_DISK', reason });
      expect(await forbid(task)).toEqual({ state: 'unknown', reason });
      expect(await forbid(earlier)).toEqual({ state: 'done', reason: '' });
    });

    it('is reported as such before its first change, too', async () => {
      await prepare('mount --mkdir -t tmpfs -o ro,mode=755 none /var/lib/keybuzz');
      expect(await work().start()).toMatchObject({ kind: 'failed', code: 'KEYBUZZ_HOST_DISK', reason });
    });
  });
});
