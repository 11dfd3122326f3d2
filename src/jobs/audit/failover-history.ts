import { DAY_MS } from '../../core/clock.ts';
import { ExternalError } from '../../core/errors.ts';
import { count } from '../../core/text.ts';
import type { CheckResult } from '../../modules/contract/checks.ts';
import type { Module } from '../../modules/contract/module.ts';
import type { RunState } from '../run/state.ts';
import { openLog, type LogStore } from '../store/run-log.ts';

/** Verbs that move a module's primary. */
const FAILOVER_VERBS = ['failover', 'drill'] as const;

/** Runs read at a time, newest first, until one is a proof. */
const PAGE = 20;

/** Skips a run whose log can't be read. An unreachable Redis is still an error. */
function skipUnreadable(error: unknown): undefined {
  if (error instanceof ExternalError) throw error;
  return undefined;
}

/** The newest run of this verb that proves a failover; undefined: there is none. */
async function newestProof(store: LogStore, verb: string, module: string): Promise<Proof | undefined> {
  const key = store.keys.runsByCommand(verb, module);
  for (let from = 0; ; from += PAGE) {
    const ids = await store.redis.zrange(key, `${from}`, `${from + PAGE - 1}`, 'REV');
    for (const id of ids) {
      const state = await openLog(store, id).refresh().catch(skipUnreadable);
      const proof = state === undefined ? undefined : extractProof(state);
      if (proof !== undefined) return proof;
    }
    if (ids.length < PAGE) return undefined;
  }
}

async function checkFailover(store: LogStore, module: Module): Promise<CheckResult> {
  const verbs = FAILOVER_VERBS.filter((verb) => verb in module.operations);
  const found = await Promise.all(verbs.map((verb) => newestProof(store, verb, module.name)));
  const [newest] = found
    .flatMap((proof) => (proof === undefined ? [] : [proof]))
    .sort((a, b) => b.endedAt.localeCompare(a.endedAt));
  return assessProof(module.name, newest, store.clock.nowMs());
}

/** The check `failover-<module>` of each module that can fail over: when it last did so successfully. */
export async function readProofs(store: LogStore, modules: readonly Module[]): Promise<CheckResult[]> {
  const movable = modules.filter(({ operations }) => FAILOVER_VERBS.some((verb) => verb in operations));
  return Promise.all(movable.map((module) => checkFailover(store, module)));
}

/** Days after which a proof is old. */
const PROOF_DAYS_MAX = 30;

/** A successful failover or drill, none of whose measurements was bad or unknown. */
interface Proof {
  runId: string;
  verb: string;
  /** ISO 8601, UTC. */
  endedAt: string;
  /** As measured, "2.31s"; empty when it was not. */
  outage: string;
}

/** The proof that a run gives; undefined: it failed, or one of its measurements was bad or unknown. */
export function extractProof(state: RunState): Proof | undefined {
  const found = state.steps.flatMap(({ hosts }) => hosts.flatMap(({ checks }) => checks));
  const isGood = found.every(({ answer }) => answer === 'pass' || answer === 'warn');
  if (state.ending?.ending !== 'ok' || state.endedAt === undefined || !isGood) return undefined;
  const outage = found.find(({ check }) => check === 'outage')?.value ?? '';
  return { runId: state.runId, verb: state.plan.verb, endedAt: state.endedAt, outage };
}

/** Whether a failover of the module has been proven, and lately. */
export function assessProof(module: string, proof: Proof | undefined, nowMs: number): CheckResult {
  const check = `failover-${module}`;
  if (proof === undefined) {
    return { check, answer: 'fail', value: 'never', text: 'no successful failover or drill yet' };
  }
  const { runId, verb, endedAt, outage } = proof;
  const day = endedAt.slice(0, 10);
  const days = Math.max(0, Math.floor((nowMs - Date.parse(endedAt)) / DAY_MS));
  const isOld = nowMs - Date.parse(endedAt) > PROOF_DAYS_MAX * DAY_MS;
  const lost = outage === '' ? 'outage not measured' : `outage ${outage}`;
  const ago = days === 0 ? 'today' : `${count(days, 'day')} ago`;
  const due = isOld ? `, due every ${PROOF_DAYS_MAX} days` : '';
  const text = `${verb} ${ago}${due}: ${lost} (run ${runId})`;
  return { check, answer: isOld ? 'warn' : 'pass', value: day, text };
}
