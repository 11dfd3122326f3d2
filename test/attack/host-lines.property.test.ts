import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { viewRun } from '../../src/commands/index.ts';
import { buildThread } from '../../src/bot/reporters/run-thread.ts';
import { slackMessage } from '../../src/bot/views/slack-message.ts';
import { DefectError } from '../../src/core/errors.ts';
import { sha256 } from '../../src/core/hash.ts';
import { createRedact } from '../../src/core/secret.ts';
import { printableJson, safeText } from '../../src/core/text.ts';
import { RunEvent, type EventBody } from '../../src/jobs/run/events.ts';
import { applyEvent } from '../../src/jobs/run/reduce.ts';
import type { RunState } from '../../src/jobs/run/state.ts';
import { collectFacts } from '../../src/jobs/steps/checks.ts';
import { collectChanges } from '../../src/jobs/steps/host-task.ts';
import { nextEvent } from '../../src/jobs/store/run-log.ts';
import { replyMessage } from '../../src/presenters/reply-messages.ts';
import { runMessage } from '../../src/presenters/run/messages.ts';
import { parseAnswer } from '../../src/ssh/detached/control-script.ts';
import { endingOfReply, parseFollowReply, reasonOfState } from '../../src/ssh/detached/exit-status.ts';
import { createOutputReader, type ReadOutput } from '../../src/ssh/protocol/output.ts';
import { endingOfExit, toScriptResult } from '../../src/ssh/protocol/result.ts';
import { progressLines } from '../../src/terminal/follow.ts';
import { renderMessage } from '../../src/terminal/render-message.ts';
import { hostFinished, hostStarted, stepFinished, SUCCEEDED, RUN } from '../bot/runs.ts';
import { askAnne } from '../helpers/slack/approvers.ts';
import { PLAIN } from '../terminal/fixtures.ts';
import { hostile, chooseParameters, mixed, piece, TIMEOUT_MS } from './inputs.ts';
import { assertMessage, assertPrintedJson, assertTerminal } from './safe.ts';

const redact = createRedact();

const fields = fc.array(mixed(['a', 'pass', 'fail', '7', '1/2', 'reason', 'fix', 'file', '/etc/x']), { maxLength: 4 });
const kind = fc.constantFrom('::check', '::change', '::fact', '::progress', '::', '::constructor', '| +', 'log');
const line = fc.oneof(
  fc.tuple(kind, fields).map(([word, rest]) => [word, ...rest].join(' ')),
  hostile,
);
/** A host's output: such lines and arbitrary bytes. */
const output = fc
  .array(fc.oneof({ weight: 5, arbitrary: line.map((text) => Buffer.from(text)) }, fc.uint8Array({ maxLength: 40 })), {
    maxLength: 8,
  })
  .map((lines) => Buffer.concat(lines.flatMap((part) => [part, Buffer.from('\n')])));

function readOutput(bytes: Uint8Array): ReadOutput {
  const reader = createOutputReader({ redact });
  reader.push(bytes);
  return reader.end();
}

const upTo = SUCCEEDED.findIndex(({ type }) => type === 'host.started');

function applied(bodies: readonly EventBody[]): { events: RunEvent[]; state: RunState } {
  let state: RunState | undefined;
  const events = bodies.map((body) => {
    const event = nextEvent(state, body, Date.UTC(2026, 0, 1));
    state = applyEvent(RUN, state, event);
    return event;
  });
  if (state === undefined) throw new Error('no state');
  return { events, state };
}

/** The events that a worker writes for such an output, as in host-task.ts. */
function toEvents(read: ReadOutput, exitCode: number): EventBody[] {
  const result = toScriptResult(endingOfExit(exitCode, 'redis-02'), read);
  const { changes, diffs } = collectChanges('install', 'redis-02', result);
  const checks = result.lines.flatMap((part) =>
    part.kind === 'check' ? [{ check: part.id, answer: part.answer, value: part.value, text: part.text }] : [],
  );
  const progress = result.lines.flatMap((part): EventBody[] =>
    part.kind === 'progress' ? [{ type: 'host.progress', step: 'install', host: 'redis-02', attempt: 1, ...part }] : [],
  );
  const tail = result.output.split('\n').map((part) => part.slice(0, 300));
  const { outcome, reason, fix, outputBytes } = result;
  return [
    { type: 'preview.taken', attempt: 1, locked: true, hash: 'h', changes, diffs, problems: [] },
    hostStarted('redis-02'),
    ...progress,
    hostFinished('redis-02', {
      outcome,
      exitCode,
      changes,
      checks,
      facts: collectFacts(result.lines),
      tail,
      reason,
      fix,
      outputBytes,
      outputHash: sha256(result.output),
    }),
    stepFinished('install', outcome, reason, fix),
  ];
}

