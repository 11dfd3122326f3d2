import { App, type Receiver } from '@slack/bolt';
import { WebClient } from '@slack/web-api';
import { pino } from 'pino';
import { guardAcks } from '../../src/bot/connection/acks.ts';
import { boltLogger } from '../../src/bot/connection/clients.ts';
import { createResponseUrls } from '../../src/bot/connection/response-urls.ts';
import type { ActionContext } from '../../src/bot/listeners/actions.ts';
import { registerListeners } from '../../src/bot/listeners/index.ts';
import { createModals } from '../../src/bot/listeners/modals.ts';
import { systemClock } from '../../src/core/clock.ts';
import type { Engine, Interaction } from '../../src/jobs/index.ts';
import { createFakeEngine } from '../bot/fake-engine.ts';
import { RUN, WAITING } from '../bot/runs.ts';
import { askAnne } from '../helpers/slack/approvers.ts';

/** Never contacted: calls are answered in this process, and fetch refuses port 9 (discard) anyway. */
export const API_URL = 'http://127.0.0.1:9/api/';

/** A call to Slack's API: its method and form fields. */
export interface SlackCall {
  method: string;
  form: URLSearchParams;
}

/** The bot's real listeners in a real Bolt app that receives payloads from tests. Nothing leaves the process. */
export interface TestApp {
  /** Resolves when all listeners are done, with every ack's payload. Never rejects, unless there is a bug. */
  receive(body: unknown): Promise<unknown[]>;
  recorded: Interaction[];
  sent: SlackCall[];
  reset(): void;
}

/** `given` replaces the run that waits for approval, and the rights to it. */
export async function openTestApp(
  given: Partial<Pick<ActionContext, 'mayDecide' | 'maySee'> & Pick<Engine, 'run'>> = {},
): Promise<TestApp> {
  const logger = pino({ level: 'silent' });
  const recorded: Interaction[] = [];
  const sent: SlackCall[] = [];
  const answer: typeof fetch = (url, init) => {
    sent.push({
      method: new Request(url).url.split('/').at(-1) ?? '',
      form: new URLSearchParams(init?.body as string),
    });
    return Promise.resolve(Response.json({ ok: true, view: { id: 'V0FORM' } }));
  };
  const receiver: Receiver = { init: () => undefined, start: () => Promise.resolve(), stop: () => Promise.resolve() };
  const identity = { botToken: 'xoxb-test', botId: 'B0KEYBUZZ', botUserId: 'U0KEYBUZZ' };
  const app = new App({
    authorize: () => Promise.resolve(identity),
    receiver,
    logger: boltLogger(logger),
    convoStore: false,
    deferInitialization: true,
    clientOptions: { slackApiUrl: API_URL, fetch: answer },
  });
  app.error(() => Promise.resolve());
  await app.init();
  const client = new WebClient('xoxb-test', { slackApiUrl: API_URL, fetch: answer, retryConfig: { retries: 0 } });
  const engine = createFakeEngine();
  engine.append(RUN, ...WAITING);
  const clients = { interactive: client, background: client, posting: client };
  const context = {
    engine: {
      run: given.run ?? ((runId: string) => engine.run(runId)),
      persistInteraction: (interaction: Interaction) => {
        recorded.push(interaction);
        return Promise.resolve();
      },
    },
    clients,
    modals: createModals(clients),
    findApprovers: askAnne,
    mayDecide: given.mayDecide ?? (() => true),
    maySee: given.maySee ?? (() => true),
    responseUrls: createResponseUrls(systemClock),
    logger,
    clock: systemClock,
  };
  registerListeners(app, context, { opened: () => Promise.resolve(), close: () => Promise.resolve() });
  guardAcks(app, { logger, nowMs: () => Date.now() });
  return {
    async receive(body) {
      const acks: unknown[] = [];
      const ack = (response: unknown) => {
        acks.push(response);
        return Promise.resolve();
      };
      await app.processEvent({ body: body as Record<string, unknown>, ack: ack as never });
      return acks;
    },
    recorded,
    sent,
    reset() {
      recorded.length = 0;
      sent.length = 0;
    },
  };
}
