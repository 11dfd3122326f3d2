import { afterEach } from '@jest/globals';
import { pino } from 'pino';
import { startSlackSandbox, type SandboxOptions, type SlackSandbox } from '../../sandbox/slack/index.ts';
import { boltLogger, createClients } from '../../src/bot/connection/clients.ts';
import { createRateLimits } from '../../src/bot/connection/rate-limits.ts';
import { buildThread } from '../../src/bot/reporters/run-thread.ts';
import { createReporter } from '../../src/bot/reporters/run.ts';
import { Secret } from '../../src/core/secret.ts';
import { askAnne } from '../helpers/slack/approvers.ts';
import { replyKeys, findRootMessages } from '../helpers/slack/messages.ts';
import { createFakeEngine } from './fake-engine.ts';
import { RUN } from './runs.ts';
import { createVirtualClock } from './virtual-clock.ts';

const closers: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

/** A workspace and the reporter of one run in it; everything is closed after the test. */
export async function openBench({
  hasOpsChannel = true,
  ...options
}: SandboxOptions & { hasOpsChannel?: boolean } = {}) {
  const clock = createVirtualClock();
  const slack: SlackSandbox = await startSlackSandbox({ nowMs: () => clock.nowMs(), ...options });
  closers.push(() => slack.close());
  /** Stored output by `<step> <host>`. */
  const outputs = new Map<string, string>();
  const engine = createFakeEngine();
  engine.output = (_run, step, host) => Promise.resolve(outputs.get(`${step} ${host}`) ?? '');
  const logger = pino({ level: 'silent' });
  const clients = createClients({
    token: new Secret('SLACK_BOT_TOKEN', slack.botToken),
    apiUrl: slack.apiUrl,
    logger: boltLogger(logger),
  });
  const stopping = new AbortController();
  const report = createReporter({
    engine,
    clients,
    rateLimits: createRateLimits({ nowMs: () => clock.nowMs(), engine }),
    clock,
    opsChannel: hasOpsChannel ? 'C0OPSALERTS' : undefined,
    findApprovers: askAnne,
    mayUse: () => true,
    logger,
    signal: stopping.signal,
  });
  /** Like the engine: repeats it until it doesn't throw. */
  const settle = async () => {
    for (let round = 0; ; round += 1) {
      try {
        await report(RUN);
        return round;
      } catch (error) {
        if (round === 20) throw error;
      }
    }
  };
  /** The run's own message; if that was replaced, the newest. */
  const root = () => findRootMessages(slack, RUN).at(-1);
  const thread = () => slack.thread('#ops', root()?.ts ?? '').slice(1);
  /** The keys of the replies in the run's thread. */
  const replies = async () => replyKeys(slack, RUN, buildThread(RUN, await engine.events(RUN), askAnne));
  return { clock, slack, engine, outputs, report, settle, root, thread, replies };
}
