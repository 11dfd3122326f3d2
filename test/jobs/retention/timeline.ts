import { randomUUID } from 'node:crypto';
import { DAY_MS } from '../../../src/core/clock.ts';
import { parseRedisUrl } from '../../../src/config/redis-url.ts';
import { openAlertStore } from '../../../src/monitoring/alerts/store.ts';
import { enterEnds } from '../../../src/jobs/audit/audit-log.ts';
import { openAudit } from '../../../src/jobs/audit/search.ts';
import { openBase } from '../../../src/jobs/engine.ts';
import { pruneAlerts } from '../../../src/monitoring/alerts/retention.ts';
import { pruneRuns } from '../../../src/jobs/retention/runs.ts';
import type { EventBody } from '../../../src/jobs/run/events.ts';
import { reduce } from '../../../src/jobs/run/reduce.ts';
import { deriveRunId } from '../../../src/jobs/run/run-id.ts';
import { tryAppend, type LogStore } from '../../../src/jobs/store/append.ts';
import { createKeys } from '../../../src/jobs/store/keys.ts';
import { compressLog, readEntries } from '../../../src/jobs/store/log-entries.ts';
import { freshPrefix, type PrivateRedis } from '../../helpers/redis.ts';
import { buildLog } from '../../helpers/runs.ts';

export type Timeline = ReturnType<typeof openTimeline>;

/** A store on a real Redis, with a clock that the test moves. */
export function openTimeline({ url }: PrivateRedis) {
  const prefix = freshPrefix();
  const base = openBase({ endpoint: parseRedisUrl(url), prefix, sweepMs: 1000, warn: () => undefined });
  let nowMs = Date.UTC(2026, 0, 1);
  const clock = { nowMs: () => nowMs, sync: () => Promise.resolve() };
  const store: LogStore = { ...base.store, clock, appended: () => undefined };
  const alerts = openAlertStore(store, () => undefined);

  /** Stores a run with these events, and returns its ID. */
  async function addRun(bodies: EventBody[], runId = deriveRunId(randomUUID(), 0)): Promise<string> {
    const events = buildLog(bodies, nowMs);
    const state = reduce(runId, events);
    if (state === undefined) throw new Error('a run needs events');
    return (await tryAppend(store, runId, events, state)) ? runId : addRun(bodies);
  }

  return {
    ...base,
    store,
    alerts,
    addRun,
    keys: createKeys(prefix),
    audit: openAudit(store),
    now: () => new Date(nowMs).toISOString(),
    /** Moves the clock, and does what a worker does meanwhile. */
    async passDays(days: number) {
      await enterEnds(store);
      nowMs += Math.round(days * DAY_MS);
      await pruneRuns(store);
      await pruneAlerts(store, alerts);
    },
    /** Changes who requested a run, as a forger who knows our compression would. */
    async forge(runId: string) {
      const entries = await readEntries(store, runId);
      const forged = entries.map(({ seq, json }) => ({
        seq,
        json: seq === 1 ? json.replace('"olga"', '"ada"') : json,
      }));
      await compressLog(store, runId, forged);
    },
  };
}
