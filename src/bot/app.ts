import { setMaxListeners } from 'node:events';
import { App, type Receiver } from '@slack/bolt';
import type { Logger } from 'pino';
import type { ExecuteRemotely } from '../commands/remote.ts';
import type { Rights, SlackUser } from '../commands/visibility.ts';
import type { BotConfig } from '../config/index.ts';
import { systemClock, type Clock } from '../core/clock.ts';
import { KeybuzzError } from '../core/errors.ts';
import type { Closer, RunState } from '../jobs/index.ts';
import type { MonitoredEngine } from '../monitoring/index.ts';
import type { Text } from '../presenters/message/rich-text.ts';
import type { Approvers } from '../presenters/run/plan.ts';
import { guardAcks, NOT_RECORDED } from './connection/acks.ts';
import { boltLogger, createClients, type SlackClients } from './connection/clients.ts';
import { createRateLimits, type RateLimitSettings } from './connection/rate-limits.ts';
import { createResponseUrls } from './connection/response-urls.ts';
import { checkSlack, type Workspace } from './connection/self-check.ts';
import { slackError } from './connection/slack-errors.ts';
import { openSockets, waitForSlack, type ConnectionHealth } from './connection/socket-mode.ts';
import { registerListeners } from './listeners/index.ts';
import { createModals } from './listeners/modals.ts';
import { createInteractionHandler } from './listeners/run-command.ts';
import { createAlertReporter } from './reporters/alert.ts';
import { createDigestReporter, type DigestReporterParts } from './reporters/digest.ts';
import { createHomes } from './reporters/home.ts';
import { createReporter } from './reporters/run.ts';

export interface BotParts {
  config: Pick<BotConfig, 'slack' | 'opsChannel'> & Partial<Pick<BotConfig, 'digest'>>;
  engine: MonitoredEngine;
  execute: ExecuteRemotely;
  logger: Logger;
  /** Called whenever the connections to Slack change. The endpoints /readyz and /metrics use it. */
  onHealth?: (health: ConnectionHealth) => void;
  /** Called with the time from an envelope's arrival to its acknowledgement, in ms. */
  onAck?: (latencyMs: number) => void;
  clock?: Clock;
  limits?: RateLimitSettings;
  /** Called once Slack has responded. */
  onWorkspace?: (workspace: Workspace) => void;
  /**
   * Returns the people to mention if nobody acknowledges an alert of this subject. Without this function, nobody is
   * mentioned.
   */
  findOnCall?: (subject: string) => Text;
  /** Gathers the daily digest. Without this function, no digest is posted. */
  gatherDigest?: DigestReporterParts['gather'];
  /** Who is asked to approve a run. */
  findApprovers: (state: RunState) => Approvers;
  /**
   * Returns what a person may see and use. Without this function, home tabs are empty, and private replies have all
   * buttons.
   */
  findRights?: (who: SlackUser) => Rights;
}

/** The limit is high because commands may wait for a worker, and each person must be told so within seconds. */
const INTERACTIONS_AT_ONCE = 100;
/**
 * The limit is high because reports mostly wait for Slack's rate limits. The rate limiter decides what goes first, so
 * the result of one run must not wait in this queue behind the replies of other runs.
 */
const REPORTS_AT_ONCE = 200;
/** Each module has one alert at most; Alertmanager may add more. */
const ALERTS_AT_ONCE = 50;

interface Opened {
  clients: SlackClients;
  app: App;
  workspace: Workspace;
}

/** Bolt requires a receiver, but envelopes come in through our own sockets. */
const NO_RECEIVER: Receiver = {
  init: () => undefined,
  start: () => Promise.resolve(),
  stop: () => Promise.resolve(),
};

/**
 * Creates the Bolt app without connecting it. Each client needs its own options object, because the SDK modifies that
 * object.
 */
async function openApp(parts: BotParts): Promise<Opened> {
  const { config, logger } = parts;
  const log = boltLogger(logger);
  const { botToken, apiUrl } = config.slack;
  const clients = createClients({ token: botToken, apiUrl, logger: log });
  const workspace = await checkSlack(clients.background, config.opsChannel);
  parts.onWorkspace?.(workspace);
  const app = new App({
    token: botToken.reveal(),
    receiver: NO_RECEIVER,
    logger: log,
    convoStore: false,
    deferInitialization: true,
    clientOptions: { slackApiUrl: apiUrl, retryConfig: { retries: 1 }, timeout: 5000, rejectRateLimitedCalls: true },
  });
  app.error((error) => {
    if (error instanceof KeybuzzError && error.code === NOT_RECORDED) return Promise.reject(error);
    logger.error({ err: error }, 'a listener failed');
    return Promise.resolve();
  });
  await app.init().catch((error: unknown) => {
    throw slackError('respond to auth.test', error);
  });
  return { clients, app, workspace };
}

