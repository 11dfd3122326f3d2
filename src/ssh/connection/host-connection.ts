import type { Client } from 'ssh2';
import type { SshTarget } from '../protocol/target.ts';
import { connect, type ConnectOptions } from './connect.ts';
import { createSemaphore } from './semaphore.ts';

export interface HostConnectionOptions extends ConnectOptions {
  idleCloseMs: number;
}

export interface HostConnection {
  /** Rejects with a HostError if connecting fails. */
  readonly client: Promise<Client>;
  /** True if it accepts no new channels. */
  readonly isClosed: boolean;
  /** Resolves when the connection is closed, or could not be opened. */
  readonly closed: Promise<void>;
  /** Waits for a free channel. Returns the function that releases it. Rejects if the signal aborts first. */
  lease(request: { isPoll: boolean; signal: AbortSignal | undefined }): Promise<() => void>;
  /** Accepts no new channels, and closes once those in use are released. */
  retire(): void;
  close(): void;
}

/** MaxSessions is 4 on our hosts; one is left in reserve. */
const CHANNELS_MAX = 3;

/** Long polls leave one channel free, so that a start or a check never waits for them. */
const POLLS_MAX = 2;

/** How long we wait for the host to close the connection. */
const DISCONNECT_TIMEOUT_MS = 1_000;

/** Starts to connect at once. */
export function createHostConnection(target: SshTarget, options: HostConnectionOptions): HostConnection {
  const channels = createSemaphore(CHANNELS_MAX);
  const polls = createSemaphore(POLLS_MAX);
  const state = { isClosed: false, isRetired: false, users: 0 };
  let idleTimer: NodeJS.Timeout | undefined;
  const stop = new AbortController();
  const client = connect(target, options, stop.signal);

  const closed = client.then(
    async (open) => {
      const markClosed = (): boolean => (state.isClosed = true);
      open.once('error', markClosed).once('end', markClosed).once('close', markClosed);
      await untilClosed(open);
      clearTimeout(idleTimer);
    },
    () => {
      state.isClosed = true;
    },
  );
  const close = (): void => {
    state.isClosed = true;
    clearTimeout(idleTimer);
    stop.abort();
    void client.then(disconnect, () => undefined);
  };
  const use = (): (() => void) => {
    state.users += 1;
    clearTimeout(idleTimer);
    return () => {
      state.users -= 1;
      if (state.users > 0) return;
      if (state.isRetired) close();
      else if (!state.isClosed) idleTimer = setTimeout(close, options.idleCloseMs);
    };
  };
  const lease: HostConnection['lease'] = async ({ isPoll, signal }) => {
    const releases = [use()];
    const release = (): void => releases.reverse().forEach((releaseOne) => releaseOne());
    try {
      if (isPoll) releases.push(await polls.take(signal));
      releases.push(await channels.take(signal));
      return release;
    } catch (error) {
      release();
      throw error;
    }
  };
  return {
    client,
    get isClosed() {
      return state.isClosed;
    },
    closed,
    lease,
    retire() {
      state.isRetired = true;
      state.isClosed = true;
      if (state.users === 0) close();
    },
    close,
  };
}

function untilClosed(client: Client): Promise<void> {
  return new Promise((resolve) => client.once('close', () => resolve()));
}

function disconnect(client: Client): void {
  const timer = setTimeout(() => client.destroy(), DISCONNECT_TIMEOUT_MS);
  client.once('close', () => clearTimeout(timer));
  client.end();
}
