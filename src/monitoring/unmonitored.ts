import type { WorkerContext } from '../jobs/steps/worker-context.ts';
import { endChecks } from './alerts/feed.ts';
import { readLatestResults, type Monitored } from './alerts/latest-results.ts';
import type { AlertStore } from './alerts/store.ts';
import { hetznerSource } from './sources/hetzner.ts';
import { ROUND_SOURCES, sourceOfModule } from './sources/index.ts';
import type { MonitorSource } from './sources/round.ts';

/** Ends the checks that no monitored module feeds any more, because no result would ever resolve them. */
export async function endUnmonitored(
  context: WorkerContext,
  alerts: AlertStore,
  monitored: readonly Monitored[],
): Promise<void> {
  const modules = context.modules.filter(({ name }) => monitored.some(({ module }) => module === name));
  // The results of a module that a former version had are still stored.
  const removed = (await readLatestResults(context.store))
    .filter(({ module }) => !context.modules.some(({ name }) => name === module))
    .map(({ module }) => ({ subject: module, noun: 'This module', follows: () => false }));
  const sources: Pick<MonitorSource, 'subject' | 'noun' | 'follows' | 'listKeys'>[] = [
    ...ROUND_SOURCES,
    hetznerSource,
    ...context.modules.map(sourceOfModule),
    ...removed,
  ];
  for (const { subject, noun, follows, listKeys } of sources) {
    const isFed = (key: string) =>
      modules.some((module) => follows(module, context) && (listKeys?.(module, context).includes(key) ?? true));
    await endChecks(alerts, await alerts.subject(subject), (key) => !isFed(key), `${noun} is no longer monitored`);
  }
}
