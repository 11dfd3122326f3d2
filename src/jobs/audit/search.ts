import { listModules } from '../../modules/contract/plan.ts';
import { RunEvent, type Person } from '../run/events.ts';
import type { LogStore } from '../store/append.ts';
import { readEntries } from '../store/log-entries.ts';
import { parseWritten, type WrittenEvent } from '../store/verify-chain.ts';
import { openAuditLog, parseEnd, parseEntry, RunsEnded, type AuditLogBody, type AuditLogEvent } from './audit-log.ts';
import { verify, type Verified } from './verify.ts';

/** Filters of a search; one that is left out matches everything. */
export interface AuditQuery {
  /** True for the people to search for; left out: everybody. */
  isMeant?: ((person: Person) => boolean) | undefined;
  module?: string | undefined;
  verb?: string | undefined;
  sinceMs: number;
  untilMs: number;
}

/** A person's decision, or the end of a run. */
export interface AuditEntry {
  /** ISO 8601, UTC. */
  at: string;
  /** The ID of the run. It is empty if the entry belongs to no run. */
  run: string;
  seq: number;
  /** Undefined for the end of a run. */
  person: Person | undefined;
  /** Type of the event: `approval.given`, `frozen`. */
  what: string;
  /** The run's command; for entries of the audit log the lock or person they are about, if any. */
  about: string;
  /** Reason, note or ending; empty where there is none. */
  text: string;
}

/** Searches, exports and verifies what was decided. Throws ExternalError when Redis does not answer. */
export interface Audit {
  /** Newest first, at most `limit`; `more`: how many were left out. */
  entries(query: AuditQuery, limit: number): Promise<{ entries: AuditEntry[]; more: number }>;
  /** Events of matching runs, then matching entries of the audit log, as JSON lines of at most `bytesMax` in all. */
  lines(query: AuditQuery, bytesMax: number): Promise<{ lines: string[]; isCut: boolean }>;
  verify(): Promise<Verified>;
}

const AUDIT_VERBS: Record<Exclude<AuditLogBody, { command: string }>['type'], string> = {
  frozen: 'freeze',
  unfrozen: 'unfreeze',
  'lock.held': 'lock',
  'lock.dropped': 'unlock',
  'totp.enrolled': 'totp',
  'totp.forgotten': 'totp',
  'policy.accepted': '',
  'runs.ended': '',
};

/** The verb behind an entry of the audit log, and the module or lock that it names. */
function describeEntry(body: AuditLogBody): { verb: string; module: string } {
  if (!('command' in body)) return { verb: AUDIT_VERBS[body.type], module: 'lock' in body ? body.lock : '' };
  const [verb = '', about = ''] = body.command.split(' ');
  // An alert's ID is its subject and a number.
  return { verb, module: about.replace(/-\d+$/, '') };
}

/** The audit entry for an event of a run; undefined unless a person caused it or it is the run's end. */
function toAuditEntry(run: string, command: string, { seq, at, body }: RunEvent): AuditEntry | undefined {
  const base = { at, run, seq, what: body.type, about: command };
  if (body.type === 'run.ended') return { ...base, person: undefined, text: `${body.ending} ${body.reason}`.trim() };
  if (!('person' in body)) return undefined;
  if (body.type === 'run.requested')
    return { ...base, person: body.person, text: (body.breakGlass ?? body.proposal)?.reason ?? '' };
  const text = 'reason' in body ? body.reason : 'note' in body ? body.note : '';
  return { ...base, person: body.person, text };
}

/**
 * Converts an entry of the audit log. It returns undefined for the ends of runs, because the runs' own logs have those.
 */
function auditLogEntry({ seq, at, body }: AuditLogEvent): AuditEntry | undefined {
  if (body.type === 'runs.ended') return undefined;
  if (body.type === 'policy.accepted') {
    const changes = [...body.added.map((one) => `Added ${one}.`), ...body.removed.map((one) => `Removed ${one}.`)];
    const about = `policy.yaml ${body.fileHash.slice(0, 12)}`;
    return { at, run: '', seq, person: body.person, what: body.type, about, text: changes.join(' ') };
  }
  const about = 'command' in body ? body.command : 'whose' in body ? body.whose.name : describeEntry(body).module;
  return { at, run: '', seq, person: body.person, what: body.type, about, text: 'reason' in body ? body.reason : '' };
}

const isInTime = ({ sinceMs, untilMs }: AuditQuery, at: string) =>
  Date.parse(at) >= sinceMs && Date.parse(at) <= untilMs;

