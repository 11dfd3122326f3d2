import { describe, expect, it } from '@jest/globals';
import { BusyError, CommandError, ConfigError, ExternalError, RefusedError } from '../../src/core/errors.ts';
import type { RunState } from '../../src/jobs/index.ts';
import type { Step } from '../../src/modules/contract/plan.ts';
import { checksStep } from '../../src/modules/shared/steps.ts';
import type { Reply } from '../../src/presenters/reply.ts';
import { runTerminal } from '../../src/terminal/main.ts';
import { askAnne } from '../helpers/slack/approvers.ts';
import { ENDED_OK, PLAIN, runState, stepState, WAITING } from './fixtures.ts';

interface Situation {
  reply?: Reply;
  error?: Error;
  states?: RunState[];
  hasWorker?: boolean;
}

async function type(args: string[], situation: Situation) {
  const out: string[] = [];
  const errors: string[] = [];
  const texts: string[] = [];
  const code = await runTerminal(args, {
    execute(text) {
      texts.push(text);
      if (situation.error !== undefined) return Promise.reject(situation.error);
      return Promise.resolve(situation.reply ?? { kind: 'runs', runs: [] });
    },
    engine: {
      // oxlint-disable-next-line typescript/require-await -- the interface is asynchronous, this fake is not
      async *watch() {
        yield* situation.states ?? [];
      },
      hasWorker: () => Promise.resolve(situation.hasWorker ?? true),
    },
    findApprovers: askAnne,
    write: (text) => out.push(text),
    writeError: (text) => errors.push(text),
    style: { ...PLAIN, columns: Infinity },
    signal: new AbortController().signal,
  });
  return { code, out: out.join(''), errors: errors.join(''), text: texts[0] };
}

const started: Reply = { kind: 'started', state: runState(), duplicate: false };
const STATUS_PLAN = {
  title: 'status redis',
  verb: 'status',
  subject: 'redis',
  module: 'redis',
  steps: [checksStep('checks', 'Check', [], 0)],
  locks: [],
};
const sick = stepState('checks', {
  status: 'ok',
  checks: [{ check: 'quorum', answer: 'unknown', value: '', text: 'no answer' }],
});

describe('exit codes', () => {
  it.each<[string, number, Situation]>([
    ['0 for an answer', 0, {}],
    ['0 for a run that ended well', 0, { reply: started, states: [runState(), runState(ENDED_OK)] }],
    [
      '1 for a run that ended well with an unknown check',
      1,
      { reply: started, states: [runState({ ...ENDED_OK, plan: STATUS_PLAN, steps: [sick] })] },
    ],
    ['1 for a paused run', 1, { reply: started, states: [runState({ status: 'paused' })] }],
    ['2 for wrong use', 2, { error: new CommandError('No.', { code: 'KEYBUZZ_X', fix: '' }) }],
    ['3 for a run that waits for approval', 3, { reply: started, states: [runState(WAITING)] }],
    ['4 for a refusal', 4, { error: new RefusedError('No.', { code: 'KEYBUZZ_X', fix: '' }) }],
    [
      '4 for a rejected run',
      4,
      { reply: started, states: [runState({ ...ENDED_OK, ending: { ending: 'rejected', reason: '', fix: '' } })] },
    ],
    ['1 when Redis is away', 1, { error: new ExternalError('No.', { code: 'KEYBUZZ_X', fix: '' }) }],
    ['1 when somebody else holds it', 1, { error: new BusyError('No.', { code: 'KEYBUZZ_X', fix: '' }) }],
    ['1 for a defect', 1, { error: new Error('boom') }],
    ['78 for a bad inventory', 78, { error: new ConfigError('No.', { code: 'KEYBUZZ_X', fix: '' }) }],
  ])('is %s, with and without --json', async (_name, code, situation) => {
    expect((await type(['status'], situation)).code).toBe(code);
    const json = await type(['status', '--json'], situation);
    expect(json.code).toBe(code);
    expect(JSON.parse(json.out)).toMatchObject({ format: 1, exit: code });
    expect(json.errors).toBe('');
  });
});

