import { count } from '../../core/text.ts';
import type { Refusal } from '../contract/module.ts';
import { listHosts, testEach, type Check } from './checks.ts';
import { flag, text, wholeNumber, type ReportOn } from './facts.ts';
import { cause, grade, warn, type Finding, type Findings } from './findings.ts';

/** What `report_forecast` reports: the file system that will be full first. */
export const forecast = text
  .regex(/^\d{1,18} \/.*$/)
  .transform((fact) => ({ days: Number.parseInt(fact, 10), path: fact.slice(fact.indexOf('/')) }))
  .optional();

/** A disk that will be full sooner is a warning: time enough to act, even over a weekend. */
export const DAYS_LEFT_WARN = 7;

/** ", with about 3 days left"; empty unless it will be full within a year. */
export function describeDaysLeft(days = Infinity): string {
  if (days > 365) return '';
  return days === 0 ? ', with less than a day left' : `, with about ${count(days, 'day')} left`;
}

/** What `report_data_disks` and `report_service_volumes` report about the file systems of a service's data. */
export const DISK = {
  key: 'disk',
  facts: {
    /** This and the next are percent, rounded up. */
    used: wholeNumber,
    'inodes-used': wholeNumber.default(0),
    /** No space or inode is left, whereas a disk at 100% may still have gigabytes. */
    exhausted: flag().optional(),
    forecast,
    'read-only': text.optional(),
    /** The mount point of a missing volume. */
    unmounted: text.optional(),
    /** `<unit> <mount point>`: the unit would start without that volume. */
    optional: text.optional(),
  },
};

export type DiskReport = ReportOn<typeof DISK>;

/** A fault when a volume with the service's data is missing, and a warning when it may be at boot. */
export function testMounted({ label, facts: { unmounted, optional = '' } }: DiskReport): Findings {
  if (unmounted !== undefined) {
    return cause(`${unmounted} is not mounted on ${label}`, {
      fix: `Attach the volume, then type \`reboot ${label}\`.`,
    });
  }
  const [, unit, point] = /^(\S+) (.+)$/.exec(optional) ?? [];
  return (
    point !== undefined && warn(`${unit} on ${label} would start without its volume: add RequiresMountsFor=${point}`)
  );
}

/** A disk that takes no more writes. Until it is completely full, it explains no other fault. */
export function findUnwritable({ label, known }: DiskReport): Finding | undefined {
  const { used = 0, 'inodes-used': inodes = 0, 'read-only': path } = known;
  if (path !== undefined) {
    return cause(`The disk of ${label} is read-only`, { fix: 'Check its file system, then mount it for writing.' });
  }
  if (used >= 100)
    return cause(`The disk of ${label} is ${used}% full`, { fix: 'Free some space, or enlarge the disk.' });
  const fix = 'Delete some files, or enlarge the disk.';
  return inodes < 100 ? undefined : cause(`The disk of ${label} has run out of inodes`, { fix });
}

const refusesWrites = ({ known }: DiskReport): boolean => known.exhausted ?? known['read-only'] !== undefined;

/** An outage if none of these disks takes writes. A server may stay up then, and pass a test that writes nothing. */
export function testOutage(disks: readonly DiskReport[]): Finding | undefined {
  const [first] = disks.every(refusesWrites) ? disks.map(findUnwritable) : [];
  return first && { ...first, isOutage: true };
}

/** For the safety rule of a repair that has to write to these disks. */
export function refuseUnwritable(disks: readonly DiskReport[]): Refusal | undefined {
  const [first] = disks.filter(refusesWrites).map(findUnwritable);
  return first && { reason: `${first.text}.`, fix: first.fix ?? '' };
}

/** The check `disk` of a service. `percent` is from where it warns and fails; both limits are our own judgement. */
export function diskCheck(service: string, percent = { warn: 85, fail: 95 }): Check<{ disks: DiskReport[] }> {
  const testSpace = (disk: DiskReport): Findings => {
    const { label, facts } = disk;
    const unwritable = findUnwritable(disk);
    if (unwritable !== undefined) return unwritable;
    const { days = Infinity } = facts.forecast ?? {};
    const usage = `The disk of ${label} is ${facts.used}% full${describeDaysLeft(days)}`;
    const inodes = facts['inodes-used'];
    return [
      grade(facts.used, percent, usage) || (days < DAYS_LEFT_WARN && warn(usage)),
      grade(inodes, percent, `The disk of ${label} uses ${inodes}% of its inodes`),
    ];
  };
  return {
    id: 'disk',
    title: 'Enough disk space',
    failure: `A ${service} disk is almost full or read-only`,
    criterion: `the data's file system is mounted, writable and less than ${percent.warn}% full (fails at ${percent.fail}%)`,
    isCause: true,
    assess({ disks }) {
      const highest = Math.max(0, ...disks.map(({ known }) => known.used ?? 0));
      const fewest = Math.min(...disks.flatMap(({ known }) => known.forecast?.days ?? []));
      return {
        findings: [testEach(disks, testSpace).findings, disks.map(testMounted)],
        faulty: listHosts(disks.filter(findUnwritable)),
        value: `${highest}%`,
        passText: `At most ${highest}% full on ${disks.length} hosts${describeDaysLeft(fewest)}`,
      };
    },
  };
}