function isMatchingEntry(query: AuditQuery, { at, body }: AuditLogEvent): boolean {
  const { verb, module } = describeEntry(body);
  const isVerb = query.verb === undefined || query.verb === verb;
  const isModule = query.module === undefined || query.module === module;
  const isPerson = query.isMeant === undefined || ('person' in body && query.isMeant(body.person));
  return isVerb && isModule && isPerson && isInTime(query, at);
}

/** Whether a run matches the verb and module, by its first event. */
function isMatchingRun({ verb, module }: AuditQuery, first: RunEvent | undefined): boolean {
  if (first?.body.type !== 'run.requested') return false;
  const { plan, command } = first.body;
  const isVerb = verb === undefined || plan.verb === verb || command.split(' ')[0] === verb;
  return isVerb && (module === undefined || listModules(plan).includes(module));
}

/** The runs that may have events in the time range, newest first: also older ones that were still going on in it. */
async function listRuns(store: LogStore, { sinceMs, untilMs }: AuditQuery): Promise<string[]> {
  const { redis } = store;
  const { keys } = store;
  // The sets are read in the order in which a run passes through them, so that no run is missed.
  const active = new Set([
    ...(await redis.zrange(keys.open, 0, '-1')),
    ...(await redis.smembers(keys.ends)).flatMap(parseEnd).map(({ run }) => run),
  ]);
  for await (const { at, body } of openAuditLog(store).written()) {
    if (Date.parse(String(at)) < sinceMs) continue;
    for (const { run } of RunsEnded.safeParse(body).data?.runs ?? []) active.add(run);
  }
  const within = await redis.zrevrangebyscore(keys.runs, untilMs, sinceMs);
  const before = await redis.zrevrangebyscore(keys.runs, `(${sinceMs}`, '-inf');
  return [...within, ...before.filter((run) => active.has(run))];
}

/** Matching runs, one at a time, with their matching events and their whole log. `verify` reports unreadable events. */
async function* findRuns(store: LogStore, query: AuditQuery) {
  const { isMeant } = query;
  for (const run of await listRuns(store, query)) {
    const entries = await readEntries(store, run);
    const first = RunEvent.safeParse(parseWritten(entries[0]?.json)).data;
    if (!isMatchingRun(query, first)) continue;
    const written = entries.map(({ json }) => parseWritten(json));
    const events = written
      .flatMap((event) => RunEvent.safeParse(event).data ?? [])
      .filter(({ at }) => isInTime(query, at))
      .filter(({ body }) => isMeant === undefined || ('person' in body && isMeant(body.person)));
    const command = first?.body.type === 'run.requested' ? first.body.command : '';
    if (events.length > 0) yield { run, command, events, written };
  }
}

/** Matching entries of the audit log, oldest first. */
async function* findEntries(store: LogStore, query: AuditQuery) {
  for await (const written of openAuditLog(store).written()) {
    const event = parseEntry(written);
    if (isMatchingEntry(query, event)) yield { event, written };
  }
}

/** The lines of an export, in pieces that must not be cut. */
async function* exportLines(store: LogStore, query: AuditQuery): AsyncGenerator<string[]> {
  for await (const { run, written } of findRuns(store, query))
    yield written.map((event) => formatExportLine(run, event));
  for await (const { written } of findEntries(store, query)) yield [formatExportLine('', written)];
}

/** Opens the audit of a prefix. It reads one log at a time, and keeps only what it returns. */
export function openAudit(store: LogStore): Audit {
  return {
    async entries(query, limit) {
      const entries: AuditEntry[] = [];
      let more = 0;
      const add = (entry: AuditEntry | undefined) => {
        if (entry === undefined) return;
        entries.push(entry);
        entries.sort((a, b) => b.at.localeCompare(a.at) || b.seq - a.seq);
        more += entries.splice(limit).length;
      };
      for await (const { run, command, events } of findRuns(store, query)) {
        for (const event of events) add(toAuditEntry(run, command, event));
      }
      for await (const { event } of findEntries(store, query)) add(auditLogEntry(event));
      return { entries, more };
    },
    async lines(query, bytesMax) {
      const lines: string[] = [];
      let bytes = 0;
      for await (const piece of exportLines(store, query)) {
        bytes += piece.reduce((sum, line) => sum + Buffer.byteLength(line) + 1, 0);
        if (bytes > bytesMax) return { lines, isCut: true };
        lines.push(...piece);
      }
      return { lines, isCut: false };
    },
    verify: () => verify(store),
  };
}

/** Entries of the audit log have `auditLog: true` instead of a run. */
function formatExportLine(run: string, event: WrittenEvent): string {
  return JSON.stringify(run === '' ? { auditLog: true, ...event } : { run, ...event });
}
