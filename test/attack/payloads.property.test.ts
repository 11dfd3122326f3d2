import { afterEach, beforeAll, describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { readConfirmForm } from '../../src/bot/views/modals.ts';
import { parse } from '../../src/commands/grammar/parse.ts';
import { buildGrammar } from '../../src/commands/verbs/index.ts';
import { personOfSlack } from '../../src/commands/policy/rules.ts';
import { CommandError } from '../../src/core/errors.ts';
import type { Interaction } from '../../src/jobs/index.ts';
import { inventory, modules, policy } from '../commands/fakes.ts';
import { openTestApp, type TestApp, type SlackCall } from './bolt.ts';
import { chooseParameters, TIMEOUT_MS } from './inputs.ts';
import { ORDINARY, payload } from './payloads.ts';
import { assertMessage, assertMrkdwn } from './safe.ts';

const vocabulary = buildGrammar(inventory.hosts, modules);

let app: TestApp;
beforeAll(async () => {
  app = await openTestApp();
});
afterEach(() => app.reset());

/** A recorded interaction is something that a person could have typed, and fits into Redis and the log. */
function assertInteraction({ key, userId, teamId, channel, text }: Interaction): void {
  for (const each of [userId, teamId, channel]) expect(each).toMatch(/^[A-Z0-9]{0,40}$/);
  expect(key.length).toBeLessThanOrEqual(300);
  expect(text.length).toBeLessThanOrEqual(5000);
  expect(text).not.toMatch(/\p{Surrogate}/u);
  personOfSlack(policy, userId, teamId);
  try {
    parse(text, vocabulary);
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
  }
}

function assertAck(ack: unknown): void {
  const { text, errors } = (ack ?? {}) as { text?: unknown; errors?: Record<string, string> };
  if (typeof text === 'string') assertMrkdwn(text);
  for (const problem of Object.values(errors ?? {})) assertMrkdwn(problem);
}

/** Calls to Slack only use known methods and contain only plain text. */
function assertSent({ method, form }: SlackCall): void {
  expect(['chat.postEphemeral', 'views.open', 'auth.test']).toContain(method);
  const blocks = form.get('blocks');
  if (blocks !== null) assertMessage({ text: form.get('text') ?? '', blocks: JSON.parse(blocks) as never });
}

describe('any payload from Slack', () => {
  it(
    'is acked once, does not crash the bot, and records only what a person could have typed',
    async () => {
      await fc.assert(
        fc.asyncProperty(payload, async (body) => {
          app.reset();
          const acks = await app.receive(body);
          expect(acks).toHaveLength(1);
          acks.forEach(assertAck);
          app.recorded.forEach(assertInteraction);
          app.sent.forEach(assertSent);
          expect(({} as { id?: string }).id).toBeUndefined();
        }),
        chooseParameters('slack payloads'),
      );
    },
    TIMEOUT_MS,
  );

  it('is handled if it is valid', async () => {
    for (const body of ORDINARY) expect(await app.receive(body)).toHaveLength(1);
    expect(app.recorded.map(({ text }) => text)).toEqual(
      expect.arrayContaining(['deploy redis', 'approve lusab-babad lusab-babad-2', 'reject lusab-babad no']),
    );
  });

  it("is escaped where a form's error repeats it", () => {
    const result = readConfirmForm('run approval <!channel>\u202e', { name: 'redis', code: undefined });
    expect(result).toEqual({ problem: 'Type &lt;!channel&gt;' });
  });

  it.each([undefined, null, '', 0, [], 'x', [[]]])('is acked when its body is %j', async (body) => {
    expect(await app.receive(body)).toHaveLength(1);
    expect(app.recorded).toEqual([]);
  });
});
