import type { App } from '@slack/bolt';
import type { Logger } from 'pino';
import { ConfigError, ExternalError, KeybuzzError } from '../../core/errors.ts';
import type { Closer } from '../../jobs/index.ts';
import type { Metric } from '../../process/health.ts';
import { boltLogger } from './clients.ts';
import { classifySlackError } from './slack-errors.ts';
import { openSocket, TOO_MANY_SOCKETS, type Socket, type SocketOptions } from './socket.ts';

/** The state of the connections to Slack, for /readyz, /metrics and the log. */
export interface ConnectionHealth {
  /** At least one connection is open. */
  isOpen: boolean;
  /** Open connections to Slack. */
  connections: number;
  /** How many there should be. */
  wanted: number;
  /** The newest problem; empty when all is well. */
  problem: string;
}

export interface SocketParts extends Omit<SocketOptions, 'logger'> {
  logger: Logger;
  onHealth: (health: ConnectionHealth) => void;
}

/** One may be refreshed while the other serves. */
const SOCKETS = 2;
/** Slack's cap per app. */
const SOCKETS_MAX = 10;
/** Pauses between failed attempts, the last one repeated. There is none after a connection that lasted long enough. */
const PAUSES_MS = [1000, 2000, 5000, 10_000, 30_000];
/** The longest pause while no other connection is open. */
const DISCONNECTED_PAUSE_MS = 1000;
/** With all connections taken, one becomes free only when somebody stops a bot. */
const TOO_MANY_PAUSE_MS = 30_000;
/** Two shorter connections in a row count as a failure: Slack normally refreshes them after hours. */
const SHORT_LIFE_MS = 10_000;
const CLOSE_DEADLINE_MS = 9000;

interface ConnectionState {
  parts: SocketParts;
  open: Set<Socket>;
  problem: string;
}

interface Sockets extends ConnectionState {
  app: App;
  /** Connections that send their last acks and then close. */
  leaving: Set<Promise<void>>;
  stopping: AbortSignal;
  /** Resolves when `stopping` aborts. */
  stopped: Promise<string>;
}

function pauseAfter(failures: number): number {
  return PAUSES_MS[Math.min(failures, PAUSES_MS.length) - 1] ?? 0;
}

/** The least pause that an error asks for, ms. */
function retryAfter(error: unknown): number {
  if (!(error instanceof KeybuzzError)) return 0;
  if (error.code === TOO_MANY_SOCKETS) return TOO_MANY_PAUSE_MS;
  const failure = classifySlackError(error.cause);
  return failure.kind === 'limited' ? failure.retryAfterMs : 0;
}

/** The same error as a KeybuzzError: what Slack refuses for good is a ConfigError. */
export function connectionError(error: unknown): KeybuzzError {
  if (error instanceof KeybuzzError) return error;
  const failure = classifySlackError(error);
  if (failure.kind === 'refused') {
    return new ConfigError(`Slack refuses SLACK_APP_TOKEN (${failure.code}).`, {
      code: 'KEYBUZZ_SLACK_SETUP',
      fix: 'Put an app-level token (xapp-...) with connections:write into SLACK_APP_TOKEN.',
      cause: error,
    });
  }
  const why = failure.kind === 'limited' ? 'too many requests' : error instanceof Error ? error.message : 'unknown';
  return new ExternalError(`Can't connect to Slack: ${why}.`, {
    code: 'KEYBUZZ_SLACK_UNAVAILABLE',
    fix: "KeyBuzz tries again. If that doesn't help, see status.slack.com.",
    cause: error,
  });
}

function reportHealth({ parts, open, problem }: ConnectionState): void {
  parts.onHealth({
    isOpen: open.size > 0,
    connections: open.size,
    wanted: SOCKETS,
    problem: open.size < SOCKETS ? problem : '',
  });
}

function reportFailure(state: ConnectionState, error: KeybuzzError): void {
  state.problem = `${error.message} ${error.fix}`;
  const isTemporary = error instanceof ExternalError && error.code !== TOO_MANY_SOCKETS;
  state.parts.logger[isTemporary ? 'warn' : 'error']({ err: error, open: state.open.size }, 'no connection to Slack');
  reportHealth(state);
}

/**
 * Repeats a step of the bot's start for as long as it throws ExternalError, and reports each failure. Giving up would
 * also end the worker of `keybuzz start`, which the terminal needs most while Slack is down.
 */
export async function waitForSlack<T>(parts: SocketParts, attempt: () => Promise<T>): Promise<T> {
  for (let failures = 1; ; failures += 1) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof ExternalError)) throw error;
      reportFailure({ parts, open: new Set(), problem: '' }, error);
      await parts.clock.sleep(Math.max(pauseAfter(failures), retryAfter(error)));
    }
  }
}

