import { expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { runShell } from '../shell.ts';

const MEMBERS = 'redis-01=10.0.0.1 redis-02=10.0.0.2';
const OTHER = '\n# PostgreSQL\nlisten pg\n  bind :5432\n  balance first\n  server db 10.0.0.9:5432 check\n';
const SOUND = `defaults
  option tcp-check
frontend in
  bind *:6379
  tcp-request connection reject unless { src 10.0.0.0/16 }
  default_backend nodes
backend nodes
  tcp-check expect string role:master
  tcp-check expect rstring connected_slaves:[1-9]
  filter trace quiet
  default-server on-marked-down shutdown-sessions
  server a 10.0.0.1:6379 check
  server b redis-02.example.test:6379 check
${OTHER}`;

async function run(body: string, config: string): Promise<string> {
  const needs = ['lib.sh', 'redis.sh', 'entry.sh'];
  return (await runShell(body, { needs, module: 'redis', args: [config], secrets: { REDIS_PASSWORD: 'secret' } }))
    .output;
}

/** Prints nothing for a configuration that is not understood. */
const PRINT_VERDICT = `PYTHON_FILES[entry.py]+='
def test(path, *members):
    try: print(judge(members, [path])[0])
    except LookupError: pass'`;

const judge = async (config: string) =>
  (await run(`${PRINT_VERDICT}; run_python entry.test <(printf %s "$1") ${MEMBERS}`, config)).trim();
const repair = (config: string) => run(`with_our_backend <(printf %s "$1") ${MEMBERS}`, config);

describeWithPython()('entry.sh', () => {
  it.each([
    ['a sound entry', '', '', 'follows'],
    ['a missing node', '10.0.0.1:', '10.0.0.11:', 'lacks-nodes'],
    ['a check by PING', 'role:master', '+PONG # role:master', 'ignores-role'],
    ['a check for replicas', 'expect string', 'expect ! string', 'ignores-role'],
    ['a check that is off', 'option tcp-check', '', 'ignores-role'],
    ['an unchecked server', '6379 check', '6379', 'ignores-role'],
    ['a check that an old primary passes', 'connected_slaves:[1-9]', 'connected_slaves:[0-9]', 'ignores-replicas'],
    ['a check against no replica', 'rstring connected_slaves:[1-9]', '! string connected_slaves:0', 'follows'],
    ['sessions that stay open', 'on-marked-down shutdown-sessions', 'inter 1s', 'keeps-sessions'],
    ['sessions that may hang while they connect', 'filter trace quiet', '', 'keeps-sessions'],
    ['no conditional backend', 'default_backend nodes', 'use_backend nodes if TRUE', ''],
  ])('judges %s', async (_, from, to, verdict) => {
    expect(await judge(SOUND.replace(from, to))).toBe(verdict);
  });

  it('repairs only the backend, and only once', async () => {
    const repaired = await repair(SOUND.replace('role:master', '+PONG'));
    expect(await judge(repaired)).toBe('follows');
    expect(repaired).not.toContain('PONG');
    for (const kept of [OTHER, 'bind *:6379', 'src 10.0.0.0/16']) expect(repaired).toContain(kept);
    expect(await repair(repaired)).toBe(repaired);
  });
});
