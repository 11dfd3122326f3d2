import { afterEach, describe, expect, it } from '@jest/globals';
import { PROCESS_PAUSE_MS } from '../../../src/core/process-pause.ts';
import { createRedact } from '../../../src/core/secret.ts';
import {
  createSshPool,
  inspectDetached,
  runRead,
  type ScriptResult,
  type SshPool,
  type SshPoolOptions,
} from '../../../src/ssh/index.ts';
import { pauseProcess as pauseProcessFor } from '../../helpers/process-pause.ts';
import { assemble } from '../../ssh/assemble.ts';
import { onceStarted, startTestServer, type OnExec, type TestServer } from '../../ssh/test-server.ts';

/** Only a pause may exceed this. Garbage collection alone stops a busy jest worker for up to 600 ms (measured). */
const TIMEOUT_MS = PROCESS_PAUSE_MS + 500;
const KEY = { run: 'brave-otter', step: 'deploy', attempt: 1 };

const pauseProcess = (): void => pauseProcessFor(TIMEOUT_MS + 500);

const answerAtOnce: OnExec = ({ channel }) => {
  channel.exit(0);
  channel.end();
};

/** Responds like a control script for work that was never started. */
const reportAbsent: OnExec = ({ channel }) => {
  channel.write('::answer absent\n');
  channel.exit(0);
  channel.end();
};

describe('a request to a host while this process is paused', () => {
  let server: TestServer;
  let pool: SshPool;
  let execs: number;
  let onReceived: (() => void) | undefined;
  afterEach(async () => {
    await pool.close();
    await server.close();
  });

  /** `onExec`: one handler per exec; the last one is repeated. Execs have a shorter timeout than usual. */
  async function open(
    onExec: OnExec[],
    {
      onConnection = () => undefined,
      ...options
    }: Partial<SshPoolOptions> & { onConnection?: (n: number) => void } = {},
  ): Promise<void> {
    execs = 0;
    server = await startTestServer(
      onceStarted((exec) => onExec[Math.min(execs++, onExec.length - 1)]?.(exec)),
      { onConnection },
    );
    const real = createSshPool({ keyFile: server.keyFile, knownHosts: () => server.knownHosts, ...options });
    const exec: SshPool['exec'] = (target, { onData, ...request }) => {
      const receive = (chunk: Buffer): void => {
        onData(chunk);
        if (!chunk.includes('KEYBUZZ')) onReceived?.();
      };
      return real.exec(target, { ...request, onData: receive, timeoutMs: TIMEOUT_MS });
    };
    pool = { ...real, exec };
  }

  const read = (signal?: AbortSignal): Promise<ScriptResult> =>
    runRead(pool, server.target, {
      script: assemble('true'),
      inputs: {},
      mode: 'read',
      secrets: [],
      timeoutSeconds: 30,
      redact: createRedact(),
      ...(signal === undefined ? {} : { signal }),
    });

  it('connects again after a pause during the handshake', async () => {
    const onConnection = (count: number) => (count === 1 ? pauseProcess() : undefined);
    await open([answerAtOnce], { connectTimeoutMs: TIMEOUT_MS, onConnection });
    expect(await Promise.all([read(), read()])).toMatchObject([{ outcome: 'ok' }, { outcome: 'ok' }]);
    expect(server.seen.connections).toBe(2);
  });

  it('reports a timeout after a pause during each of two handshakes', async () => {
    await open([answerAtOnce], { connectTimeoutMs: TIMEOUT_MS, onConnection: pauseProcess });
    expect(await read()).toMatchObject({ outcome: 'unknown', code: 'KEYBUZZ_HOST_TIMEOUT' });
    expect(server.seen.connections).toBe(2);
  });

  it('reads again after a pause that exceeded the timeout', async () => {
    await open([pauseProcess, answerAtOnce]);
    expect(await read()).toMatchObject({ outcome: 'ok', reason: '', output: '' });
    expect(execs).toBe(2);
  });

  it('reads from the start if the connection broke meanwhile, halfway through the output', async () => {
    const breakOff: OnExec = ({ channel }) => {
      onReceived = () => {
        onReceived = undefined;
        pauseProcess();
        server.cut();
      };
      channel.write('half a line');
    };
    const sendAll: OnExec = ({ channel }) => {
      channel.write('all of it\n');
      channel.exit(0);
      channel.end();
    };
    await open([breakOff, sendAll]);
    expect(await read()).toMatchObject({ outcome: 'ok', output: 'all of it\n' });
  });

  it('asks for the state of work again', async () => {
    await open([pauseProcess, reportAbsent]);
    expect(await inspectDetached(pool, server.target, { key: KEY, how: 'look' })).toEqual({
      state: 'absent',
      reason: '',
    });
    expect(execs).toBe(2);
  });

  it('does not retry if it was aborted meanwhile', async () => {
    const stop = new AbortController();
    await open([
      () => {
        pauseProcess();
        stop.abort();
      },
    ]);
    expect(await read(stop.signal)).toMatchObject({ outcome: 'unknown', code: 'KEYBUZZ_SSH_ABORTED' });
    expect(execs).toBe(1);
  });

  it('does not retry if the host itself does not respond', async () => {
    await open([() => undefined]);
    expect(await read()).toMatchObject({ outcome: 'unknown', code: 'KEYBUZZ_HOST_TIMEOUT' });
    expect((await inspectDetached(pool, server.target, { key: KEY, how: 'look' })).state).toBe('unknown');
    expect(execs).toBe(2);
  });
});
