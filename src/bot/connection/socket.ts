import { SocketModeReceiver, type App, type Logger } from '@slack/bolt';
import * as z from 'zod';
import type { Clock } from '../../core/clock.ts';
import { ExternalError } from '../../core/errors.ts';
import { watchProcessPause } from '../../core/process-pause.ts';
import type { Secret } from '../../core/secret.ts';
import { slackError } from './slack-errors.ts';

export interface SocketOptions {
  appToken: Secret;
  apiUrl: string;
  logger: Logger;
  clock: Clock;
}

/** One open WebSocket to Slack. */
export interface Socket {
  /** How many connections of this app Slack counts, this one included. */
  connections: number;
  /** Resolves with Slack's reason (`refresh_requested`, `warning` …), or `lost`, when it must be replaced. */
  left: Promise<string>;
  /** Sends the acks that are still due, then closes. Resolves when the socket is closed, or after a deadline. */
  retire(): Promise<void>;
}

/** Every connection that Slack allows this app (10) is taken. */
export const TOO_MANY_SOCKETS = 'KEYBUZZ_SLACK_CONNECTIONS';

/** How long to wait for a pong. Set explicitly, since a shorter time would cut healthy connections. */
const CLIENT_PING_TIMEOUT_MS = 5000;
const SERVER_PING_TIMEOUT_MS = 30_000;
/** Slack waits 3 s for an ack; a later one is useless. */
const DRAIN_DEADLINE_MS = 2500;
const CLOSE_DEADLINE_MS = 5000;
/** The SDK would wait for Slack's hello forever. This includes the call that gets the socket's URL. */
const OPEN_DEADLINE_MS = 20_000;

const Frame = z.object({
  type: z.string(),
  reason: z.string().optional(),
  envelope_id: z.string().optional(),
  num_connections: z.number().optional(),
});

function parseFrame(data: unknown): z.infer<typeof Frame> {
  try {
    return Frame.parse(JSON.parse(String(data)));
  } catch {
    return { type: '' };
  }
}

/**
 * A receiver for one connection. Its client options are a new object with `retryConfig` set and without headers: the
 * SDK shares and modifies them, and may then send the bot token in place of the app token (seen in Bolt 5.1). It
 * doesn't reconnect by itself: the SDK would wait 5 s first, and end the process during a long outage of Slack.
 */
function createReceiver({ appToken, apiUrl, logger }: SocketOptions): SocketModeReceiver {
  return new SocketModeReceiver({
    appToken: appToken.reveal(),
    logger,
    autoReconnectEnabled: false,
    clientPingTimeout: CLIENT_PING_TIMEOUT_MS,
    serverPingTimeout: SERVER_PING_TIMEOUT_MS,
    installerOptions: {
      clientOptions: {
        slackApiUrl: apiUrl,
        retryConfig: { retries: 0 },
        rejectRateLimitedCalls: true,
        timeout: 15_000,
      },
    },
  });
}

/** Waits for `done`; false if it takes longer than `ms`. */
async function atMost(clock: Clock, ms: number, done: Promise<unknown>): Promise<boolean> {
  const deadline = new AbortController();
  try {
    return await Promise.race([done.then(() => true), clock.sleep(ms, deadline.signal).then(() => false)]);
  } finally {
    deadline.abort();
  }
}

function refusedBy(reason: string): ExternalError {
  if (reason !== 'too_many_websockets') {
    return new ExternalError(`Slack closed a new connection at once (${reason}).`, {
      code: 'KEYBUZZ_SLACK_UNAVAILABLE',
      fix: "KeyBuzz tries again. If that doesn't help, see status.slack.com.",
    });
  }
  return new ExternalError('Slack allows no more connections of this app: the limit is 10, and each bot uses 2.', {
    code: TOO_MANY_SOCKETS,
    fix: "Stop bots that you don't need. KeyBuzz keeps trying.",
  });
}

/**
 * Tells whether a socket's frames are stale. Frames are stale if this process was paused for longer than the ping timeout.
 * They have then waited in the kernel's buffer for an unknown time. A slash command has no timestamp, so we can't check its
 * age. Slack has already told the person that such a command failed.
 */
function watchStaleness(): { isStale(): boolean; stop(): void } {
  let wasPaused = watchProcessPause(SERVER_PING_TIMEOUT_MS);
  return {
    isStale() {
      if (wasPaused()) return true;
      wasPaused = watchProcessPause(SERVER_PING_TIMEOUT_MS);
      return false;
    },
    stop: () => void wasPaused(),
  };
}

/**
 * Connects once. A disconnect frame doesn't close the socket at once, as it would with Bolt: an ack must go over the
 * socket that brought the envelope, so pending ones are sent first. Throws what `apps.connections.open` throws, or
 * ExternalError.
 */
export async function openSocket(parts: SocketOptions, app: App): Promise<Socket> {
  const { clock } = parts;
  const receiver = createReceiver(parts);
  receiver.init(app);
  const { client } = receiver;
  /** Envelopes that wait for their ack. */
  const due = new Set<string>();
  let connections = 0;
  let leave: (reason: string) => void = () => undefined;
  let acked: () => void = () => undefined;
  const left = new Promise<string>((resolve) => (leave = resolve));

  const handlers = client.listeners('ws_message');
  client.removeAllListeners('ws_message');
  let refusal = '';
  let isOpen = false;
  const staleness = watchStaleness();
  client.on('ws_message', (data: unknown, isBinary: boolean) => {
    if (staleness.isStale()) {
      leave('lost');
      return;
    }
    const { type, reason = 'unknown', envelope_id, num_connections } = parseFrame(data);
    // The next frame may be read before start() resolves.
    if (type === 'hello') isOpen = true;
    if (num_connections !== undefined) connections = num_connections;
    if (type === 'disconnect') {
      leave(reason);
      if (isOpen) return;
      refusal = reason;
      void client.disconnect();
      return;
    }
    if (envelope_id !== undefined) due.add(envelope_id);
    for (const handle of handlers) (handle as (data: unknown, isBinary: boolean) => unknown)(data, isBinary);
  });
  client.on('outgoing_message', ({ envelope_id }: { envelope_id: string }) => {
    due.delete(envelope_id);
    if (due.size === 0) acked();
  });
  for (const event of ['close', 'disconnected']) {
    client.on(event, () => {
      staleness.stop();
      leave('lost');
      acked();
    });
  }

  const isInTime = await atMost(clock, OPEN_DEADLINE_MS, client.start()).catch((error: unknown) => {
    staleness.stop();
    // The SDK rejects with nothing when the socket closes before Slack's hello.
    throw error instanceof Error ? error : refusedBy(refusal || 'no hello');
  });
  if (!isInTime) {
    void client.disconnect();
    throw slackError('open a connection', `no hello within ${OPEN_DEADLINE_MS / 1000} s`);
  }
  return {
    connections,
    left,
    async retire() {
      const drained = new Promise<void>((resolve) => (acked = resolve));
      if (due.size > 0) await atMost(clock, DRAIN_DEADLINE_MS, drained);
      // receiver.stop() would resolve before the socket is closed.
      await atMost(clock, CLOSE_DEADLINE_MS, client.disconnect());
    },
  };
}
