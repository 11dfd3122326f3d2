import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { sha256 } from '../../../src/core/hash.ts';
import { runShell } from '../shell.ts';

const OWNER = `${userInfo().username}:$(id -gn)`;
const SECRET = 'ab12cd34ef56ab12cd34ef56';

describe('the shared shell', () => {
  let root: string;

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'keybuzz-lib-'));
  });
  afterEach(() => {
    rmSync(root, { recursive: true, force: true });
  });

  const read = (name: string): string => readFileSync(join(root, name), 'utf8');
  const readMode = (name: string): string => (statSync(join(root, name)).mode & 0o7777).toString(8);

  describe('number', () => {
    const each = 'for text; do number "$text" || printf none; printf " "; done';

    it('prints a number without the leading zeros that bash would read as octal', async () => {
      const ran = await runShell(each, { args: ['0', '000', '08', '100', '9'.repeat(18)] });
      expect(ran.output).toBe(`0 0 8 100 ${'9'.repeat(18)} `);
    });

    it('refuses all else, and a number that could overflow', async () => {
      const args = ['', '-1', '1.5', ' 1', '1\n', '1\n2', '0x10', '1+1', 'SECONDS', 'a[$(id)]', '9'.repeat(19)];
      expect((await runShell(each, { args })).output).toBe('none '.repeat(args.length));
    });

    it('ends a script whose input is not a number', async () => {
      const ran = await runShell('port=$(number_input "$PORT"); echo "$port"', { inputs: { PORT: 'http' } });
      expect(ran).toMatchObject({ exitCode: 64, output: 'This script needs a number as an input, but got http.\n' });
    });
  });

  describe('ensure_file', () => {
    const body = (path: string): string => `
      content() { printf 'user a\\npassword %s\\n' "$PASSWORD"; }
      ensure_file ${path} 0640 ${OWNER} content
      fact changes "$CHANGES"`;

    it('shows in check mode what it would write, with placeholders, and writes nothing', async () => {
      const ran = await runShell(body(`${root}/a.conf`), { mode: 'check', secrets: { PASSWORD: SECRET } });
      expect(ran.exitCode).toBe(0);
      expect(ran.changes).toEqual([`file ${root}/a.conf sha256:${sha256('user a\npassword <PASSWORD>\n')}`]);
      expect(ran.diff).toContain('+password <PASSWORD>');
      expect(ran.output).not.toContain(SECRET);
      expect(readdirSync(root)).toEqual([]);
    });

    it('writes what check mode showed, with its mode, and changes nothing the second time', async () => {
      const options = { secrets: { PASSWORD: SECRET } };
      const check = await runShell(body(`${root}/a.conf`), { ...options, mode: 'check' });
      const first = await runShell(body(`${root}/a.conf`), options);
      const second = await runShell(body(`${root}/a.conf`), options);
      expect(first.changes).toEqual(check.changes);
      expect(read('a.conf')).toBe(`user a\npassword ${SECRET}\n`);
      expect(readMode('a.conf')).toBe('640');
      expect(second.changes).toEqual([]);
      expect(second.facts.changes).toBe('0');
      expect(readdirSync(root)).toEqual(['a.conf']);
    });

    it('has the same hash for another secret, as approvals do not depend on secrets', async () => {
      const one = await runShell(body(`${root}/a.conf`), { mode: 'check', secrets: { PASSWORD: SECRET } });
      const other = await runShell(body(`${root}/a.conf`), { mode: 'check', secrets: { PASSWORD: 'another-secret' } });
      expect(one.changes).toEqual(other.changes);
    });

    it('shows neither our secret nor one that was already in the file', async () => {
      writeFileSync(join(root, 'a.conf'), `user a\npassword oldSecretOfAStranger\nmasterauth: x9y9z9\n# ${SECRET}\n`);
      const ran = await runShell(body(`${root}/a.conf`), { mode: 'check', secrets: { PASSWORD: SECRET } });
      expect(ran.diff).toContain('-password <hidden>');
      expect(ran.diff).toContain('-# <PASSWORD>');
      for (const secret of [SECRET, 'oldSecretOfAStranger', 'x9y9z9']) expect(ran.output).not.toContain(secret);
    });

    it('shows settings whose value can be no secret', async () => {
      writeFileSync(join(root, 'a.conf'), 'PasswordAuthentication yes\npassword yes-no\n');
      const ran = await runShell(body(`${root}/a.conf`), { mode: 'check', secrets: { PASSWORD: SECRET } });
      expect(ran.diff).toContain('-PasswordAuthentication yes');
      expect(ran.diff).toContain('-password <hidden>');
    });

    it('changes only the mode when only that differs', async () => {
      writeFileSync(join(root, 'a.conf'), `user a\npassword ${SECRET}\n`);
      chmodSync(join(root, 'a.conf'), 0o644);
      const ran = await runShell(body(`${root}/a.conf`), { secrets: { PASSWORD: SECRET } });
      expect(ran.changes.map((change) => change.split(' ').slice(0, 3).join(' '))).toEqual([
        `mode ${root}/a.conf 0640`,
      ]);
      expect(readMode('a.conf')).toBe('640');
    });

    it('leaves the file alone when the candidate is not valid', async () => {
      writeFileSync(join(root, 'a.conf'), 'good\n');
      const ran = await runShell(
        `content() { echo bad; }
         valid() { if grep -q bad "$1"; then refuse "It is bad." "Make it good."; fi; }
         ensure_file --validate valid ${root}/a.conf 0644 ${OWNER} content`,
      );
      expect(ran.exitCode).toBe(69);
      expect(ran.facts).toEqual({ reason: 'It is bad.', fix: 'Make it good.' });
      expect(ran.changes).toEqual([]);
      expect(read('a.conf')).toBe('good\n');
    });

    it('writes nothing when the function that prints the content fails in the middle', async () => {
      const ran = await runShell(`content() { echo half; false; echo whole; }
        ensure_file ${root}/a.conf 0644 ${OWNER} content`);
      expect(ran.exitCode).toBe(1);
      expect(readdirSync(root)).toEqual([]);
    });

    it('limits the length of the diff', async () => {
      const ran = await runShell(`content() { seq 500; }; ensure_file ${root}/a 0644 ${OWNER} content`, {
        mode: 'check',
      });
      expect(ran.diff.length).toBeLessThan(70);
      expect(ran.diff.at(-1)).toMatch(/^\[\d+ more lines\]$/);
    });
  });

  describe('ensure_dir', () => {
    it('makes a directory once, and refuses a file in its place', async () => {
      const body = `ensure_dir ${root}/x/y 0750 ${OWNER}`;
      expect((await runShell(body, { mode: 'check' })).changes).toHaveLength(1);
      expect(existsSync(join(root, 'x'))).toBe(false);
      expect((await runShell(body)).changes).toHaveLength(1);
      expect(readMode('x/y')).toBe('750');
      expect((await runShell(body)).changes).toEqual([]);
      writeFileSync(join(root, 'z'), '');
      expect((await runShell(`ensure_dir ${root}/z 0750 ${OWNER}`)).exitCode).toBe(69);
    });
  });

  describe('ensure_service', () => {
    /** A systemctl that keeps its state in files: the machine of the test has its own services. */
    function fakeSystemctl(): string {
      mkdirSync(join(root, 'bin'));
      const program = `#!/bin/bash
        for word; do case $word in --*) ;; *) words+=("$word") ;; esac; done
        verb=\${words[0]} unit=\${words[1]:-}
        case $verb in
          is-enabled | is-active) [[ -e ${root}/$unit.\${verb#is-} ]] ;;
          enable) touch ${root}/$unit.enabled ;;
          start)
            if [[ $unit == slow.* ]]; then (sleep 0.5; touch ${root}/$unit.active) >/dev/null 2>&1 & exit 1; fi
            touch ${root}/$unit.active
            ;;
          reset-failed) ;;
          show) if [[ $* == *InvocationID* ]]; then cat ${root}/invocation; else echo no; fi ;;
          *) echo "$verb $unit" >>${root}/calls ;;
        esac\n`;
      writeFileSync(join(root, 'bin/systemctl'), program, { mode: 0o755 });
      return `${root}/bin:${process.env.PATH ?? ''}`;
    }
    const needs = ['lib.sh', 'system.sh'];

    it('enables and starts once, and touches a running unit only when its configuration changed', async () => {
      const path = fakeSystemctl();
      const body = 'ensure_service a.service';
      const wanted = ['service a.service enabled', 'service a.service start'];
      expect((await runShell(body, { mode: 'check', needs, path })).changes).toEqual(wanted);
      expect(existsSync(join(root, 'a.service.active'))).toBe(false);
      expect((await runShell(body, { needs, path })).changes).toEqual(wanted);
      expect((await runShell(body, { needs, path })).changes).toEqual([]);
      expect((await runShell(`${body} reload`, { needs, path })).changes).toEqual(['service a.service reload']);
      expect(read('calls')).toBe('reload a.service\n');
    });

    /** Runs the body while the unit `a` is active. `write` changes the unit's file. */
    function runWithUnit(path: string, body: string, mode: 'check' | 'apply' = 'apply') {
      for (const state of ['enabled', 'active']) writeFileSync(join(root, `a.${state}`), '');
      const setup = `PENDING=${root}/pending; write() { ensure_file ${root}/$1 0644 ${OWNER} echo new; }`;
      return runShell(`${setup}; ${body}`, { mode, needs, path });
    }

    it('restarts a unit whose file has changed, even if the script was cut off after the change', async () => {
      const path = fakeSystemctl();
      const files = 'with_restart a write first; with_reload a write second';
      const planned = await runWithUnit(path, `${files}; ensure_service a`, 'check');
      expect([planned.changes.at(-1), existsSync(join(root, 'pending'))]).toEqual(['service a restart', false]);
      await runWithUnit(path, files);
      expect((await runWithUnit(path, `${files}; ensure_service a`)).changes).toEqual(['service a restart']);
      expect((await runWithUnit(path, `${files}; ensure_service a`)).changes).toEqual([]);
    });

    it('reports a restart that a deploy must not do, until anybody has restarted the unit', async () => {
      const path = fakeSystemctl();
      const deploy = 'with_later_restart a write first; ensure_service a; report_later_restart a';
      writeFileSync(join(root, 'invocation'), 'one');
      expect((await runWithUnit(path, deploy)).changes.at(-1)).toMatch('only after a restart');
      expect(await runWithUnit(path, deploy)).toMatchObject({ changes: [], facts: { 'restart-needed': 'a' } });
      writeFileSync(join(root, 'invocation'), 'two');
      expect([(await runWithUnit(path, deploy)).output, existsSync(join(root, 'calls'))]).toEqual(['', false]);
    });

    it('fails when a unit does not start, unless START_SECONDS lets systemd try again', async () => {
      const path = fakeSystemctl();
      const { facts } = await runShell('ensure_service slow.service', { needs, path });
      expect(facts.reason).toBe('slow.service did not start.');
      const patient = await runShell('START_SECONDS=10; ensure_service slow.two', { needs, path });
      expect([patient.exitCode, existsSync(join(root, 'slow.two.active'))]).toEqual([0, true]);
    });
  });

  it('leaves a directory behind a symbolic link alone when its mode is right', async () => {
    const make = `mkdir -m 0750 ${root}/volume; ln -s volume ${root}/data`;
    const ran = await runShell(`${make}; ensure_dir ${root}/data 0750 "$(stat -c %U:%G ${root}/volume)"`);
    expect([ran.exitCode, ran.changes]).toEqual([0, []]);
  });

  it('refuses an unknown mode', async () => {
    expect((await runShell('true', { mode: 'other' as 'read' })).exitCode).toBe(64);
  });

  it('waits for a condition, but not longer than its deadline', async () => {
    const body = `wait_for 5 test -e ${root}/there; if ! wait_for 1 false; then fact late yes; fi`;
    const running = runShell(body);
    writeFileSync(join(root, 'there'), '');
    expect((await running).facts.late).toBe('yes');
  });

  it('prints lines that the protocol can parse, whatever the values contain', async () => {
    const text = fc.string({ maxLength: 30 }).filter((value) => !/[\0'\r]/.test(value));
    await fc.assert(
      fc.asyncProperty(text, text, async (value, words) => {
        const body = `check an-id pass '${value}' '${words}'; fact a-key '${words}'; change kind /target '${words}'`;
        const ran = await runShell(body, { mode: 'check' });
        expect(ran.lines.map((line) => line.kind)).toEqual(['check', 'fact', 'change']);
      }),
      { numRuns: 25 },
    );
  });

  it('removes its temporary files', async () => {
    await runShell(`scratch_directory; fact at "$SCRATCH_DIRECTORY"; touch "$SCRATCH_DIRECTORY/x"`).then((ran) => {
      expect(ran.facts.at).toMatch(/keybuzz/);
      expect(existsSync(ran.facts.at ?? '/')).toBe(false);
    });
  });
});
