import type { MonitoredEngine } from '../monitoring/index.ts';
import { listCheckedHosts } from '../modules/contract/module.ts';
import { buildDigest, type Digest } from '../presenters/digest.ts';
import type { PlanSources } from './planning/stages.ts';
import { viewRun } from './verbs/index.ts';

/** The digest reads at most this many runs, because it has to read the whole log of each. */
const RUNS_READ_MAX = 100;

/** The current digest, from stored results alone. Throws ExternalError when Redis is unreachable. */
export async function gatherDigest(
  engine: Pick<MonitoredEngine, 'alerts' | 'runs' | 'unreviewed' | 'digests' | 'nowMs'>,
  { modules, inventory }: PlanSources,
): Promise<Digest> {
  const { alerts, digests } = engine;
  const [proofs, latestResults, monitored, subjects] = await Promise.all([
    digests.proofs(modules),
    alerts.latestResults(),
    alerts.monitored(),
    alerts.open(),
  ]);
  const [newest, open, unreviewed] = await Promise.all([
    engine.runs({ limit: RUNS_READ_MAX, openOnly: false, changesOnly: true }),
    engine.runs({ limit: RUNS_READ_MAX, openOnly: true }),
    engine.unreviewed(),
  ]);
  return buildDigest({
    now: new Date(engine.nowMs()).toISOString(),
    latestResults,
    monitored,
    subjects,
    newest,
    open: open.map(viewRun),
    unreviewed: unreviewed.map(viewRun),
    proofs,
    pagerWarning: await alerts.pager.warning(),
    modules: modules.map((module) => ({ ...module, hosts: listCheckedHosts(module, inventory) })),
  });
}
