import { afterEach } from '@jest/globals';
import { pino } from 'pino';
import { startSlackSandbox, type SlackSandbox } from '../../sandbox/slack/index.ts';
import { startBot } from '../../src/bot/app.ts';
import type { ConnectionHealth } from '../../src/bot/connection/socket-mode.ts';
import type { ExecuteRemotely } from '../../src/commands/remote.ts';
import type { Clock } from '../../src/core/clock.ts';
import { buildBotConfig, NO_LIMITS } from '../helpers/bot-settings.ts';
import { askAnne } from '../helpers/slack/approvers.ts';
import { readable } from '../helpers/slack/messages.ts';
import { createFakeEngine, type FakeEngine } from './fake-engine.ts';

const closers: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

/** One call of `execute`. */
interface Executed {
  text: string;
  userId: string;
  teamId: string;
  channel: string;
  thread?: string;
  interaction: string;
}

/** A workspace and a bot in it; everything is closed after the test. */
export async function openBot(
  given: Partial<{
    slack: SlackSandbox;
    engine: FakeEngine;
    execute: ExecuteRemotely;
    opsChannel: string;
    botToken: string;
    clock: Clock;
  }> = {},
) {
  const slack = given.slack ?? (await startSlackSandbox());
  closers.push(() => slack.close());
  const engine = given.engine ?? createFakeEngine();
  const executed: Executed[] = [];
  const latencies: number[] = [];
  const lines: string[] = [];
  let health: ConnectionHealth | undefined;
  const execute: ExecuteRemotely = async (text, context, waiting) => {
    const { identity, channel, thread, interaction } = context;
    const where = thread === undefined ? { channel } : { channel, thread };
    executed.push({ text, userId: identity.userId, teamId: identity.teamId, ...where, interaction });
    if (given.execute !== undefined) return given.execute(text, context, waiting);
    return Promise.resolve({ kind: 'help', title: 'What you can ask', lines: [], notes: [] });
  };
  const close = await startBot({
    config: {
      ...buildBotConfig({ ...slack, botToken: given.botToken ?? slack.botToken }),
      opsChannel: given.opsChannel ?? 'C0OPSALERTS',
    },
    engine,
    execute,
    findApprovers: askAnne,
    logger: pino({ level: 'info' }, { write: (line: string) => void lines.push(line) }),
    onHealth: (now) => (health = now),
    ...(given.clock === undefined ? {} : { clock: given.clock }),
    onAck: (latencyMs) => latencies.push(latencyMs),
    limits: NO_LIMITS,
  });
  closers.push(close);
  /** A message in the channel, once it shows this or has this button. */
  const messageWith = (text: string) =>
    slack.waitFor(() => slack.messages('#ops').find((each) => readable(each).includes(text)));
  const waitForReply = (person: string, text: string) =>
    slack.waitFor(() => slack.ephemerals(person).find((each) => JSON.stringify(each).includes(text)));
  const directMessageWith = (text: string) =>
    slack.waitFor(() =>
      slack
        .channels()
        .flatMap(({ id, is_im: isDirect }) => (isDirect ? slack.messages(id) : []))
        .find((each) => readable(each).includes(text)),
    );
  const operator = slack.person('operator');
  const connection = { health: () => health, log: () => lines.join('') };
  return {
    slack,
    engine,
    executed,
    latencies,
    close,
    messageWith,
    directMessageWith,
    waitForReply,
    operator,
    connection,
  };
}
