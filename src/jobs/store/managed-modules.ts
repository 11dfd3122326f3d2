// Tells whether KeyBuzz has deployed, adopted or removed a module. The logs of past runs are the source for deploys.

import { LRUCache } from 'lru-cache';
import { ExternalError } from '../../core/errors.ts';
import type { Management } from '../../modules/contract/module.ts';
import { isChange, listStages, stepsOfStage } from '../../modules/contract/plan.ts';
import { hasTouched } from '../run/next-action.ts';
import type { RunState } from '../run/state.ts';
import { readAdopted } from './adopted.ts';
import { openLog, type LogStore } from './run-log.ts';

/** The modules that a run has changed, or found up to date. */
function listAffected(state: RunState): string[] {
  const { plan, previewOnly, ending } = state;
  return listStages(plan)
    .filter((stage) => !previewOnly && stepsOfStage(plan, stage).some(isChange))
    .filter((stage) => ending?.ending === 'ok' || hasTouched(state, stage))
    .map(({ module }) => module);
}

interface Effect {
  modules: string[];
  /** The time of the run's newest event, epoch ms. */
  atMs: number;
}

/** Caches the effects that can no longer change, by store and run. The monitor would otherwise read every log at every check. */
const finished = new WeakMap<LogStore, LRUCache<string, Effect>>();
const FINISHED_KEPT = 10_000;

async function readEffect(store: LogStore, runId: string): Promise<Effect | undefined> {
  const known = finished.get(store) ?? new LRUCache<string, Effect>({ max: FINISHED_KEPT });
  finished.set(store, known);
  if (known.has(runId)) return known.get(runId);
  try {
    const state = await openLog(store, runId).refresh();
    const effect = { modules: listAffected(state), atMs: Date.parse(state.updatedAt) };
    if (state.previewOnly || state.status === 'ended') known.set(runId, effect);
    return effect;
  } catch (error) {
    if (error instanceof ExternalError) throw error;
    // One unreadable log must not stop the monitor.
    return undefined;
  }
}

/**
 * Returns when a run of this verb last affected the module (epoch ms), or 0 if none did. Runs from before `adopt --undo`
 * don't count.
 */
async function findLast(store: LogStore, verb: 'deploy' | 'remove', module: string): Promise<number> {
  const { redis } = store;
  const { keys } = store;
  const releasedMs = await redis.hget(keys.released, module);
  const findAmong = async (runs: string): Promise<number> => {
    for (const runId of await redis.zrevrangebyscore(runs, '+inf', releasedMs ?? '-inf')) {
      const effect = await readEffect(store, runId);
      if (effect?.modules.includes(module) === true) return effect.atMs;
    }
    return 0;
  };
  return Math.max(await findAmong(keys.runsByCommand(verb, module)), await findAmong(keys.runsByCommand(verb, '')));
}

/** Returns when `remove` uninstalled the module (epoch ms), or undefined if it was never removed or was deployed again. */
export async function readRemoval(store: LogStore, module: string): Promise<number | undefined> {
  const removedMs = await findLast(store, 'remove', module);
  return removedMs > 0 && removedMs > (await findLast(store, 'deploy', module)) ? removedMs : undefined;
}

/** Records that KeyBuzz has deployed these modules. */
export async function markDeployed(
  { redis, keys }: Pick<LogStore, 'redis' | 'keys'>,
  ...modules: string[]
): Promise<void> {
  await redis.sadd(keys.deployed, ...modules);
}

/** Whether KeyBuzz has adopted the module, deployed it, or neither. */
export async function readManagement(store: LogStore, module: string): Promise<Management> {
  if ((await readAdopted(store)).includes(module)) return 'adopted';
  if ((await store.redis.sismember(store.keys.deployed, module)) === 1) return 'deployed';
  if ((await findLast(store, 'deploy', module)) === 0) return 'unmanaged';
  await markDeployed(store, module);
  return 'deployed';
}

/** True for a module that is adopted, or was deployed and not removed. If no host has such a module, it is down. */
export async function shouldExist(store: LogStore, module: string): Promise<boolean> {
  const management = await readManagement(store, module);
  return management === 'adopted' || (management === 'deployed' && (await readRemoval(store, module)) === undefined);
}
