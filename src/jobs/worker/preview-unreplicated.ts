import { select } from '../../inventory/index.ts';
import { REPLICATED } from '../../modules/contract/checks.ts';
import type { Change } from '../run/events.ts';
import { UNREPLICATED, type Preview } from '../run/preview.ts';
import type { ReadJob } from '../steps/worker-context.ts';

/**
 * Returns the objects that exist only on the nodes that these previews take out. Each object is listed as a change, so that
 * the plan shows it and an approval only covers the objects that it has shown. Throws ExternalError if our own
 * Redis doesn't answer.
 */
export async function previewUnreplicated(
  { context, inspector }: ReadJob,
  previews: readonly Preview[],
): Promise<Change[]> {
  // A node may leave in two steps: first its proxy, and then its cluster. The last step lists the objects.
  const steps = new Map(previews.filter(({ facts }) => facts.leaves).map(({ host, step }) => [host, step]));
  const changes: Change[] = [];
  for (const module of context.modules) {
    const servers = module.roles?.servers;
    if (servers === undefined || !module.checks.some(({ id }) => id === REPLICATED)) continue;
    if (!select(context.inventory, servers.hosts).some(({ name }) => steps.has(name))) continue;
    const { results } = await inspector.runChecks(module);
    for (const { host, name, text } of results.flatMap(({ unreplicated = [] }) => unreplicated)) {
      const step = steps.get(host);
      if (step !== undefined) changes.push({ host, step, kind: UNREPLICATED, target: name, detail: text });
    }
  }
  return changes;
}
