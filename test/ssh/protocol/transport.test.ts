import { spawnSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { Secret } from '../../../src/core/secret.ts';
import { buildRead, wrap, type Transport } from '../../../src/ssh/protocol/transport.ts';
import { describeWith } from '../../helpers/tools.ts';
import { assemble, assembleText } from '../assemble.ts';
import { unframe } from './unframe.ts';

const request = { inputs: {}, mode: 'read' as const, secrets: [] as Secret[], timeoutSeconds: 30 };

/** `setsid` makes the shell a process group leader, as sshd does: only then does it run the script itself. */
const SHELLS: [way: string, shell: string[]][] = [
  ['in the login shell', ['setsid', '--wait', 'bash']],
  ['in a bash of its own', ['bash']],
  ['in a bash of its own below another login shell', ['setsid', '--wait', 'dash']],
];

describe.each(SHELLS)('a script for a channel, %s', (way, [program = '', ...before]) => {
  /** Like sshd: passes the command line to the login shell, and the text to its stdin. */
  function run({ command, stdin }: Transport, more: { length?: number; env?: Record<string, string> } = {}) {
    const ran = spawnSync(program, [...before, '-c', command], {
      input: stdin.slice(0, more.length ?? stdin.length),
      // bash may read ~/.bashrc if its stdin is a socket, as under sshd. Here there is none.
      env: { ...process.env, HOME: '/nonexistent', ...more.env },
      // A script in its own session would outlive ours.
      timeout: 60_000,
    });
    return { code: ran.status, signal: ran.signal, stdout: unframe(ran.stdout) };
  }
  let directory: string;
  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'keybuzz-transport-'));
  });
  afterAll(() => rm(directory, { recursive: true }));

  it('gets its inputs and mode, and returns its exit code', () => {
    const script = assemble(`printf '<%s>' "$KEYBUZZ_MODE" "$TEXT" "\${LIST[@]}" "\${NONE[@]}"\nexit 7`);
    const { code, stdout } = run(
      buildRead({ ...request, script, inputs: { TEXT: 'a b', LIST: ['$(id)', "it's", ''], NONE: [] } }),
    );
    expect({ code, stdout }).toEqual({ code: 7, stdout: "<read><a b><$(id)><it's><>" });
  });

  it('is not consumed by a program in it that reads stdin', () => {
    const script = assemble('cat\nhead -c 10\necho whole');
    expect(run(buildRead({ ...request, script }))).toMatchObject({ code: 0, stdout: 'whole\n' });
  });

  it('does nothing if it is truncated anywhere', () => {
    const mark = join(directory, 'mark');
    const script = assemble(`touch ${mark}`);
    const secrets = [new Secret('TOKEN', 'x; touch "$mark"')];
    const transport = buildRead({ ...request, script, secrets });
    const whole = transport.stdin.length;
    // Near the end, single bytes decide whether the script runs.
    for (let length = 0; length < whole; length += length < whole - 30 ? 31 : 1) {
      run(transport, { length });
      expect({ length, hasRun: existsSync(mark) }).toEqual({ length, hasRun: false });
    }
    run(transport);
    expect(existsSync(mark)).toBe(true);
  });

  it('gets secrets as variables that are not exported, even if they were before', () => {
    const value = `p'a"s$(id)s\\ \`w\``;
    const script = assemble('printf %s "$PROBE_PASSWORD"\nenv | grep -c PROBE_PASSWORD || true');
    const transport = buildRead({ ...request, script, secrets: [new Secret('PROBE_PASSWORD', value)] });
    const { stdout } = run(transport, { env: { PROBE_PASSWORD: 'from the environment' } });
    expect(stdout).toBe(`${value}0\n`);
    expect(transport.command).not.toContain('pass');
  });

  it('is terminated by the host after its time limit, with exit code 124', () => {
    const script = assemble('sleep 30');
    expect(run(buildRead({ ...request, script, timeoutSeconds: 1 })).code).toBe(124);
  });

  it('runs in the expected shell', () => {
    const { stdout } = run(buildRead({ ...request, script: assemble('echo "$BASH_SUBSHELL"') }));
    expect(stdout).toBe(way === 'in the login shell' ? '1\n' : '0\n');
  });

  it('is terminated together with its child processes', () => {
    const script = assemble('sleep 30 &\necho $!\nsleep 30');
    const { code, stdout } = run(buildRead({ ...request, script, timeoutSeconds: 1 }));
    expect(code).toBe(124);
    expect(existsSync(`/proc/${Number(stdout)}/exe`)).toBe(false);
  });

  it('is killed some time after its limit if it ignores SIGTERM', () => {
    const script = assemble(`trap '' TERM\necho begun\nsleep 30; sleep 30`);
    const ran = run(buildRead({ ...request, script, timeoutSeconds: 1 }));
    expect(ran.stdout).toBe('begun\n');
    expect(ran.code === 137 || ran.signal === 'SIGKILL').toBe(true);
  });

  it('can wait for its own children, and runs its traps', () => {
    const script = assemble(`trap 'echo cleaned' EXIT\n(sleep 0.2; echo child) &\nwait\necho parent\nexit 3`);
    const { code, stdout } = run(buildRead({ ...request, script }));
    expect({ code, stdout }).toEqual({ code: 3, stdout: 'child\nparent\ncleaned\n' });
  });

  it('may contain more than ASCII', () => {
    const script = assemble(`printf '%s' 'größe → 5 €' "\${#LETTER}"`);
    const ran = run(buildRead({ ...request, script, inputs: { LETTER: 'é' } }), { env: { LC_ALL: 'C.UTF-8' } });
    expect(ran).toMatchObject({ code: 0, stdout: 'größe → 5 €2' });
  });

  it('does not run in a modified shell', () => {
    const script = assemble('shopt -q nullglob && echo odd\nfalse() { :; }\nls() { echo ours; }\nls');
    const odd = { BASH_ENV: join(directory, 'odd.bash') };
    writeFileSync(odd.BASH_ENV, 'shopt -s nullglob\nprintf() { echo theirs; }\n');
    const ran = run(buildRead({ ...request, script }), { env: odd });
    expect(ran).toMatchObject({ code: 0, stdout: 'ours\n' });
  });

  it('keeps stdout and stderr in order', () => {
    const script = assemble('echo one\necho two >&2\necho three');
    expect(run(buildRead({ ...request, script })).stdout).toBe('one\ntwo\nthree\n');
  });

  it('can be as long as all shared shell together', async () => {
    const padding = `# ${'x'.repeat(98)}\n`.repeat(2_000);
    const file = join(directory, 'long');
    await writeFile(file, '');
    const script = assembleText(`${padding}main() { echo ran >${file}; }\nmain "$@" </dev/null\n`);
    expect(run(buildRead({ ...request, script })).code).toBe(0);
    expect(await readFile(file, 'utf8')).toBe('ran\n');
  });
});

