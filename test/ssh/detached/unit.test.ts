import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { Secret } from '../../../src/core/secret.ts';
import { parseAnswer } from '../../../src/ssh/detached/control-script.ts';
import { endingOfReply, parseFollowReply } from '../../../src/ssh/detached/exit-status.ts';
import { buildKeyVariables, buildWork } from '../../../src/ssh/detached/unit.ts';
import { formatDirectoryName, formatUnitName } from '../../../src/ssh/index.ts';
import { buildSecretAssignments } from '../../../src/ssh/protocol/transport.ts';
import { bash } from '../bash.ts';

const key = { run: 'brave-otter', step: 'deploy-server', attempt: 2 };
const target = { host: 'redis-01', address: '10.0.0.123', port: 22, user: 'root' };

describe('the names of detached work', () => {
  it('consist of run, step and attempt', () => {
    expect(formatDirectoryName(key)).toBe('brave-otter.deploy-server.2');
    expect(formatUnitName(key)).toBe('keybuzz-brave-otter.deploy-server.2.service');
  });

  it('are unique for each key, even if hyphens are ambiguous', () => {
    const part = fc.stringMatching(/^[ab](-?[ab]){0,4}$/);
    const keys = fc.record({ run: part, step: part, attempt: fc.integer({ min: 1, max: 12 }) });
    fc.assert(
      fc.property(keys, keys, (one, other) => {
        const isSame = JSON.stringify(one) === JSON.stringify(other);
        expect(formatUnitName(one) === formatUnitName(other)).toBe(isSame);
      }),
    );
  });

  it.each([
    { ...key, run: '../etc' },
    { ...key, run: '' },
    { ...key, step: 'a b' },
    { ...key, step: '-x' },
    { ...key, step: 'A' },
    { ...key, attempt: 0 },
    { ...key, attempt: 1.5 },
  ])('are refused for %j', (bad) => {
    expect(() => formatDirectoryName(bad)).toThrow(expect.objectContaining({ code: 'KEYBUZZ_SCRIPT_DEFECT' }));
  });
});

describe('the script of a unit', () => {
  it('is valid bash for any inputs', () => {
    fc.assert(
      fc.property(fc.array(fc.string({ unit: 'binary' }).filter((text) => !text.includes('\0'))), (texts) => {
        expect(bash(['-n', '-s'], buildWork(key, { LIST: texts }, true))).toEqual({ code: 0, stdout: '', stderr: '' });
      }),
      { numRuns: 15 },
    );
  });

  it('loads secrets only if there are some', () => {
    expect(buildWork(key, {}, false)).not.toContain('The credentials for this step');
    expect(buildWork(key, {}, true)).toContain('The credentials for this step');
  });

  it('does not run the work if its secrets are missing', () => {
    const text = buildWork(key, {}, true);
    const { code, stdout } = bash(['-c', text, 'work', 'run'], '');
    expect({ code, said: stdout.split('\n')[0] }).toEqual({
      code: 69,
      said: '::fact reason The credentials for this step did not reach the host.',
    });
  });

  it('gets the directory and unit as variables', () => {
    const { stdout } = bash(['-s'], `${buildKeyVariables(key)}echo "$DIR $UNIT"`);
    expect(stdout).toBe(
      '/var/lib/keybuzz/runs/brave-otter.deploy-server.2 keybuzz-brave-otter.deploy-server.2.service\n',
    );
  });

  it('gets secrets unchanged, including quotes and newlines', () => {
    const value = 'a\'b"c\n$(id) `id` \\ é';
    expect(bash(['-s'], `${buildSecretAssignments([new Secret('A_KEY', value)])}printf %s "$A_KEY"`).stdout).toBe(
      value,
    );
  });
});

describe('the answer line of a host', () => {
  it('is found after what a background job of the login shell prints, and keeps the bytes after it', () => {
    const output = Buffer.from('3 updates\n::answer done 1\n::answer of the work\n');
    expect(parseAnswer(output)).toEqual({ words: ['done', '1'], rest: Buffer.from('::answer of the work\n') });
  });

  it('does not count until it is complete', () => {
    expect(parseAnswer(Buffer.from('::answer fenced redis 1')).words).toBeUndefined();
  });

  it.each(['', 'done', 'done 1 0 1 a b c', 'odd 1 0 1 a b c d', 'done -1 0 1 a b c d'])(
    'is refused if it is %j',
    (words) => expect(parseFollowReply(words.split(' '))).toBeUndefined(),
  );
});

describe('the end of detached work', () => {
  const end = (state: string, result: string) => {
    const answer = parseFollowReply([state, '10', '0', '10', ...result.split(' ')]);
    if (!answer) throw new Error(`the answer ${result} was not understood`);
    return endingOfReply(answer, target);
  };

  const describeEnding = (state: string, result: string) => {
    const ending = end(state, result);
    if (ending === 'running') throw new Error('it still runs');
    return ending;
  };

  it.each([
    ['success exited 0 running', 'ok', 0, ''],
    ['success exited 0 stopping', 'ok', 0, ''],
    ['exit-code exited 7 running', 'failed', 7, 'KEYBUZZ_SCRIPT_FAILED'],
    ['exit-code exited 75 degraded', 'failed', 75, 'KEYBUZZ_SCRIPT_BUSY'],
    ['success killed TERM running', 'failed', null, 'KEYBUZZ_SCRIPT_KILLED'],
    ['success killed TERM stopping', 'unknown', null, 'KEYBUZZ_HOST_REBOOTED'],
    ['signal killed KILL running', 'failed', null, 'KEYBUZZ_SCRIPT_KILLED'],
    ['core-dump dumped SEGV running', 'failed', null, 'KEYBUZZ_SCRIPT_KILLED'],
    ['oom-kill killed KILL running', 'failed', null, 'KEYBUZZ_SCRIPT_KILLED'],
    ['timeout killed TERM running', 'failed', 124, 'KEYBUZZ_SCRIPT_TIMEOUT'],
    ['timeout exited 0 running', 'failed', 124, 'KEYBUZZ_SCRIPT_TIMEOUT'],
    ['oom-kill exited 0 running', 'failed', null, 'KEYBUZZ_SCRIPT_KILLED'],
    ['resources none none running', 'failed', null, 'KEYBUZZ_SCRIPT_KILLED'],
    ['refused none 0 none', 'failed', null, 'KEYBUZZ_WORK_NOT_STARTED'],
    ['exit-code exited none running', 'failed', null, 'KEYBUZZ_SCRIPT_KILLED'],
    ['success exited 1e999 running', 'failed', null, 'KEYBUZZ_SCRIPT_KILLED'],
  ])('is for the result %j: %s', (result, ...expected) => {
    const { outcome, exitCode, code } = describeEnding('done', result);
    expect([outcome, exitCode, code]).toEqual(expected);
  });

  it.each([
    ['rebooted', 'KEYBUZZ_HOST_REBOOTED'],
    ['lost', 'KEYBUZZ_WORK_LOST'],
    ['prepared', 'KEYBUZZ_WORK_NOT_STARTED'],
    ['absent', 'KEYBUZZ_WORK_NOT_STARTED'],
    ['unsafe', 'KEYBUZZ_HOST_ANSWER_MISSING'],
    ['unknown', 'KEYBUZZ_HOST_ANSWER_MISSING'],
  ])('is unknown in the state %s', (state, code) => {
    expect(describeEnding(state, 'none none none none')).toMatchObject({ outcome: 'unknown', exitCode: null, code });
  });

  it('is unknown while it is running', () => {
    expect(end('running', 'none none none none')).toBe('running');
  });
});
