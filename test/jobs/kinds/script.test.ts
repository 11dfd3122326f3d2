import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { sha256 } from '../../../src/core/hash.ts';
import { script as scriptKind } from '../../../src/jobs/kinds/script.ts';
import type { EventBody } from '../../../src/jobs/run/events.ts';
import { applyEvent } from '../../../src/jobs/run/reduce.ts';
import type { WorkerContext } from '../../../src/jobs/steps/worker-context.ts';
import { tryAppend, openQuietStore } from '../../../src/jobs/store/append.ts';
import { openRedis } from '../../../src/jobs/store/redis.ts';
import { nextEvent, openLog, type LogStore } from '../../../src/jobs/store/run-log.ts';
import type { ScriptRequest } from '../../../src/ssh/connection/exec-script.ts';
import { freshPrefix, startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { changeStep, OLGA, buildPlan, requested } from '../../helpers/runs.ts';
import { stub } from '../../helpers/stub.ts';

const RUN = 'lusab-babad';
const text = 'main() {\n  :\n}\nmain "$@" </dev/null\n';
const script = { text, hash: sha256(text) };
const step = changeStep('servers', ['redis-01'], { mode: 'read', scriptHash: script.hash });

describe('work on a host', () => {
  let server: PrivateRedis;
  let redis: LogStore['redis'];

  beforeAll(async () => {
    server = await startRedis();
    const shared = { db: 0, tls: false, username: undefined, password: undefined };
    redis = openRedis({ kind: 'single', host: '127.0.0.1', port: server.port, ...shared });
  });
  afterAll(async () => {
    redis.disconnect();
    await server.stop();
  });

  /** Starts the work after `body` was appended between the decision and the start. */
  async function workAfter(body: EventBody | undefined): Promise<{ commands: number; types: string[] }> {
    const store: LogStore = openQuietStore(redis, freshPrefix());
    const first = nextEvent(undefined, requested(buildPlan([step])), Date.now());
    await tryAppend(store, RUN, [first], applyEvent(RUN, undefined, first));
    const [ours, theirs] = [openLog(store, RUN), openLog(store, RUN)];
    await ours.append(() => [
      { type: 'locks.taken', fences: [{ lock: 'redis', number: 7 }] },
      { type: 'step.started', step: step.id, attempt: 1 },
    ]);
    await theirs.refresh();
    if (body !== undefined) await theirs.append(() => body);
    let commands = 0;
    const context = stub<WorkerContext>({
      store,
      pool: {
        exec(_target: unknown, { marker, onData }: ScriptRequest) {
          commands += 1;
          onData(Buffer.from(marker));
          return Promise.resolve({ kind: 'exited', code: 0 });
        },
      },
      inventory: { hosts: [{ name: 'redis-01', privateIp: '127.0.0.1', user: 'root' }] },
      modules: [{ name: 'redis', credentials: [] }],
      assemble: () => script,
      credentials: { load: () => Promise.resolve(new Map()) },
    });
    const { signal } = new AbortController();
    await scriptKind.follow({ context, log: ours, signal }, step, 'redis-01');
    const { steps } = await theirs.refresh();
    return { commands, types: steps.flatMap(({ hosts }) => hosts.map(({ status }) => status)) };
  }

  it('starts when the run has not changed since the decision', async () => {
    expect(await workAfter(undefined)).toEqual({ commands: 1, types: ['ok'] });
  });

  it('does not start when the run was cancelled or has lost its lock since the decision', async () => {
    const nothing = { commands: 0, types: ['pending'] };
    expect(await workAfter({ type: 'cancel.requested', person: OLGA, interaction: 'x' })).toEqual(nothing);
    expect(await workAfter({ type: 'locks.released' })).toEqual(nothing);
  });
});
