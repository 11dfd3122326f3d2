import type { Check } from '../shared/checks.ts';
import { attempt, fail, unknown, warn, type Findings } from '../shared/findings.ts';
import { onePrimaryCheck } from '../shared/primary.ts';
import type { Cluster, Server } from './cluster.ts';
import { PROXY_CHECKS } from './proxy-checks.ts';
import { REPLICATION_CHECKS } from './replication-checks.ts';
import { SETUP_CHECKS } from './setup-checks.ts';
import { SPACE_CHECKS } from './space-checks.ts';
import { STORE_CHECKS } from './store-checks.ts';
import { WRITE_CHECKS } from './write-checks.ts';

/** Hours since WAL was last archived, from which `backup` warns. */
const ARCHIVED_HOURS_MAX = 26;

/** "12 min" or "3 h". */
function formatAge(seconds: number): string {
  return seconds < 3600 ? `${Math.floor(seconds / 60)} min` : `${Math.floor(seconds / 3600)} h`;
}

function testVectors({ host: { name }, facts, known }: Server): Findings {
  if (known.vector === undefined) return unknown(`Can't query the application database on ${name}`);
  if (!known.vector) return fail(`pgvector is not installed in the application database on ${name}`);
  return facts.distance !== '5' && fail(`pgvector on ${name} computes a distance of ${facts.distance}, not 5`);
}

/** The module's checks, in the order of their results. README.md explains the limits and our own measurements. */
export const CHECKS: Check<Cluster>[] = [
  // postgresql.org/docs, Recovery Information Functions: pg_is_in_recovery
  {
    ...onePrimaryCheck('PostgreSQL', 'exactly one of the three nodes is not in recovery; stopped nodes do not count'),
    isBeyondDeploy: true,
  },
  ...REPLICATION_CHECKS,
  ...STORE_CHECKS,
  ...SETUP_CHECKS,
  ...WRITE_CHECKS,
  ...PROXY_CHECKS,

  // github.com/pgvector/pgvector, README: operator <->
  {
    id: 'pgvector',
    title: 'pgvector works',
    failure: 'pgvector does not work',
    criterion:
      'it is installed in the application database, and computes the distance between [1,2,3] and [4,6,3] as 5',
    isSetting: true,
    assess: ({ primary, missingPrimary }) => ({
      findings: primary === undefined ? missingPrimary : attempt(() => testVectors(primary)),
      value: primary?.known.distance ?? '-',
      passText: 'pgvector computes the right distance',
    }),
  },

  ...SPACE_CHECKS,

  // postgresql.org/docs, The Cumulative Statistics System: pg_stat_archiver
  {
    id: 'backup',
    title: 'Backups are up to date',
    failure: 'PostgreSQL has no up-to-date backup',
    criterion: `the primary archives its WAL, the last within ${ARCHIVED_HOURS_MAX} h; no archive is a warning`,
    upkeep: 'backups',
    isBeyondDeploy: true,
    assess({ primary, primaryName, missingPrimary }) {
      if (primary === undefined) return { findings: missingPrimary, value: '-' };
      const { facts, known } = primary;
      const seconds = known['archived-seconds-ago'];
      const age = seconds === undefined ? 'none' : formatAge(seconds);
      const passText = `The last WAL was archived ${age} ago`;
      const findings = attempt(() => {
        if (facts.archive === 'off') return warn(`There is no backup: WAL archiving is off on ${primaryName}`);
        if (facts.archive === 'failing') return fail(`WAL archiving is failing on ${primaryName}`);
        if (seconds === undefined) return warn(`${primaryName} has not archived any WAL yet`);
        return seconds >= ARCHIVED_HOURS_MAX * 3600 && warn(passText);
      });
      return { findings, value: known.archive === undefined ? '-' : age.replace(' ', ''), passText };
    },
  },
];