describeWith(
  'zsh',
  'fish',
  'tcsh',
)('a login shell other than bash', () => {
  it.each([
    ['zsh', '-f'],
    ['fish', '--no-config'],
    ['tcsh', '-f'],
  ])('runs reads and control scripts with their inputs and arguments: %s', (shell, withoutConfig) => {
    const script = assemble(`printf '<%s>' "\${LIST[@]}" "$@"\nexit 7`);
    const args = ["it's!x", 'a\\\\b\nc'];
    for (const { command, stdin } of [
      buildRead({ ...request, script, inputs: { LIST: args } }),
      wrap(script.text, args),
    ]) {
      const ran = spawnSync(shell, [withoutConfig, '-c', command], { input: stdin });
      expect([ran.status, unframe(ran.stdout)]).toEqual([7, `<${args.join('><')}>`]);
    }
  });
});

describe('a script that must not be sent', () => {
  it.each([
    ['main() { :; }\nmain\n'],
    ['main() { :; }\nmain "$@" </dev/null'],
    ['main() { :; }\nmain "$@" </dev/null\necho more\n'],
    ['main() { :; }\n# \0\nmain "$@" </dev/null\n'],
  ])('is refused if its text is %j', (text) => {
    expect(() => buildRead({ ...request, script: assembleText(text) })).toThrow(
      expect.objectContaining({ code: 'KEYBUZZ_SCRIPT_DEFECT' }),
    );
  });

  it('is refused if its text differs from the planned one', () => {
    const script = { ...assemble('true'), hash: assemble('false').hash };
    expect(() => buildRead({ ...request, script })).toThrow(/has changed since the plan/);
  });

  it.each(['PATH', 'IFS', 'BASH_ENV', 'LD_PRELOAD', 'KEYBUZZ_MODE', 'lower', 'A B', 'A;id', ''])(
    'is refused with a secret called %j',
    (name) => {
      const secrets = [new Secret(name, 'value')];
      expect(() => buildRead({ ...request, script: assemble('true'), secrets })).toThrow(
        expect.objectContaining({ code: 'KEYBUZZ_SCRIPT_DEFECT' }),
      );
    },
  );

  it.each([0, -1, 1.5, Number.NaN, Infinity])('is refused with a time limit of %p seconds', (timeoutSeconds) => {
    expect(() => buildRead({ ...request, script: assemble('true'), timeoutSeconds })).toThrow(
      /whole number of seconds/,
    );
  });
});