describe('runTerminal', () => {
  it('follows a run to its end', async () => {
    const startedAt = '2026-03-01T13:00:00.000Z';
    const step = stepState('install', { status: 'running', startedAt });
    const done = stepState('install', { status: 'ok', startedAt, endedAt: '2026-03-01T13:00:05.000Z' });
    const states = [runState({ status: 'running', steps: [step] }), runState({ ...ENDED_OK, steps: [done] })];
    const { out } = await type(['deploy', 'redis'], { reply: started, states });
    expect(out).toMatch(/^Started deploy redis \(dapod-kivag\)\n✓ Install Redis in 5 s\n\n✓ redis is up to date/);
  });

  it('says what to type and who may approve when a run waits for approval', async () => {
    const { out } = await type(['deploy', 'redis'], { reply: started, states: [runState(WAITING)] });
    expect(out).toContain('Approve: keybuzz approve dapod-kivag');
    expect(out).toContain('Anne Approver');
  });

  it('follows a run that was approved here', async () => {
    const reply: Reply = { kind: 'decided', state: runState({ status: 'waiting-locks' }), decision: 'approved' };
    const { code, out } = await type(['approve', 'dapod-kivag'], { reply, states: [runState(ENDED_OK)] });
    expect(code).toBe(0);
    expect(out).toContain('Approved deploy redis');
  });

  it('says that a run waits for a worker, and how to start one', async () => {
    const situation = { reply: started, states: [runState(ENDED_OK)], hasWorker: false };
    for (const args of [[], ['--detach'], ['--json']])
      expect((await type(['deploy', 'redis', ...args], situation)).errors).toMatch(
        /^No worker is running.*\n.*keybuzz worker/,
      );
    expect((await type(['runs'], { hasWorker: false })).errors).toBe('');
  });

  it('answers `status` with the state alone, and with --checks with all checks, failed ones first', async () => {
    const plan = STATUS_PLAN;
    const checks = [
      { check: 'one-primary', answer: 'pass' as const, value: 'redis-01', text: 'redis-01 is the only primary' },
      {
        check: 'persistence',
        answer: 'fail' as const,
        value: '2/3',
        count: { ok: 2, of: 3 },
        text: 'no space left on redis-03',
      },
    ];
    const steps = [stepState('checks', { status: 'ok', checks })];
    const reply: Reply = { kind: 'started', state: runState({ plan }), duplicate: false };
    const situation = { reply, states: [runState({ ...ENDED_OK, plan, steps })] };
    const short = (await type(['status', 'redis'], situation)).out;
    expect(short).toMatch(/^! Redis is degraded: .*\n/);
    expect(short).toMatch(/\nAll 2 checks: keybuzz status redis --checks\n$/);
    const { code, out } = await type(['status', 'redis', '--checks'], situation);
    expect(code).toBe(1);
    expect(out).toMatch(/^Redis: 1 of 2 checks passed\n\n✗ Persistence works: .*\n✓ One primary: /);
  });

  it('ends `plan` with the next command, and shows a long diff with --diff', async () => {
    const { preview } = WAITING;
    if (preview === undefined) throw new Error('no plan');
    const text = Array.from({ length: 30 }, (_, line) => `+line ${line}`).join('\n');
    const planned = { command: 'plan redis', previewOnly: true } as const;
    const reply: Reply = { kind: 'started', state: runState(planned), duplicate: false };
    const diffs = [{ host: 'redis-01', step: 'install', target: '/etc/redis/redis.conf', text }];
    const plan = {
      ...runState().plan,
      steps: [
        {
          kind: 'force-unlock',
          id: 'install',
          title: '',
          risk: 'safe',
          lock: '',
          places: [],
          targets: [],
          onlyChanged: false,
        } satisfies Step,
      ],
    };
    const states = [runState({ ...ENDED_OK, ...planned, plan, preview: { ...preview, diffs } })];
    const { out } = await type(['plan', 'redis'], { reply, states });
    expect(out).toMatch(/^Plan: 1 change on 1 host\n/);
    expect(out).toMatch(/\nApply: keybuzz deploy redis {4}Full diff: keybuzz plan redis --diff\n$/);
    expect(out).not.toContain('+line 29');
    expect((await type(['plan', 'redis', '--diff'], { reply, states })).out).toContain('+line 29');
  });

  it('prints the events of `audit export`, and nothing else', async () => {
    const lines = ['{"seq":1}', '{"seq":2}'];
    const reply: Reply = { kind: 'audit-export', title: '', since: '2026-03-01T13:00:00.000Z', lines, isCut: false };
    expect(await type(['audit', 'export'], { reply })).toMatchObject({ out: '{"seq":1}\n{"seq":2}\n', errors: '' });
  });

  it('shows the output of a script in words', async () => {
    const text =
      '::progress 1/2 Redis\n::change package redis-server 7.0.15\n::change file /etc/a sha256:1f\nSetting up';
    const state = runState({ steps: [stepState('install')] });
    const reply: Reply = { kind: 'logs', state, step: 'install', host: 'redis-01', text };
    expect((await type(['logs', 'dapod-kivag'], { reply })).out).toBe(
      `redis-01: Install Redis

  [1/2] Redis
  Changed package redis-server: 7.0.15
  Changed file /etc/a
  Setting up
`,
    );
  });

  it('returns at once with --detach', async () => {
    const { code, out, text } = await type(['deploy', 'redis', '--detach'], {
      reply: started,
      states: [runState(WAITING)],
    });
    expect(code).toBe(0);
    expect(text).toBe('deploy redis');
    expect(out).toContain('See it: keybuzz runs dapod-kivag');
  });

  it('says that the run goes on when the person stops watching', async () => {
    const { code, out } = await type(['deploy', 'redis'], { reply: started, states: [runState()] });
    expect(code).toBe(130);
    expect(out).toContain('The run continues without you. See it: keybuzz runs dapod-kivag');
  });

  it('keeps an argument with spaces and quotes whole', async () => {
    expect((await type(['reject', 'dapod-kivag', 'not "now"'], {})).text).toBe('reject dapod-kivag "not \\"now\\""');
  });

  it('puts the last state into the JSON document', async () => {
    const { out } = await type(['deploy', 'redis', '--json'], {
      reply: started,
      states: [runState(), runState(ENDED_OK)],
    });
    expect(JSON.parse(out)).toMatchObject({ reply: { kind: 'started', state: { ending: { ending: 'ok' } } } });
  });

  it('puts an error into the JSON document', async () => {
    const error = new CommandError('No such verb.', { code: 'KEYBUZZ_VERB', fix: 'Type help.' });
    const { out } = await type(['stauts', '--json'], { error });
    expect(JSON.parse(out)).toEqual({
      format: 1,
      exit: 2,
      error: { code: 'KEYBUZZ_VERB', message: 'No such verb.', fix: 'Type help.' },
    });
  });
});
