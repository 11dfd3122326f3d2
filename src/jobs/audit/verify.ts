import { DAY_MS } from '../../core/clock.ts';
import { count } from '../../core/text.ts';
import { RunEvent } from '../run/events.ts';
import type { LogStore } from '../store/append.ts';
import { readLastSeq } from '../store/run-log.ts';
import { firstBrokenEvent, isLinked, readWritten, type WrittenEvent } from '../store/verify-chain.ts';
import { AuditLogBody, KEYBUZZ, openAuditLog, parseEnd, RunsEnded } from './audit-log.ts';

interface AuditFault {
  /** The ID of the run. It is empty for a fault of the audit log itself. */
  run: string;
  kind: 'changed' | 'cut' | 'lost' | 'no-log' | 'not-listed';
  text: string;
}

export interface Verified {
  runs: number;
  events: number;
  /** The number of entries about what people have decided outside of runs. */
  entries: number;
  /** The SHA-256 of the audit log's newest entry. It is empty if the log has no entries. */
  auditLogHead: string;
  /**
   * When a worker found that Redis had lost its data, in ISO 8601 and UTC. The loss counts as a fault until somebody
   * ends the change freeze that it caused.
   */
  lostAt: string | undefined;
  faults: AuditFault[];
}

/**
 * A read-only run is deleted when it expires. A log that disappears up to two days earlier is no fault, because the
 * clock may have been ahead for a while.
 */
const CLOCK_ERROR_MS = 2 * DAY_MS;
/** This many logs are read at the same time. */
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

async function isListed({ redis, keys }: LogStore, run: string): Promise<boolean> {
  return (await redis.zscore(keys.runs, run)) !== null;
}

/** Returns the IDs of all runs that have a log, even if the list of runs lacks them. */
async function loggedRuns({ redis, keys }: LogStore): Promise<Set<string>> {
  const [before, after] = keys.log('*').split('*');
  const found = new Set<string>();
  let cursor = '0';
  do {
    const pattern = `${(before ?? '').replace(/[[\]?*\\]/g, '\\$&')}*${after ?? ''}`;
    const [next, names] = await redis.scan(cursor, 'MATCH', pattern, 'COUNT', 1000);
    for (const name of names) found.add(name.slice((before ?? '').length, name.length - (after ?? '').length));
    cursor = next;
  } while (cursor !== '0');
  return found;
}

type End = RunsEnded['runs'][number];

/**
 * Checks that a run's log still has the final event that the audit log has recorded for the run. If there are several
 * such records, each is checked, so that a later record can't override an earlier one.
 */
function faultOfEnd(run: string, written: readonly WrittenEvent[], ends: readonly End[] = []): AuditFault[] {
  const end = ends.findLast(({ seq, hash }) => written[seq - 1]?.hash !== hash);
  if (end === undefined) return [];
  const isCut = written.length < end.seq;
  const text = isCut
    ? `the end of its log is missing: ${written.length} of ${end.seq} events are left`
    : `event ${end.seq}, its last, was changed`;
  return [{ run, kind: isCut ? 'cut' : 'changed', text }];
}

/** Verifies the hash chain of the audit log, and reads from it the ends of the runs that have not expired. */
async function verifyAuditLog(store: LogStore) {
  await store.clock.sync();
  const isKept = ({ expiresMs = Infinity }: End) => expiresMs > store.clock.nowMs() + CLOCK_ERROR_MS;
  const ends = new Map<string, End[]>();
  const faults: AuditFault[] = [];
  let entries = 0;
  let loss: { at: string; isAccepted: boolean } | undefined;
  let last: WrittenEvent | undefined;
  for await (const event of openAuditLog(store).written()) {
    if (faults.length === 0 && !isLinked(event, last)) {
      const text = `entry ${Number(last?.seq ?? 0) + 1} was changed, or the one before it is missing`;
      faults.push({ run: '', kind: 'changed', text });
    }
    last = event;
    const body = AuditLogBody.safeParse(event.body).data;
    if (body?.type === 'frozen' && body.person.id === KEYBUZZ.id) loss = { at: String(event.at), isAccepted: false };
    if (body?.type === 'unfrozen' && loss !== undefined) loss.isAccepted = true;
    if (body?.type !== 'runs.ended') entries += 1;
    else for (const end of body.runs.filter(isKept)) ends.set(end.run, [...(ends.get(end.run) ?? []), end]);
  }
  if (loss?.isAccepted === false) faults.push({ run: '', kind: 'lost', text: 'all earlier runs and entries are gone' });
  return { entries, lostAt: loss?.at, head: typeof last?.hash === 'string' ? last.hash : '', ends, faults };
}

