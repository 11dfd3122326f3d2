import type { LogStore } from '../store/append.ts';
import { createKeys } from '../store/keys.ts';
import { withRedisErrors } from '../store/redis.ts';
import { readEnd } from '../store/run-log.ts';
import { firstBrokenEvent, readWritten, type WrittenEvent } from '../store/verify-chain.ts';
import { openAuditLog, RunsEnded } from './audit-log.ts';

interface AuditFault {
  /** Empty: the audit log. */
  run: string;
  kind: 'changed' | 'cut' | 'no-log' | 'not-listed';
  text: string;
}

export interface Verified {
  runs: number;
  events: number;
  /** What people decided outside of runs. */
  entries: number;
  /** SHA-256 of the audit log's newest entry; empty: it has none. */
  auditLogHead: string;
  faults: AuditFault[];
  /** Only the newest runs were checked. */
  isCut: boolean;
}

/** A search or verification reads this many runs, the newest. */
const RUNS_READ_MAX = 5000;
/** Logs that are read at the same time. */
const LOGS_AT_ONCE = 16;
const FAULTS_MAX = 100;

/** Processes the items in batches; the results are in order. */
export async function inBatches<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (let from = 0; from < items.length; from += LOGS_AT_ONCE) {
    results.push(...(await Promise.all(items.slice(from, from + LOGS_AT_ONCE).map(work))));
  }
  return results;
}

/** Ids of runs, the newest first. */
export async function newestRuns({ redis, prefix }: LogStore): Promise<{ ids: string[]; isCut: boolean }> {
  const ids = await withRedisErrors(redis.zrange(createKeys(prefix).runs, 0, `${RUNS_READ_MAX}`, 'REV'));
  return { ids: ids.slice(0, RUNS_READ_MAX), isCut: ids.length > RUNS_READ_MAX };
}

/** Ids of the runs that have a log, listed or not. */
async function loggedRuns({ redis, prefix }: LogStore): Promise<Set<string>> {
  const [before, after] = createKeys(prefix).log('*').split('*');
  const found = new Set<string>();
  let cursor = '0';
  do {
    const pattern = `${(before ?? '').replace(/[[\]?*\\]/g, '\\$&')}*${after ?? ''}`;
    const [next, names] = await withRedisErrors(redis.scan(cursor, 'MATCH', pattern, 'COUNT', 1000));
    for (const name of names) found.add(name.slice((before ?? '').length, name.length - (after ?? '').length));
    cursor = next;
  } while (cursor !== '0');
  return found;
}

type End = RunsEnded['runs'][number];

/** Whether a run's log still has the last event that the audit log knows. */
function faultOfEnd(run: string, written: readonly WrittenEvent[], end: End | undefined): AuditFault[] {
  if (end === undefined || written[end.seq - 1]?.hash === end.hash) return [];
  const isCut = written.length < end.seq;
  const text = isCut
    ? `the end of its log is missing: ${written.length} of ${end.seq} events are left`
    : `event ${end.seq}, its last, was changed`;
  return [{ run, kind: isCut ? 'cut' : 'changed', text }];
}

/** Verifies the hash chain of the audit log, and reads the newest known end of each run from it. */
async function verifyAuditLog(store: LogStore) {
  const written = await openAuditLog(store).written();
  const broken = firstBrokenEvent(written);
  const text = `entry ${broken} was changed, or the one before it is missing`;
  const faults: AuditFault[] = broken === undefined ? [] : [{ run: '', kind: 'changed', text }];
  const ended = written.flatMap(({ body }) => RunsEnded.safeParse(body).data ?? []);
  const ends = ended.flatMap(({ runs }) => runs).sort((a, b) => a.seq - b.seq);
  const head = written.at(-1)?.hash;
  return {
    entries: written.length - ended.length,
    head: typeof head === 'string' ? head : '',
    ends: new Map(ends.map((end) => [end.run, end])),
    faults,
  };
}

/** Runs that have a log but are missing from the list of runs. */
async function hiddenRuns(store: LogStore, ids: readonly string[]): Promise<AuditFault[]> {
  const listed = new Set(ids);
  const faults: AuditFault[] = [];
  for (const run of await loggedRuns(store)) {
    // It may be a new run: its first event and its place in the list are one write.
    const isKnown =
      listed.has(run) || (await withRedisErrors(store.redis.zscore(createKeys(store.prefix).runs, run))) !== null;
    if (!isKnown && (await readEnd(store, run)).seq > 0) {
      faults.push({ run, kind: 'not-listed', text: 'it has a log, but is missing from the list of runs' });
    }
  }
  return faults;
}

/** Recomputes every hash chain, compares the logs with the list of runs, and ended runs with the audit log. */
export async function verify(store: LogStore): Promise<Verified> {
  const { ids, isCut } = await newestRuns(store);
  // Read before the logs: runs may end meanwhile.
  const auditLog = await verifyAuditLog(store);
  const { faults } = auditLog;
  let events = 0;
  await inBatches(ids, async (run) => {
    const written = await readWritten(store, run);
    events += written.length;
    const broken = firstBrokenEvent(written);
    if (written.length === 0) faults.push({ run, kind: 'no-log', text: 'its log is missing' });
    if (broken !== undefined) {
      faults.push({ run, kind: 'changed', text: `event ${broken} was changed, or the one before it is missing` });
    } else if (written.length > 0) faults.push(...faultOfEnd(run, written, auditLog.ends.get(run)));
  });
  if (!isCut) {
    faults.push(...(await hiddenRuns(store, ids)));
    const listed = new Set(ids);
    for (const run of auditLog.ends.keys()) {
      if (!listed.has(run) && (await readEnd(store, run)).seq === 0)
        faults.push({ run, kind: 'no-log', text: 'its log is missing, and so is its place in the list of runs' });
    }
  }
  return {
    runs: ids.length,
    events,
    entries: auditLog.entries,
    auditLogHead: auditLog.head,
    isCut,
    faults: faults.slice(0, FAULTS_MAX),
  };
}
