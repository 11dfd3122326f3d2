import { dirname, join } from 'node:path';
import { STEP_KINDS } from '../../src/modules/step-kinds.ts';
import { openAlertStore } from '../../src/monitoring/alerts/store.ts';
import type { Base } from '../../src/jobs/engine.ts';
import { openLocks } from '../../src/jobs/locks/locks.ts';
import { monitorOnce } from '../../src/monitoring/monitor.ts';
import { openCredentials } from '../../src/jobs/steps/credentials.ts';
import type { WorkerContext } from '../../src/jobs/steps/worker-context.ts';
import type { Module } from '../../src/modules/contract/module.ts';
import { assembleScript } from '../../src/modules/index.ts';
import { createSshPool, openKnownHosts } from '../../src/ssh/index.ts';
import { stub } from '../helpers/stub.ts';
import type { WorkerBench } from '../helpers/worker-bench.ts';

/** What the monitor needs of a worker. Close its pool. */
export function openMonitorContext(bench: WorkerBench, { store }: Base, modules: readonly Module[]): WorkerContext {
  const { prefix, inventory, knownHostsFile, credentialsDirectory, fleet } = bench;
  const keyFile = join(dirname(knownHostsFile), 'id_ed25519');
  return stub<WorkerContext>({
    store,
    inventory,
    modules,
    stepKinds: STEP_KINDS,
    assemble: assembleScript,
    sshPort: fleet.port,
    worker: 'monitor',
    locks: openLocks(store.redis, prefix),
    credentials: openCredentials(credentialsDirectory),
    pool: createSshPool({ keyFile, knownHosts: openKnownHosts(knownHostsFile).current }),
  });
}

/** What is in a module's alert after enough checks to open or resolve one. */
export async function monitor(context: WorkerContext, module: string): Promise<string[]> {
  const alerts = openAlertStore(context.store, () => undefined);
  for (let times = 0; times < 3; times += 1)
    await monitorOnce(context, alerts, { module, everyMs: 0 }, new AbortController().signal);
  return Object.keys((await alerts.subject(module)).alert?.checks ?? {});
}
