import { ConfigError } from '../../core/errors.ts';
import type { Module } from '../../modules/contract/module.ts';
import { readLatestResults, type Monitored } from '../alerts/latest-results.ts';
import { HETZNER_SUBJECT, HOSTS_SUBJECT, type SubjectState } from '../alerts/state.ts';
import type { AlertStore } from '../alerts/store.ts';
import type { WorkerContext } from '../../jobs/steps/worker-context.ts';
import { SOURCE_MODULES } from './own-alerts.ts';

/** The hosts that a module probes; none when the inventory lacks its roles. */
function probedHosts(module: Module, { inventory }: WorkerContext): string[] {
  try {
    return module.probes(inventory).map(({ host }) => host);
  } catch (error) {
    if (error instanceof ConfigError) return [];
    throw error;
  }
}

/**
 * Closes alerts about modules that are no longer monitored, or no longer exist, and about hosts that no monitored
 * module probes: no check would ever resolve them.
 */
export async function closeStaleAlerts(
  context: WorkerContext,
  alerts: Pick<AlertStore, 'subjects' | 'apply'>,
  monitored: readonly Monitored[],
): Promise<void> {
  const { store, modules } = context;
  const monitoredNames = new Set(monitored.map(({ module }) => module));
  const known = new Set([
    ...modules.map(({ name }) => name),
    ...(await readLatestResults(store)).map(({ module }) => module),
  ]);
  const hosts = new Set(
    modules.filter(({ name }) => monitoredNames.has(name)).flatMap((module) => probedHosts(module, context)),
  );
  const isHetznerMonitored =
    context.hetzner !== undefined &&
    modules.some((module) => module.cloud !== undefined && monitoredNames.has(module.name));
  await store.clock.sync();
  const at = new Date(store.clock.nowMs()).toISOString();
  const close = async ({ subject }: SubjectState, keys: readonly string[], why: string) => {
    if (keys.length > 0) await alerts.apply(subject, { type: 'forget', at, keys, why });
  };
  for (const state of await alerts.subjects()) {
    const { subject, watches } = state;
    const keys = Object.keys(watches);
    const source = SOURCE_MODULES[subject] ?? subject;
    if (subject === HOSTS_SUBJECT) {
      const gone = keys.filter((host) => !hosts.has(host));
      await close(state, gone, 'This host is no longer monitored');
    } else if (subject === HETZNER_SUBJECT && !isHetznerMonitored) {
      await close(state, keys, 'Hetzner is no longer monitored');
    } else if (known.has(source) && !monitoredNames.has(source)) {
      await close(state, keys, 'This module is no longer monitored');
    }
  }
}
