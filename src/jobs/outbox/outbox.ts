import type { RedisEndpoint } from '../../config/index.ts';
import { createKeys } from '../store/keys.ts';
import { consume, type Queues } from '../store/queues.ts';
import { withRedisErrors } from '../store/redis.ts';
import type { LogStore } from '../store/run-log.ts';
import type { Closer } from '../store/types.ts';
import { createReportRetries } from './retries.ts';

/** Removes the run from the outbox unless something was appended since. KEYS: outbox. ARGV: run, reported sequence. */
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
  gaveUp?: (runId: string, error: unknown) => void;
}

/** Reports of runs or of alerts: their queue, their outbox (a hash: id -> newest change), and how to enqueue one. */
interface ReportKind {
  name: 'report' | 'alert';
  outbox: string;
  enqueue: (id: string) => Promise<void>;
}

export function runReports(prefix: string, queues: Queues): ReportKind {
  return { name: 'report', outbox: createKeys(prefix).outbox, enqueue: (id) => queues.report(id) };
}

export function alertReports(prefix: string, queues: Queues): ReportKind {
  return { name: 'alert', outbox: createKeys(prefix).alertOutbox, enqueue: (id) => queues.reportAlert(id) };
}

/**
 * Calls the handler for each run in the outbox. A run leaves the outbox once the handler has succeeded and nothing was
 * appended meanwhile. The sweep enqueues what a crash or an outage left behind, each run with its own backoff. A report
 * that was refused too often stays in the outbox for the next process.
 */
export function consumeReports(reporting: Reporting, handle: (runId: string) => Promise<void>): Closer {
  const { endpoint, store, kind, sweepMs, warn, concurrency } = reporting;
  const retries = createReportRetries(sweepMs);

  async function handleOnce(runId: string, seq: string): Promise<void> {
    try {
      await handle(runId);
      retries.succeeded(runId);
    } catch (error) {
      if (retries.failed(runId, seq, error)) reporting.gaveUp?.(runId, error);
      throw error;
    }
  }

  async function report({ id: runId }: { id: string }): Promise<void> {
    for (;;) {
      const seq = await withRedisErrors(store.redis.hget(kind.outbox, runId));
      if (seq === null || !retries.isDue(runId, seq)) return;
      await handleOnce(runId, seq);
      if ((await withRedisErrors(store.redis.eval(REPORTED, 1, kind.outbox, runId, seq))) === 1) return;
    }
  }

  async function sweep(): Promise<void> {
    const outbox = Object.entries(await withRedisErrors(store.redis.hgetall(kind.outbox)));
    for (const [runId, seq] of outbox) if (retries.isDue(runId, seq)) await kind.enqueue(runId);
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
