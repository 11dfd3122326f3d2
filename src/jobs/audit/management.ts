import { LRUCache } from 'lru-cache';
import { ExternalError } from '../../core/errors.ts';
import { isChange, listStages, stepsOfStage } from '../../modules/contract/plan.ts';
import type { Management } from '../run/events.ts';
import { hasTouched } from '../run/next-action.ts';
import type { RunState } from '../run/state.ts';
import { readAdopted } from '../store/adopted.ts';
import { createKeys } from '../store/keys.ts';
import { withRedisErrors } from '../store/redis.ts';
import { openLog, type LogStore } from '../store/run-log.ts';

/** The modules that a deploy has changed, or found up to date. */
function deployedBy(state: RunState): string[] {
  const { plan, previewOnly, ending } = state;
  return listStages(plan)
    .filter((stage) => !previewOnly && stepsOfStage(plan, stage).some(isChange))
    .filter((stage) => ending?.ending === 'ok' || hasTouched(state, stage))
    .map(({ module }) => module);
}

/** By store and run, once it can't change any more: the monitor would otherwise read every plan at every check. */
const finished = new WeakMap<LogStore, LRUCache<string, string[]>>();
const FINISHED_KEPT = 10_000;

async function readDeployedBy(store: LogStore, runId: string): Promise<string[]> {
  const known = finished.get(store) ?? new LRUCache<string, string[]>({ max: FINISHED_KEPT });
  finished.set(store, known);
  const modules = known.get(runId);
  if (modules !== undefined) return modules;
  try {
    const state = await openLog(store, runId).refresh();
    const isFinal = state.previewOnly || (state.ending !== undefined && state.ending.ending !== 'failed');
    if (isFinal) known.set(runId, deployedBy(state));
    return deployedBy(state);
  } catch (error) {
    if (error instanceof ExternalError) throw error;
    // One unreadable log must not stop the monitor.
    return [];
  }
}

/** Looks for a deploy. What a former adoption left behind is no sign. */
async function wasDeployed(store: LogStore, module: string): Promise<boolean> {
  const { redis } = store;
  const keys = createKeys(store.prefix);
  const releasedMs = await withRedisErrors(redis.hget(keys.released, module));
  for (const about of [module, '']) {
    const runs = await withRedisErrors(
      redis.zrangebyscore(keys.runsByCommand('deploy', about), releasedMs ?? '-inf', '+inf'),
    );
    for (const runId of runs) if ((await readDeployedBy(store, runId)).includes(module)) return true;
  }
  return false;
}

/** Records that KeyBuzz has deployed these modules. */
export async function markDeployed(
  { redis, prefix }: Pick<LogStore, 'redis' | 'prefix'>,
  ...modules: string[]
): Promise<void> {
  await withRedisErrors(redis.sadd(createKeys(prefix).deployed, ...modules));
}

/** Whether KeyBuzz has adopted the module, deployed it, or neither. */
export async function readManagement(store: LogStore, module: string): Promise<Management> {
  if ((await readAdopted(store)).includes(module)) return 'adopted';
  if ((await withRedisErrors(store.redis.sismember(createKeys(store.prefix).deployed, module))) === 1)
    return 'deployed';
  if (!(await wasDeployed(store, module))) return 'unmanaged';
  await markDeployed(store, module);
  return 'deployed';
}
