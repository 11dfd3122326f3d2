import { afterAll, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { startSlackSandbox, type Message, type SlackSandbox } from '../../sandbox/slack/index.ts';
import { createExecute, type Execute } from '../../src/commands/index.ts';
import { parsePolicy } from '../../src/commands/policy/schema.ts';
import { openBot } from '../bot/bench.ts';
import { createFakeEngine, type FakeEngine } from '../bot/fake-engine.ts';
import * as runs from '../bot/runs.ts';
import { hashScript, inventory, known, modules } from '../commands/fakes.ts';
import { POLICY } from '../helpers/deployment.ts';
import { readable } from '../helpers/slack/messages.ts';
import { openTestApp } from './bolt.ts';
import { ORDINARY } from './payloads.ts';

const { RUN } = runs;
const OTHER = 'gutih-tugad';

/** Executes commands as in production, but records decisions instead of carrying them out. */
function realExecute(engine: FakeEngine, decided: string[]): Execute {
  const record = (what: string) => () => {
    decided.push(what);
    return engine.run(RUN);
  };
  const watched = { ...engine, approve: record('approve'), reject: record('reject'), cancel: record('cancel') };
  const policy = parsePolicy(POLICY, 'policy.yaml', { ...known, modules: ['postgresql', 'redis'] });
  return createExecute({
    inventory,
    modules,
    hashScript,
    policy: () => policy,
    engine: {
      ...watched,
      runs: async () => [await engine.run(RUN)],
      nowMs: () => Date.UTC(2026, 0, 1),
      resume: record('resume'),
      abandon: record('abandon'),
      startRun: record('start') as never,
    },
  });
}

/** A real bot with a fake engine, a run that waits for approval in #ops and another one in #ops-alerts. */
async function openBench(slack?: SlackSandbox) {
  const engine = createFakeEngine();
  const decided: string[] = [];
  const given = slack === undefined ? {} : { slack };
  const bench = await openBot({ engine, execute: realExecute(engine, decided), ...given });
  engine.append(RUN, ...runs.WAITING);
  engine.append(OTHER, runs.deployRequested('C0OPSALERTS'), runs.previewed, {
    ...runs.approvalRequested,
    approval: `${OTHER}-2`,
  } as never);
  const request = await bench.messageWith('keybuzz_approve');
  const elsewhere = await bench.slack.waitFor(() =>
    bench.slack.messages('#ops-alerts').find((message) => readable(message).includes('keybuzz_approve')),
  );
  return { ...bench, decided, request, elsewhere };
}

/** The request with another value and action on its buttons, as a forged click would contain. */
function forged(request: Message, value: string, action = 'keybuzz_approve'): Message {
  const changed = JSON.stringify(request, (key, each: unknown) =>
    key === 'value' && typeof each === 'string' ? value : each,
  );
  return JSON.parse(changed.replaceAll('keybuzz_approve', action)) as Message;
}

const UNKNOWN = 'There is no run';
const OUTDATED = 'The plan has changed';
/** A malformed value is dropped, and a bare `approve` only offers the runs that wait. */
const INVALID = 'Nothing was done yet';
const FOREIGN = "isn't reported in this channel";

describe('a forged button', () => {
  it.each([
    ['for a run that does not exist', 'hivob-zarun hivob-zarun-2', UNKNOWN],
    ["with another run's approval", `${RUN} ${OTHER}-2`, OUTDATED],
    ['with an approval that was never requested', `${RUN} ${RUN}-99`, OUTDATED],
    ['for a run that is reported in another channel', `${OTHER} ${OTHER}-2`, FOREIGN],
    ['without a value', '', INVALID],
    ['with a value of 2000 characters', 'a'.repeat(2000), INVALID],
    ['with another command in it', `${RUN}\ncancel ${RUN}`, INVALID],
    ['with a mention in it', '<!channel> <!channel>', INVALID],
    ['named __proto__', '__proto__ __proto__', INVALID],
    ['named constructor', 'constructor constructor', UNKNOWN],
  ])('%s is refused with the reason and what to do', async (_, value, reason) => {
    const { slack, request, waitForReply, decided, engine } = await openBench();
    await slack.person('approver').click(forged(request, value), 'keybuzz_approve', { stale: true });
    const answer = JSON.stringify((await waitForReply('approver', reason)).blocks);
    expect(answer).toMatch(/\*\\n\S.{8}/);
    expect(answer).not.toContain('<!');
    await engine.idle();
    expect(decided).toEqual([]);
  });

  it.each(['keybuzz_cancel', 'keybuzz_approve'])(
    "%s in another run's channel is refused and logged",
    async (action) => {
      const { slack, elsewhere, waitForReply, decided, engine, connection } = await openBench();
      await slack.person('operator').click(forged(elsewhere, RUN, action), action, { stale: true });
      await waitForReply('operator', FOREIGN);
      expect(connection.log()).toContain(`"user":"U0OPERATOR","run":"${RUN}","channel":"C0OPSALERTS"`);
      await engine.idle();
      expect(decided).toEqual([]);
    },
  );

  it('with another action only does what that action allows', async () => {
    const { slack, request, waitForReply, decided, engine } = await openBench();
    const abandon = 'keybuzz_abandon';
    await slack.person('viewer').click(forged(request, RUN, abandon), abandon, { stale: true });
    await waitForReply('viewer', "You can't abandon run");
    await engine.idle();
    expect(decided).toEqual([]);
  });

  it('is refused because it is forged: the real one works', async () => {
    const { slack, request, decided, engine } = await openBench();
    await slack.person('approver').click(request, 'keybuzz_approve');
    await engine.idle();
    expect(decided).toEqual(['approve']);
  });
});

describe('forged private_metadata', () => {
  const submission = ORDINARY.find((each) => JSON.stringify(each).includes('view_submission')) as { view: object };

  it.each([
    ['for a run that does not exist', 'hivob-zarun', 'KEYBUZZ_RUN_UNKNOWN'],
    ['with an extra command', `${RUN}\napprove ${RUN}`, undefined],
    ['with a flag', '--help', undefined],
    ['that is too long', 'a'.repeat(3000), 'KEYBUZZ_COMMAND_INVALID'],
    ['named __proto__', '__proto__', 'KEYBUZZ_RUN_UNKNOWN'],
    ['that is not a string', { id: 1 } as unknown as string, undefined],
  ])('%s approves nothing', async (_, private_metadata, code) => {
    const ears = await openTestApp();
    await ears.receive({ ...submission, view: { ...submission.view, private_metadata } });
    const engine = createFakeEngine();
    const decided: string[] = [];
    engine.append(RUN, ...runs.WAITING);
    const [interaction] = ears.recorded;
    if (interaction === undefined) throw new Error('nothing was recorded');
    expect(interaction.text).toMatch(/^reject /);
    const identity = { via: 'slack' as const, userId: 'U0APPROVER', teamId: 'T0KEYBUZZ', homeTeam: 'T0KEYBUZZ' };
    const executing = realExecute(engine, decided)(interaction.text, { identity, channel: '', interaction: 'i' });
    const refusal = await executing.then(
      () => undefined,
      (error: unknown) => error,
    );
    if (code !== undefined) expect(refusal).toMatchObject({ code });
    expect(decided.filter((what) => what !== 'reject')).toEqual([]);
  });
});

describe('a person from another company in a shared channel', () => {
  let slack: SlackSandbox;
  beforeEach(async () => {
    const people = ['operator', 'approver', 'approver2', 'viewer'];
    slack = await startSlackSandbox({
      users: [
        ...people.map((name) => ({ id: `U0${name.toUpperCase()}`, name })),
        // The same ID as one of our people: IDs are only unique within a workspace.
        { id: 'U0APPROVER2', name: 'stranger', team_id: 'T0FOREIGN' },
      ],
    });
  });

  it('is not allowed anything, even with the same user ID as somebody in the policy', async () => {
    const { request, waitForReply, decided, engine } = await openBench(slack);
    await slack.person('stranger').click(request, 'keybuzz_approve');
    await waitForReply('stranger', 'Your Slack workspace `T0FOREIGN` has no access');
    await engine.idle();
    expect(decided).toEqual([]);
  });
});

describe('a response_url', () => {
  let ears: Awaited<ReturnType<typeof openTestApp>>;
  beforeAll(async () => {
    ears = await openTestApp();
  });
  afterAll(() => ears.reset());

  it.each([
    'http://169.254.169.254/latest/meta-data/',
    'http://127.0.0.1:6379/',
    'http://127.0.0.1:9@10.0.0.1/',
    'file:///etc/passwd',
    'javascript:alert(1)',
    '//10.0.0.1/x',
    '',
  ])('%j that does not point to Slack is not used', async (response_url) => {
    const { slackUrl } = await import('../../src/bot/connection/response-urls.ts');
    expect(slackUrl(response_url, 'https://slack.com/api/')).toBe('');
    expect(slackUrl(response_url, 'http://127.0.0.1:9/api/')).toBe('');
    expect(await ears.receive({ ...(ORDINARY[0] as object), response_url })).toHaveLength(1);
  });

  it('that points to Slack is used', async () => {
    const { slackUrl } = await import('../../src/bot/connection/response-urls.ts');
    const url = 'https://hooks.slack.com/commands/T0/1/x';
    expect(slackUrl(url, 'https://slack.com/api/')).toBe(url);
    expect(slackUrl('https://hooks.slack.com.evil.example/x', 'https://slack.com/api/')).toBe('');
    expect(slackUrl('https://evilslack.com/x', 'https://slack.com/api/')).toBe('');
    expect(slackUrl('http://hooks.slack.com/x', 'https://slack.com/api/')).toBe('');
  });
});
