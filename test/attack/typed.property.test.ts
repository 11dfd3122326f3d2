import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { slackMessage } from '../../src/bot/views/slack-message.ts';
import { format } from '../../src/commands/grammar/format.ts';
import { parse } from '../../src/commands/grammar/parse.ts';
import { buildGrammar, VERBS, viewRun } from '../../src/commands/verbs/index.ts';
import { joinWords } from '../../src/commands/grammar/tokenizer.ts';
import { CommandError } from '../../src/core/errors.ts';
import { printableJson } from '../../src/core/text.ts';
import { errorMessage, replyMessage } from '../../src/presenters/reply-messages.ts';
import { jsonOfError } from '../../src/terminal/json.ts';
import { renderMessage } from '../../src/terminal/render-message.ts';
import { inventory, modules } from '../commands/fakes.ts';
import { PLAIN, runState, WAITING } from '../terminal/fixtures.ts';
import { hostile, chooseParameters, mixed, SHARES_SUM, TIMEOUT_MS } from './inputs.ts';
import { assertMessage, assertPrintedJson, assertTerminal } from './safe.ts';

const grammar = buildGrammar(inventory.hosts, modules);
const NAMES = VERBS.map(({ name }) => name);
const KNOWN = [
  'redis',
  'redis-01',
  'lusab-babad',
  'role=redis',
  '--open',
  '--limit',
  '--limit=5',
  'redis-01.keybuzz.io',
];

const words = fc
  .tuple(fc.constantFrom<string>('', '@U0BOT', '<@U0BOT>', '/keybuzz'), mixed(NAMES))
  .chain(([address, verb]) =>
    fc.array(mixed(KNOWN), { maxLength: 4 }).map((more) => [address, verb, ...more].filter((word) => word !== '')),
  );

/** An error for invalid commands is helpful, and safe wherever it is shown. */
function assertRefusal(error: unknown): void {
  if (!(error instanceof CommandError)) throw error;
  if (error.message === '' || error.fix === '' || error.code === '') throw new Error('a refusal that does not help');
  assertMessage(slackMessage(errorMessage(error)));
  assertTerminal(renderMessage(errorMessage(error), PLAIN));
  assertPrintedJson(printableJson(JSON.stringify(jsonOfError(error, 2))));
}

function assertCommand(text: string): void {
  let command: string;
  try {
    const { verb, values } = parse(text, grammar);
    command = format(verb, values);
  } catch (error) {
    assertRefusal(error);
    return;
  }
  const state = runState({ ...WAITING, command });
  const message = replyMessage({ kind: 'started', state, duplicate: false }, viewRun);
  assertMessage(slackMessage(message));
  assertTerminal(renderMessage(message, PLAIN));
}

describe('any typed command', () => {
  it(
    'in Slack works or is refused with a CommandError, and is only repeated as plain text',
    () => {
      fc.assert(
        fc.property(
          fc.oneof(
            words.map((all) => all.join(' ')),
            hostile,
          ),
          assertCommand,
        ),
        chooseParameters('typed'),
      );
    },
    TIMEOUT_MS,
  );

  it(
    'in the terminal does the same',
    () => {
      fc.assert(
        fc.property(words, (all) => assertCommand(joinWords(all))),
        chooseParameters('terminal words'),
      );
    },
    TIMEOUT_MS,
  );

  it(
    'with any reason shows it as plain text in Slack, the terminal and JSON',
    () => {
      fc.assert(
        fc.property(hostile, hostile, (reason, name) => {
          const person = { id: 'olga', name, slack: 'U0OPERATOR' };
          const rejected = { ...WAITING.approval, decision: 'rejected', rejectedBy: person, reason };
          const state = runState({ ...WAITING, person, approval: rejected as never });
          const lock = { lock: 'redis', run: '', owner: name, reason, since: '', fence: 1, queue: [] };
          for (const reply of [
            { kind: 'run', state, events: [] },
            { kind: 'locks', locks: [lock] },
            { kind: 'locked', lock },
          ] as const) {
            const message = replyMessage(reply as never, viewRun);
            assertMessage(slackMessage(message));
            assertTerminal(renderMessage(message, PLAIN));
            assertPrintedJson(printableJson(JSON.stringify(reply)));
          }
        }),
        chooseParameters('free text'),
      );
    },
    TIMEOUT_MS,
  );
});

it('the shares of all properties add up to 1', () => {
  expect(SHARES_SUM).toBeCloseTo(1, 9);
});
