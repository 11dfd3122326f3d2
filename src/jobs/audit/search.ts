import { listModules } from '../../modules/contract/plan.ts';
import type { Person, RunEvent } from '../run/events.ts';
import type { LogStore } from '../store/append.ts';
import { readEvents } from '../store/run-log.ts';
import { readWritten, type WrittenEvent } from '../store/verify-chain.ts';
import { openAuditLog, type AuditLogBody, type AuditLogEvent } from './audit-log.ts';
import { inBatches, newestRuns, verify, type Verified } from './verify.ts';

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
  /** Empty: it belongs to no run. */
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
  entries(query: AuditQuery, limit: number): Promise<{ entries: AuditEntry[]; more: number; isCut: boolean }>;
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
  if (body.type === 'run.requested') return { ...base, person: body.person, text: body.breakGlass?.reason ?? '' };
  const text = 'reason' in body ? body.reason : 'note' in body ? body.note : '';
  return { ...base, person: body.person, text };
}

/** The same for the audit log, except for ends of runs: those are in the runs' own logs. */
function auditLogEntry({ seq, at, body }: AuditLogEvent): AuditEntry | undefined {
  if (body.type === 'runs.ended') return undefined;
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

export function openAudit(store: LogStore): Audit {
  const auditLog = openAuditLog(store);

  /** Matching runs with their events. `verify` reports the logs that can't be read. */
  async function matching(query: AuditQuery) {
    const { ids, isCut } = await newestRuns(store);
    const read = await inBatches(ids, async (run) => {
      const events = await readEvents(store, run).catch((error: unknown) => emptyIfBroken(error));
      const last = events.at(-1);
      const matchesQuery =
        last !== undefined && isMatchingRun(query, events[0]) && Date.parse(last.at) >= query.sinceMs;
      return matchesQuery ? [{ run, events }] : [];
    });
    return { runs: read.flat(), isCut };
  }

  return {
    async entries(query, limit) {
      const { runs, isCut } = await matching(query);
      const { isMeant: matchesPerson } = query;
      const ofRuns = runs.flatMap(({ run, events }) => {
        const [first] = events;
        const command = first?.body.type === 'run.requested' ? first.body.command : '';
        return events.flatMap((event) => toAuditEntry(run, command, event) ?? []);
      });
      const fromRuns = ofRuns.filter(
        ({ at, person }) =>
          isInTime(query, at) && (matchesPerson === undefined || (person !== undefined && matchesPerson(person))),
      );
      const matchingEntries = (await auditLog.events()).filter((event) => isMatchingEntry(query, event));
      const others = matchingEntries.flatMap((event) => auditLogEntry(event) ?? []);
      const all = [...fromRuns, ...others].sort((a, b) => b.at.localeCompare(a.at) || b.seq - a.seq);
      return { entries: all.slice(0, limit), more: Math.max(0, all.length - limit), isCut };
    },
    async lines(query, bytesMax) {
      const { runs, isCut } = await matching(query);
      const { isMeant: matchesPerson } = query;
      const lines: string[] = [];
      let [bytes, isFull] = [0, false];
      const add = (more: readonly string[]) => {
        const size = more.reduce((sum, line) => sum + Buffer.byteLength(line) + 1, 0);
        if (isFull || bytes + size > bytesMax) isFull = true;
        else {
          lines.push(...more);
          bytes += size;
        }
      };
      for (const { run, events } of runs) {
        const own = events.filter(({ at }) => isInTime(query, at));
        const isMatching =
          matchesPerson === undefined || own.some(({ body }) => 'person' in body && matchesPerson(body.person));
        if (own.length > 0 && isMatching)
          add((await readWritten(store, run)).map((event) => formatExportLine(run, event)));
      }
      const matchingEntries = new Set(
        (await auditLog.events()).filter((e) => isMatchingEntry(query, e)).map(({ seq }) => seq),
      );
      const written = (await auditLog.written()).filter(({ seq }) => matchingEntries.has(Number(seq)));
      add(written.map((event) => formatExportLine('', event)));
      return { lines, isCut: isCut || isFull };
    },
    verify: () => verify(store),
  };
}

/** Treats a broken log as empty, so that it doesn't hide the others. An unreachable Redis is still an error. */
function emptyIfBroken(error: unknown): RunEvent[] {
  if (error instanceof Error && 'code' in error && error.code === 'KEYBUZZ_LOG_BROKEN') return [];
  throw error;
}

/** Entries of the audit log have `auditLog: true` instead of a run. */
function formatExportLine(run: string, event: WrittenEvent): string {
  return JSON.stringify(run === '' ? { auditLog: true, ...event } : { run, ...event });
}
