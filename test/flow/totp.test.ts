import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { Secret as Shared, TOTP } from 'otpauth';
import { BASE_DEPLOYED } from '../../sandbox/fleet/base.ts';
import { MODULES } from '../../src/modules/index.ts';
import { openPlatform, type Platform, type Setup } from '../helpers/platform.ts';
import { hasStopped } from '../helpers/slack/runs.ts';

const STEP_MS = 30_000;
const toJson = (message: object | undefined) => JSON.stringify(message ?? '');

describe('if the policy requires one-time codes', () => {
  let platform: Platform;
  let setup: Setup;

  beforeAll(async () => {
    platform = await openPlatform(MODULES, 'totp: { risks: [disruptive], breakGlass: true, resetBy: [olga] }\n');
  });
  afterAll(() => platform.close());
  beforeEach(async () => {
    for (const host of platform.fleet.world.values()) host.deployed = new Set(BASE_DEPLOYED);
    setup = await platform.openSetup();
    await setup.openBot();
  });
  afterEach(() => setup.close());

  /** Sends a command and waits for an answer with this text. */
  async function answerTo(person: string, command: string, text: string): Promise<string> {
    await setup.slack.person(person).command('#ops', '/keybuzz', command);
    const found = await setup.slack.waitFor(() =>
      setup.slack.ephemerals(person).find((each) => toJson(each).includes(text)),
    );
    return toJson(found);
  }

  const generateCode = (secret: string, steps = 0) =>
    new TOTP({ secret: Shared.fromBase32(secret) }).generate({ timestamp: Date.now() + steps * STEP_MS });

  /** Enrolls with the current code, so that the next one is unused, even if its time has begun. */
  async function enroll(login: string): Promise<string> {
    const { secret = '' } = (await setup.type(login, 'totp', 'enroll')).reply ?? {};
    await setup.type(login, 'totp', 'confirm', generateCode(secret));
    return secret;
  }

  it('approving a run of such a risk needs one, in Slack and the terminal', async () => {
    const secret = await enroll('anne');
    const started = await setup.type('olga', 'deploy', 'redis');
    expect(started.exit).toBe(3);
    const request = await setup.withButton(started, 'confirm');
    const approver = setup.slack.person('approver');
    // The trigger is too old for a form, so the answer says what to type.
    await approver.click(request, 'keybuzz_confirm', { triggerAgeMs: 4000 });
    await setup.slack.waitFor(() =>
      setup.slack.ephemerals('approver').find((each) => toJson(each).includes(`approve ${started.runId}`)),
    );
    expect(await setup.type('anne', 'approve', started.runId)).toMatchObject({
      exit: 4,
      error: 'KEYBUZZ_TOTP_REQUIRED',
    });
    await answerTo('approver', `approve ${started.runId} --code ${generateCode(secret, 20)}`, 'Wrong one-time code');
    const code = generateCode(secret, 1);
    const { view: form } = await approver.openModal(request, 'keybuzz_confirm');
    expect((await approver.submitView(form, { code: '12345' })).errors).toHaveProperty('code');
    await approver.submitView(form, { code: `${code.slice(0, 3)} ${code.slice(3)}` });
    await setup.when(started, ({ status }) => status !== 'waiting-approval');
    const events = await setup.engine.events(started.runId);
    expect(events.filter(({ body }) => body.type === 'approval.given')).toHaveLength(1);
    expect(toJson(events)).not.toContain(code);
    await setup.when(started, hasStopped);
  });

  it('break-glass needs one, which works only once', async () => {
    const secret = await enroll('olga');
    const bare = await setup.type('olga', 'deploy', 'redis', '--break-glass', 'it is night');
    expect(bare).toMatchObject({ exit: 4, error: 'KEYBUZZ_TOTP_REQUIRED' });
    const code = generateCode(secret, 1);
    const broke = await setup.type('olga', 'deploy', 'redis', '--code', code, '--break-glass', 'it is night');
    expect(broke.error).toBeUndefined();
    const { command, breakGlass } = await setup.engine.run(broke.runId);
    expect([command, breakGlass?.reason]).toEqual(['deploy redis --break-glass it is night', 'it is night']);
    const again = await setup.type('olga', 'deploy', 'redis', '--code', code, '--break-glass', 'once more');
    expect(again).toMatchObject({ exit: 4, error: 'KEYBUZZ_TOTP_USED' });
  });

  it('a lost secret can be reset by the people in resetBy, with a code of their own, but not by its owner', async () => {
    await enroll('anne');
    expect(await setup.type('anne', 'totp', 'forget', 'anne')).toMatchObject({ exit: 4, error: 'KEYBUZZ_NOT_ALLOWED' });
    const code = generateCode(await enroll('olga'), 1);
    expect((await setup.type('olga', 'totp', 'forget', 'anne')).error).toBe('KEYBUZZ_TOTP_REQUIRED');
    expect((await setup.type('olga', 'totp', 'forget', 'anne', '--code', code)).exit).toBe(0);
    expect(await setup.type('anne', 'totp', 'enroll')).toMatchObject({ exit: 0 });
    await answerTo('approver', 'totp enroll', 'only works in the terminal');
  });
});
