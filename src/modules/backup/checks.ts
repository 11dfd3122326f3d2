import { formatBytes, listNames } from '../../core/text.ts';
import type { BackupOverview } from '../contract/checks.ts';
import type { Check } from '../shared/checks.ts';
import { diskCheck } from '../shared/disk.ts';
import { attempt, fail, SEVERITY, warn, type Finding, type Findings } from '../shared/findings.ts';
import { SOURCE_CHECKS } from './source-checks.ts';
import { OFF_SITE } from './sources.ts';
import type { Backups, SourceReport, SourceState } from './state.ts';

const DISK_CHECK = diskCheck('backup', { warn: 80, fail: 95 });

const listStates = ({ sources }: Backups): SourceState[] =>
  sources.flatMap((one) => ('state' in one ? [one.state] : []));

function testSource(source: SourceReport, test: (state: SourceState) => Findings): Finding[] {
  return attempt(() => ('state' in source ? test(source.state) : source.problem));
}

function summarizeSource(source: SourceReport): BackupOverview['sources'][number] {
  const findings = SOURCE_CHECKS.filter(({ only = source }) => only.name === source.name).flatMap(({ test }) =>
    testSource(source, test),
  );
  const [worst] = SEVERITY.flatMap((answer) => findings.filter((one) => one.answer === answer));
  const problem = worst === undefined ? '' : `${worst.text}. ${worst.fix ?? ''}`.trim();
  const summary = { name: source.name, answer: worst?.answer ?? ('pass' as const), problem };
  if (!('state' in source)) return { ...summary, windows: [] };
  const { now, windows, backups, lastTest } = source.state;
  const [newest, until] = [backups.at(-1), windows.at(-1)?.[1]];
  return {
    ...summary,
    windows,
    ...(until !== undefined && { lossSeconds: Math.max(0, Math.floor(now - until)) }),
    ...(newest && { newest }),
    ...(lastTest !== null && lastTest.reason === undefined && { testedAt: lastTest.at }),
  };
}

function summarize(backups: Backups): BackupOverview {
  const missed = listStates(backups).flatMap(({ name, lastTest }) =>
    lastTest?.notBackedUp ? [`in ${name} ${lastTest.notBackedUp}`] : [],
  );
  return { sources: backups.sources.map(summarizeSource), notBackedUp: [...backups.uncovered, ...missed] };
}

function testUnits({ label, facts: { 'stopped-units': stopped } }: Backups['host']): Findings {
  const are = stopped.length === 1 ? 'is' : 'are';
  return stopped.length > 0 && fail(`${listNames(stopped)} ${are} stopped or disabled on ${label}`);
}

/** An upgrade of KeyBuzz leaves the installed jobs as they are. */
function testFiles({ label, facts: { 'outdated-files': outdated } }: Backups['host']): Findings {
  const text = `The backup jobs on ${label} differ from those of this version of KeyBuzz`;
  return outdated.length > 0 && warn(text, { fix: 'Type `deploy backup`.' });
}

function testJobs({ host, orchestrators, sources }: Backups): Findings {
  const testAddresses = (source: SourceReport) =>
    testSource(source, ({ name, addresses }) => {
      const isSame = source.hosts.every(({ privateIp }) => addresses.includes(privateIp));
      return !isSame && fail(`The hosts of ${name} have changed since its backups were set up`);
    });
  const testHost = (report: Backups['host']) => [testUnits, testFiles].map((test) => attempt(() => test(report)));
  return [[host, ...orchestrators].map(testHost), sources.map(testAddresses)];
}

/** The weekly jobs of all sources run at the same time. */
function testRoom(backups: Backups): Findings {
  const stored = listStates(backups).filter(({ name }) => name !== OFF_SITE);
  const needed = 2 * stored.reduce((sum, { backups: own }) => sum + (own.at(-1)?.bytes ?? 0), 0);
  if (needed === 0 || backups.host.facts['free-bytes'] >= needed) return undefined;
  const text = `${backups.host.label} lacks the ${formatBytes(needed)} for the next backups and their restore tests`;
  return fail(text, { fix: 'Enlarge the backup volume.' });
}

/** The module's checks, in the order of their results. They read the backups, and don't trust a job's exit code. */
export const CHECKS: Check<Backups>[] = [
  {
    id: 'jobs',
    title: 'Backup jobs are scheduled',
    failure: 'Backup jobs are stopped',
    criterion:
      'the stream and the timers of each source are active and enabled, for the hosts of the inventory, and their files are current',
    isVital: true,
    guardsRestore: true,
    assess(backups) {
      const stopped = [backups.host, ...backups.orchestrators].flatMap(({ known }) => known['stopped-units'] ?? []);
      const scheduled = listStates(backups).filter(({ name }) => !stopped.some((unit) => unit.includes(`@${name}.`)));
      return {
        findings: testJobs(backups),
        value: { ok: scheduled.length, of: backups.sources.length },
        ...(backups.host.problem === undefined && { details: { backups: summarize(backups) } }),
      };
    },
  },

  ...SOURCE_CHECKS.map(({ test, only, ...spec }): Check<Backups> => ({
    ...spec,
    upkeep: 'backups',
    assess(backups) {
      const sources = backups.sources.filter(({ name }) => only === undefined || name === only.name);
      if (only !== undefined && sources.length === 0)
        return { findings: backups.host.problem ?? only.otherwise, value: 'none' };
      const findings = sources.map((source) => testSource(source, test).map((one) => ({ ...one, about: source.name })));
      return { findings, value: { ok: findings.filter(({ length }) => length === 0).length, of: sources.length } };
    },
  })),

  {
    ...DISK_CHECK,
    title: 'Enough backup space',
    criterion: `${DISK_CHECK.criterion}, with room for a backup and a copy`,
    assess(backups) {
      const assessment = DISK_CHECK.assess(backups);
      const findings = [assessment.findings, attempt(() => testRoom(backups))];
      return { ...assessment, findings, passText: 'There is room for the next backups and restore tests' };
    },
  },
];