describe('any host output', () => {
  it(
    'is read without an error, with every control character escaped',
    () => {
      fc.assert(
        fc.property(output, (bytes) => {
          const read = readOutput(bytes);
          const parsed = JSON.stringify([read.lines, read.malformed]);
          if (safeText(read.output) !== read.output) throw new Error(`not visible: ${JSON.stringify(read.output)}`);
          if (safeText(parsed) !== parsed) throw new Error(`not visible: ${parsed}`);
          if (read.outputBytes !== bytes.length) throw new Error('bytes were not counted');
        }),
        chooseParameters('host lines'),
      );
    },
    TIMEOUT_MS,
  );

  it(
    'is plain text in Slack, the terminal and JSON, and its events can be read back from the log',
    () => {
      fc.assert(
        fc.property(output, fc.constantFrom(0, 1, 69), (bytes, exitCode) => {
          const read = readOutput(bytes);
          const { events, state } = applied([...SUCCEEDED.slice(0, upTo), ...toEvents(read, exitCode)]);
          for (const event of events) RunEvent.parse(JSON.parse(JSON.stringify(event)));
          assertMessage(slackMessage(runMessage(viewRun(state))));
          for (const { message } of buildThread(RUN, events, askAnne)) assertMessage(slackMessage(message));
          for (const reply of [
            { kind: 'run', state, events },
            { kind: 'logs', state, step: 'install', host: 'redis-02', text: read.output },
          ] as const) {
            assertMessage(slackMessage(replyMessage(reply, viewRun)));
            assertTerminal(renderMessage(replyMessage(reply, viewRun), PLAIN));
            assertPrintedJson(printableJson(redact(JSON.stringify(reply))));
          }
          const { state: before } = applied(SUCCEEDED.slice(0, 1));
          assertTerminal(
            progressLines(before, viewRun(state), {
              style: PLAIN,
              approvers: askAnne(),
              withChecks: true,
              withDiff: true,
            }),
          );
        }),
        chooseParameters('host reports'),
      );
    },
    TIMEOUT_MS,
  );
});

describe('any answer of a compromised host to our control scripts', () => {
  const target = { host: 'redis-01', address: '10.0.0.123', port: 22, user: 'root' };
  const word = mixed([
    'done',
    'running',
    'success',
    'exited',
    'killed',
    '0',
    '7',
    '10',
    'none',
    '1e999',
    '1.5',
    '9007199254740991',
  ]);
  const answer = fc.tuple(fc.array(word, { maxLength: 11 }), hostile);

  it(
    'gives a result that can be logged',
    () => {
      fc.assert(
        fc.property(answer, ([words, rest]) => {
          const read = parseAnswer(Buffer.from(`::answer ${words.join(' ')}\n${rest}`)).words ?? [];
          assertTerminal(read);
          const followed = parseFollowReply(read);
          const ending = followed === undefined ? 'running' : endingOfReply(followed, target);
          const { reason, exitCode } = ending === 'running' ? { reason: '', exitCode: 1 } : ending;
          const states = [reason, reasonOfState(read[0] ?? '', target)];
          for (const part of states) assertTerminal([part]);
          const finished = hostFinished('redis-02', { outcome: 'failed', exitCode, reason: states.join(' ') });
          const { events } = applied([...SUCCEEDED.slice(0, upTo), hostStarted('redis-02'), finished]);
          RunEvent.parse(JSON.parse(JSON.stringify(events.at(-1))));
        }),
        chooseParameters('host answers'),
      );
    },
    TIMEOUT_MS,
  );

  it('never creates an event that could not be read back', () => {
    const odd = hostFinished('redis-02', { outputBytes: 2 ** 60, exitCode: Number.NaN });
    expect(() => applied([...SUCCEEDED.slice(0, upTo), odd])).toThrow(DefectError);
    expect(() => applied([...SUCCEEDED.slice(0, upTo), hostFinished('redis-02', { exitCode: 1.5 })])).toThrow(
      DefectError,
    );
  });

  it.each(['constructor', '__proto__', 'toString', 'hasOwnProperty'])(
    'is not looked up on Object.prototype: %s',
    (word) => {
      expect(reasonOfState(word, target)).toBe(`redis-01 sent an invalid response: ${word}.`);
    },
  );

  it('can be cut in the middle of a character', () => {
    fc.assert(
      fc.property(fc.tuple(piece, fc.nat(20)), ([text, cut]) => {
        const half = `${'x'.repeat(cut)}🙂${text}`.slice(0, cut + 1);
        const { events } = applied([
          ...SUCCEEDED.slice(0, upTo),
          hostFinished('redis-02', { tail: [half], reason: half }),
        ]);
        expect(JSON.stringify(events)).not.toMatch(/\\ud[89a-f]/i);
      }),
      { numRuns: 50 },
    );
  });
});