/**
 * Looks for ended runs that the audit log doesn't know. This reveals an audit log that was cut or deleted, whose hash
 * chain is still intact.
 */
async function findMissingEnds(store: LogStore, ended: readonly string[]): Promise<AuditFault[]> {
  const missing = new Set(ended);
  // The set `ends` is read first, because a sweep may move its members to the audit log meanwhile.
  const members = await store.redis.smembers(store.keys.ends);
  for (const { run } of members.flatMap(parseEnd)) missing.delete(run);
  for await (const { body } of openAuditLog(store).written()) {
    for (const { run } of RunsEnded.safeParse(body).data?.runs ?? []) missing.delete(run);
  }
  if (missing.size === 0) return [];
  return [{ run: '', kind: 'cut', text: `entries are missing: it lacks the end of ${count(missing.size, 'run')}` }];
}

/** Runs that have a log but are missing from the list of runs. */
async function hiddenRuns(store: LogStore, ids: readonly string[]): Promise<AuditFault[]> {
  const listed = new Set(ids);
  const faults: AuditFault[] = [];
  for (const run of await loggedRuns(store)) {
    // The run may have started after the list was read, so the list is read again. A run's first event and its place in
    // the list are one write.
    const isKnown = listed.has(run) || (await isListed(store, run));
    if (!isKnown && (await readLastSeq(store, run)) > 0) {
      faults.push({ run, kind: 'not-listed', text: 'it has a log, but is missing from the list of runs' });
    }
  }
  return faults;
}

/** Recomputes every hash chain, compares the logs with the list of runs, and ended runs with the audit log. */
export async function verify(store: LogStore): Promise<Verified> {
  const ids = await store.redis.zrange(store.keys.runs, 0, '-1', 'REV');
  // The audit log is read before the runs' logs, because runs may end meanwhile.
  const auditLog = await verifyAuditLog(store);
  const { faults } = auditLog;
  const ended: string[] = [];
  let events = 0;
  await inBatches(ids, async (run) => {
    const written = await readWritten(store, run);
    events += written.length;
    // The review of a break-glass run follows its end.
    if (written.slice(-2).some((event) => RunEvent.safeParse(event).data?.body.type === 'run.ended')) ended.push(run);
    const broken = firstBrokenEvent(written);
    // A missing log is only a fault if the run has not expired since it was listed.
    if (written.length === 0 && (auditLog.ends.has(run) || (await isListed(store, run))))
      faults.push({ run, kind: 'no-log', text: 'its log is missing' });
    if (broken !== undefined) {
      faults.push({ run, kind: 'changed', text: `event ${broken} was changed, or the one before it is missing` });
    } else if (written.length > 0) faults.push(...faultOfEnd(run, written, auditLog.ends.get(run)));
  });
  faults.push(...(await findMissingEnds(store, ended)), ...(await hiddenRuns(store, ids)));
  const listed = new Set(ids);
  for (const run of auditLog.ends.keys()) {
    if (!listed.has(run) && (await readLastSeq(store, run)) === 0)
      faults.push({ run, kind: 'no-log', text: 'its log is missing, and so is its place in the list of runs' });
  }
  return {
    runs: ids.length,
    events,
    entries: auditLog.entries,
    auditLogHead: auditLog.head,
    lostAt: auditLog.lostAt,
    faults: faults.slice(0, FAULTS_MAX),
  };
}
