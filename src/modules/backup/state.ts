import * as z from 'zod';
import { SCHEDULES } from '../contract/backups.ts';
import type { HostReport } from '../contract/checks.ts';
import { DISK } from '../shared/disk.ts';
import { json, readReport, readReports, text, wholeNumber } from '../shared/facts.ts';
import { fail, type Finding } from '../shared/findings.ts';
import type { Site } from '../shared/roles.ts';
import {
  listOrchestrators,
  listSources,
  listUncovered,
  OFF_SITE,
  OWN_STATE,
  type Owner,
  type Source,
} from './sources.ts';

/** Seconds since 1970, by the backup host's clock. */
const moment = z.number().min(0).max(1e10);

/** The last run of a job. It failed if it has a `reason`. */
const JobResult = z.object({
  at: moment,
  reason: text.optional(),
  fix: text.optional(),
  notCompared: text.default(''),
  notBackedUp: text.default(''),
});

const Stream = z.object({
  /** All writes up to then have arrived. */
  until: moment.nullable(),
  /** `newest`: the latest writes can't be restored. */
  gap: z.enum(['none', 'older', 'newest']),
  /** Why the primary could not be asked about the rest. */
  error: text.optional(),
  isLost: z.boolean().optional(),
  heldBytes: z.number().optional(),
  /** Negative without a limit. */
  limitBytes: z.number().optional(),
});

const SourceState = z.object({
  now: moment,
  addresses: z.array(text),
  /** The two newest, oldest first. */
  backups: z.array(z.object({ at: moment, bytes: z.number() })),
  windows: z.array(z.tuple([moment, moment])),
  /** The last backup with data, if the newest has none. */
  lastFilledAt: moment.nullable(),
  stream: Stream.nullable(),
  /** Only for KeyBuzz's own state: when somebody last entered the current recovery sheet. */
  confirmedAt: moment.nullish(),
  /** Only for the off-site copy: why its newest snapshot lacks backups of a source, by the name of that source. */
  skipped: z.record(text, text).optional(),
  isBackingUp: z.boolean(),
  lastBackup: JobResult.nullable(),
  lastTest: JobResult.nullable(),
});

/** What the backup host has of a source. `log` is what its stream carries. */
export type SourceState = z.infer<typeof SourceState> & {
  name: string;
  intervalSeconds: number;
  log: string;
  /** Why the newest off-site copy lacks backups of this source. */
  offSiteError: string | undefined;
};

const names = text.transform((list) => list.split(' ').filter(Boolean));

const HOST = {
  facts: {
    'stopped-units': names,
    'outdated-files': names,
    'free-bytes': wholeNumber,
  },
};

/** What to do about files of a source that the backup host can't handle. */
export const DAMAGE_FIX = 'See “What a hacked source can do” in docs/backups.md.';

/** A source's state, or why there is none. */
export type SourceReport = Pick<Source, 'name' | 'hosts'> & ({ state: SourceState } | { problem: Finding });

/** Parses what the status scripts have reported about the sources of these modules. */
export function readBackups(site: Site<'stores'>, modules: readonly Owner[], reports: readonly HostReport[]) {
  const sources = listSources(modules, site);
  const [store] = site.stores;
  const facts = { state: json(SourceState), unreadable: text.optional() };
  const skipped = readReport({ key: `source.${OFF_SITE}`, facts }, store, reports).known.state?.skipped;
  const readSource = ({ name, hosts, schedule, stream }: Source): SourceReport => {
    const host = name === OWN_STATE ? (hosts[0] ?? store) : store;
    const { known, problem } = readReport({ key: `source.${name}`, facts }, host, reports);
    if (known.state !== undefined)
      return {
        name,
        hosts,
        state: {
          ...known.state,
          name,
          log: stream ?? 'log',
          intervalSeconds: SCHEDULES[schedule].seconds,
          offSiteError: skipped?.[name],
        },
      };
    if (known.unreadable !== undefined) {
      const unreadable = `The backups of ${name} can't be read: ${known.unreadable}`;
      return { name, hosts, problem: fail(unreadable, { fix: DAMAGE_FIX }) };
    }
    return { name, hosts, problem: problem ?? fail(`Backups of ${name} are not set up`) };
  };
  return {
    host: readReport(HOST, store, reports),
    orchestrators: readReports(HOST, listOrchestrators(sources), reports),
    disks: [readReport(DISK, store, reports)],
    sources: sources.map(readSource),
    uncovered: listUncovered(modules, site),
  };
}

/** The backups as the backup host and the orchestrator report them. */
export type Backups = ReturnType<typeof readBackups>;