/** Opens one more connection. Throws KeybuzzError. */
async function connect(sockets: Sockets): Promise<Socket> {
  const { parts, app, open } = sockets;
  const { logger } = parts;
  const socket = await openSocket({ ...parts, logger: boltLogger(logger) }, app).catch((error: unknown) => {
    throw connectionError(error);
  });
  open.add(socket);
  logger.info({ open: open.size, ofApp: socket.connections }, 'connected to Slack');
  if (socket.connections >= SOCKETS_MAX - 1) {
    logger.warn({ ofApp: socket.connections }, `nearly all of the ${SOCKETS_MAX} connections Slack allows are taken`);
  }
  reportHealth(sockets);
  return socket;
}

/** Resolves when the connection must be replaced; true when it lasted long enough. It closes in the background. */
async function serve(sockets: Sockets, socket: Socket): Promise<boolean> {
  const { parts, open, leaving, stopped } = sockets;
  const openedMs = parts.clock.nowMs();
  const reason = await Promise.race([socket.left, stopped]);
  open.delete(socket);
  sockets.problem = `Slack closed a connection (${reason}).`;
  parts.logger.info({ reason, open: open.size }, 'a connection to Slack ends');
  reportHealth(sockets);
  const gone = socket.retire().finally(() => leaving.delete(gone));
  leaving.add(gone);
  return parts.clock.nowMs() - openedMs >= SHORT_LIFE_MS;
}

/**
 * Keeps one connection open: the next one is opened before the old one has closed. Throws when Slack refuses our token
 * for good and no other connection is open.
 */
async function keep(sockets: Sockets, first: Socket | undefined): Promise<void> {
  const { parts, open, stopping } = sockets;
  let socket = first;
  let failures = first === undefined ? 1 : 0;
  let shortLives = 0;
  if (first === undefined) await parts.clock.sleep(pauseAfter(failures), stopping);
  while (!stopping.aborted) {
    try {
      socket ??= await connect(sockets);
      failures = 0;
    } catch (error) {
      reportFailure(sockets, connectionError(error));
      if (error instanceof ConfigError && open.size === 0) throw error;
      failures += 1;
      await parts.clock.sleep(Math.max(pauseAfter(failures), retryAfter(error)), stopping);
      continue;
    }
    shortLives = (await serve(sockets, socket)) ? 0 : shortLives + 1;
    socket = undefined;
    const pauseMs = pauseAfter(shortLives - 1);
    // Without another connection, missing commands is worse than reconnecting often.
    await parts.clock.sleep(open.size > 0 ? pauseMs : Math.min(pauseMs, DISCONNECTED_PAUSE_MS), stopping);
  }
}

/**
 * Socket Mode over two connections, which are replaced independently, so that one is always open. `app` must have all
 * its listeners by now. Resolves when the first one is open, however long that takes; throws ConfigError when Slack
 * refuses us. The closer resolves when nothing more comes in and everything received is acked, or after a deadline.
 */
export async function openSockets(parts: SocketParts, app: App): Promise<Closer> {
  const stop = new AbortController();
  const stopped = new Promise<string>((resolve) => {
    stop.signal.addEventListener('abort', () => resolve('we stop'), { once: true });
  });
  const leaving = new Set<Promise<void>>();
  const sockets: Sockets = { parts, app, open: new Set(), leaving, stopping: stop.signal, stopped, problem: '' };
  const first = await waitForSlack(parts, () => connect(sockets));
  // The bot works without the second one, too; it is tried again.
  const second = await connect(sockets).catch((error: unknown) => {
    reportFailure(sockets, connectionError(error));
    return undefined;
  });
  const keepers = [first, second].map((socket) => keep(sockets, socket));
  return async () => {
    stop.abort();
    const deadline = new AbortController();
    const closed = Promise.allSettled(keepers).then(() => Promise.allSettled(leaving));
    await Promise.race([closed, parts.clock.sleep(CLOSE_DEADLINE_MS, deadline.signal)]);
    deadline.abort();
  };
}

/** Metrics of the connections; `health` is undefined before the first attempt. */
export function connectionMetrics(health: ConnectionHealth | undefined): Metric[] {
  const gauge = (name: string, help: string, value: number): Metric => ({ name, help, type: 'gauge', value });
  return [
    gauge('keybuzz_slack_connections', 'Open connections to Slack.', health?.connections ?? 0),
    gauge('keybuzz_slack_connections_wanted', 'Connections to Slack in normal operation.', health?.wanted ?? 0),
  ];
}
