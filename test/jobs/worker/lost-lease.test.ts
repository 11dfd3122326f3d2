import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { parseInventory } from '../../../src/inventory/servers.ts';
import { openBase, type Base } from '../../../src/jobs/engine.ts';
import { openLocks } from '../../../src/jobs/locks/locks.ts';
import { reduce } from '../../../src/jobs/run/reduce.ts';
import type { RunState } from '../../../src/jobs/run/state.ts';
import { runChecks } from '../../../src/jobs/steps/checks.ts';
import { openCredentials } from '../../../src/jobs/steps/credentials.ts';
import type { WorkerContext } from '../../../src/jobs/steps/worker-context.ts';
import { openReadJob } from '../../../src/jobs/worker/preview-step.ts';
import { takePreview } from '../../../src/jobs/worker/preview.ts';
import { STEP_KINDS } from '../../../src/modules/step-kinds.ts';
import { createSshPool, type SshPool } from '../../../src/ssh/index.ts';
import { indexKnownHosts } from '../../../src/ssh/known-hosts/read.ts';
import { assembleChaos, chaos, planOfChaos } from '../../chaos/hosts/module.ts';
import { startRedis, type PrivateRedis } from '../../helpers/redis.ts';
import { buildLog, requested } from '../../helpers/runs.ts';
import { startTestServer, type TestServer } from '../../ssh/test-server.ts';

describe('a worker that loses its lease while it waits for hosts', () => {
  const directory = mkdtempSync(join(tmpdir(), 'keybuzz-broken-off-'));
  let redis: PrivateRedis;
  let host: TestServer;
  let base: Base;
  let pool: SshPool;
  let asked: () => void = () => undefined;

  function baseOn({ port }: PrivateRedis): Base {
    const shared = { host: '127.0.0.1', port, db: 0, tls: false, username: undefined, password: undefined };
    return openBase({ endpoint: { kind: 'single', ...shared }, prefix: 'b', sweepMs: 1000, warn: () => undefined });
  }

  beforeAll(async () => {
    redis = await startRedis();
    // It accepts commands and never answers.
    host = await startTestServer(() => asked());
    base = baseOn(redis);
    const entries = host.knownHosts.entries.map((entry) => ({ ...entry, names: ['redis-01'] }));
    pool = createSshPool({ keyFile: host.keyFile, knownHosts: () => indexKnownHosts(entries) });
  });

  afterAll(async () => {
    await pool.close();
    await base.close();
    await host.close();
    await redis.stop();
    rmSync(directory, { recursive: true });
  });

  /** The context of a worker whose only host never answers. */
  function context(own: Base = base): WorkerContext {
    const header = 'ENV IP_PUBLIQUE HOSTNAME IP_PRIVEE FQDN USER_SSH POOL ROLE SUBROLE DOCKER_STACK CORE NOTES';
    const row = 'test 203.0.113.1 redis-01 127.0.0.1 redis-01.test root data redis replica redis oui -';
    const text = `${header}\n${row}\n`.replaceAll(' ', '\t');
    return {
      ...own,
      locks: openLocks(own.store.redis, 'b'),
      pool,
      inventory: parseInventory(text, 'servers.tsv'),
      modules: [chaos],
      stepKinds: STEP_KINDS,
      assemble: assembleChaos,
      credentials: openCredentials(directory),
      knownHostsFile: '',
      sshPort: host.target.port,
      worker: 'test',
      leaseMs: 500,
      unreachableMs: 1000,
      changeFreeze: () => Promise.resolve(undefined),
      warn: () => undefined,
    };
  }

  /** Aborts as soon as the host receives a command. */
  function abortWhenAsked(): AbortSignal {
    const lost = new AbortController();
    asked = () => lost.abort(new Error('lease lost'));
    return lost.signal;
  }

  function planned(): RunState {
    const plan = planOfChaos('t', 'chaos', { shape: 'rolling', pieces: { spread: 1, roll: 1, stop: 1 } });
    const state = reduce('lusab-babad', buildLog([requested({ ...plan, module: 'chaos' })], Date.now()));
    if (state === undefined) throw new Error('no state');
    return state;
  }

  it('aborts the preview instead of reporting problems of the hosts', async () => {
    await expect(
      takePreview(await openReadJob(context(), planned(), abortWhenAsked()), { do: 'preview', locked: false }),
    ).rejects.toThrow('lease lost');
  });

  it('aborts checks instead of reporting them as unknown', async () => {
    await expect(runChecks(context(), { module: chaos }, abortWhenAsked())).rejects.toThrow('lease lost');
  });

  it('does not blame the hosts when its own Redis is unreachable', async () => {
    const away = await startRedis();
    const own = baseOn(away);
    await away.stop();
    const { signal } = new AbortController();
    const unreachable = expect.objectContaining({ code: 'KEYBUZZ_REDIS_UNAVAILABLE' });
    const asking = [
      takePreview(
        { ...(await openReadJob(context(), planned(), signal)), context: context(own) },
        { do: 'preview', locked: false },
      ),
      runChecks(context(own), { module: chaos }, signal),
    ];
    const answers = await Promise.allSettled(asking);
    await own.close();
    expect(answers).toEqual(answers.map(() => ({ status: 'rejected', reason: unreachable })));
  });
});
