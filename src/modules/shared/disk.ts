import { testEach, type Check } from './checks.ts';
import { text, wholeNumber, type ReportOn } from './facts.ts';
import { cause, fail, warn, type Findings } from './findings.ts';

/** What `report_data_disks` and `report_service_volumes` report about the file systems of a service's data. */
export const DISK = {
  key: 'disk',
  facts: {
    /** Percent. */
    used: wholeNumber,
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

/** The check `disk` of a service. `percent` is from where it warns and fails; both limits are our own judgement. */
export function diskCheck(service: string, percent = { warn: 85, fail: 95 }): Check<{ disks: DiskReport[] }> {
  const testSpace = ({ label, facts }: DiskReport): Findings => {
    if (facts['read-only'] !== undefined) return fail(`The disk of ${label} is read-only`);
    const usage = `The disk of ${label} is ${facts.used}% full`;
    return facts.used >= percent.fail ? fail(usage) : facts.used >= percent.warn && warn(usage);
  };
  return {
    id: 'disk',
    title: 'Enough disk space',
    failure: `A ${service} disk is almost full or read-only`,
    criterion: `the data's file system is mounted, writable and less than ${percent.warn}% full (fails at ${percent.fail}%)`,
    isCause: true,
    assess({ disks }) {
      const highest = Math.max(0, ...disks.map(({ known }) => known.used ?? 0));
      return {
        findings: [testEach(disks, testSpace).findings, disks.map(testMounted)],
        value: `${highest}%`,
        passText: `At most ${highest}% full on ${disks.length} hosts`,
      };
    },
  };
}
