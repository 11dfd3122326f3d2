import type { RedisEndpoint } from '../../config/index.ts';
import { createKeys } from '../store/keys.ts';
import { consume, type Queues } from '../store/queues.ts';
import type { LogStore } from '../store/run-log.ts';
import type { Closer } from '../store/types.ts';
import { createReportRetries } from './retries.ts';

/** Removes an ID from the outbox unless it has changed again. KEYS: outbox. ARGV: ID, the change that was reported. */
const REPORTED = `
if redis.call('HGET', KEYS[1], ARGV[1]) == ARGV[2] then return redis.call('HDEL', KEYS[1], ARGV[1]) end
return 0`;

interface Reporting {
  endpoint: RedisEndpoint;
  store: LogStore;
  kind: ReportKind;
  sweepMs: number;
  concurrency: number;
  warn: (what: string, error: unknown) => void;
  gaveUp?: (id: string, error: unknown) => void;
}

/** The reports of runs or of alerts. The outbox is a hash from each ID to its newest change that is not reported yet. */
interface ReportKind {
  name: 'report' | 'alert';
  outbox: string;
  enqueue: (id: string) => Promise<void>;
}

/** The queue and outbox of runs. */
export function runReports(prefix: string, queues: Queues): ReportKind {
  return { name: 'report', outbox: createKeys(prefix).outbox, enqueue: (id) => queues.report(id) };
}

/** The queue and outbox of alerts. */
export function alertReports(prefix: string, queues: Queues): ReportKind {
  return { name: 'alert', outbox: createKeys(prefix).alertOutbox, enqueue: (id) => queues.reportAlert(id) };
}

/**
 * Calls the handler for each run or alert in the outbox, and removes it from the outbox when the handler has succeeded.
 * BullMQ runs one job for each ID at a time, and queues another job if there was a change meanwhile. The sweep enqueues
 * the reports whose job has failed or was lost.
 */
export function consumeReports(reporting: Reporting, handle: (id: string) => Promise<void>): Closer {
  const { endpoint, store, kind, sweepMs, warn, concurrency } = reporting;
  const retries = createReportRetries(sweepMs);

  async function report({ id }: { id: string }): Promise<void> {
    const seq = await store.redis.hget(kind.outbox, id);
    if (seq === null || !retries.isDue(id, seq)) return;
    await handle(id).catch((error: unknown) => {
      if (retries.failed(id, seq, error)) reporting.gaveUp?.(id, error);
      throw error;
    });
    retries.succeeded(id);
    await store.redis.eval(REPORTED, 1, kind.outbox, id, seq);
  }

  async function sweep(): Promise<void> {
    const outbox = Object.entries(await store.redis.hgetall(kind.outbox));
    for (const [id, seq] of outbox) if (retries.isDue(id, seq)) await kind.enqueue(id);
  }

  const stop = consume(endpoint, store.prefix, {
    name: kind.name,
    concurrency,
    handle: report,
    failed: (error) => warn(`could not post to Slack (${kind.name})`, error),
  });
  const timer = setInterval(() => {
    sweep().catch((error: unknown) => warn(`could not look for unsent messages (${kind.name})`, error));
  }, sweepMs);
  return async () => {
    clearInterval(timer);
    await stop();
  };
}