/**
 * Logs that Slack has refused a report for good. Log-based alerting looks for this line, because the report stays
 * incomplete until somebody fixes the cause.
 */
const logGivenUp = (logger: Logger, what: 'run' | 'alert') => (id: string, err: unknown) => {
  const fields = { alert: 'report-given-up', [what === 'run' ? 'run' : 'alertId']: id, err };
  logger.error(fields, `Slack refuses the report of this ${what}, so it is not tried again`);
};

/** The rights of people in the bot's own workspace, by their user ID. */
function rightsIn({ findRights }: BotParts, { team }: Workspace) {
  const of = (userId: string) => findRights?.({ userId, teamId: team, homeTeam: team });
  return {
    mayUse: (userId: string, command: string) => of(userId)?.mayUse(command) ?? true,
    maySee: (userId: string, run: RunState) => of(userId)?.maySeeRun(run) ?? true,
    mayDecide: (userId: string, run: RunState) => of(userId)?.mayDecide(run) ?? true,
  };
}

/**
 * Connects to Slack, then records and answers interactions, and reports runs. It resolves when the bot is ready, and
 * waits while Slack is down. If the setup is wrong, it throws one ConfigError with all problems. The returned function
 * stops the bot, lets current work finish, and leaves the rest in Redis for the next process.
 */
export async function startBot(given: BotParts): Promise<Closer> {
  // Bots on other machines compare the times that this one stores, so all use the same clock.
  const clock = given.clock ?? { ...systemClock, nowMs: () => given.engine.nowMs() };
  const parts = { ...given, clock };
  const { config, engine, execute, findApprovers, logger, onAck, onHealth = () => undefined, limits } = parts;
  const socketParts = { ...config.slack, logger, clock, onHealth };
  const { clients, app, workspace } = await waitForSlack(socketParts, () => openApp(parts));
  const responseUrls = createResponseUrls(clock);
  const stopping = new AbortController();
  // Every waiting report adds a listener.
  setMaxListeners(0, stopping.signal);
  const { signal } = stopping;

  const homes = createHomes({ engine, clients, clock, logger, workspace, findRights: parts.findRights });
  const modals = createModals(clients);
  const { mayUse, ...onRuns } = rightsIn(parts, workspace);
  registerListeners(app, { engine, clients, responseUrls, logger, clock, modals, findApprovers, ...onRuns }, homes);
  guardAcks(app, { logger, nowMs: () => clock.nowMs(), ...(onAck === undefined ? {} : { onAck }) });
  await engine.prepareInteractions();
  const disconnect = await openSockets(socketParts, app);

  // The rate limiter doesn't use the shared clock. That clock is corrected now and then, which could make the intervals
  // between calls too short.
  const rateLimitNowMs = () => given.clock?.nowMs() ?? performance.now();
  const rateLimits = createRateLimits({ nowMs: rateLimitNowMs, engine, ...(limits === undefined ? {} : { limits }) });
  const reporting = { engine, clients, rateLimits, clock, opsChannel: config.opsChannel, logger, signal };
  const handleInteraction = createInteractionHandler({ ...reporting, execute, workspace, mayUse, responseUrls });
  const report = createReporter({ ...reporting, findApprovers, mayUse });
  const reportAlert = createAlertReporter({
    ...reporting,
    workspaceUrl: workspace.url,
    findOnCall: parts.findOnCall ?? (() => []),
  });
  const { gatherDigest: gather } = parts;
  const closers = [
    ...(gather === undefined
      ? []
      : [
          engine.digests.consume(
            config.digest,
            createDigestReporter({ ...reporting, gather, workspaceUrl: workspace.url }),
          ),
        ]),
    engine.alerts.consume(reportAlert, { concurrency: ALERTS_AT_ONCE, gaveUp: logGivenUp(logger, 'alert') }),
    homes.close,
    engine.consumeInteractions(handleInteraction, { concurrency: INTERACTIONS_AT_ONCE }),
    engine.consumeReports(report, { concurrency: REPORTS_AT_ONCE, gaveUp: logGivenUp(logger, 'run') }),
  ];

  let closing: Promise<void> | undefined;
  return () => {
    closing ??= (async () => {
      stopping.abort();
      await disconnect();
      await Promise.all(closers.map((close) => close()));
    })();
    return closing;
  };
}
