import { listNames } from '../../core/text.ts';
import { listHosts, withTest, type Check } from '../shared/checks.ts';
import { attempt, cause, fail, unknown, type Findings } from '../shared/findings.ts';
import { onePrimaryCheck } from '../shared/primary.ts';
import { onPrimary, type Cluster, type Server } from './cluster.ts';
import { DAMAGE_CHECK } from './damage-check.ts';
import { PROXY_CHECKS } from './proxy-checks.ts';
import { REPLICATED_CHECK } from './replicated-check.ts';
import { REPLICATION_CHECKS } from './replication-checks.ts';
import { SETUP_CHECKS } from './setup-checks.ts';
import { SPACE_CHECKS } from './space-checks.ts';
import { STORE_CHECKS } from './store-checks.ts';
import { WRITE_CHECKS } from './write-checks.ts';

const ONE_PRIMARY = onePrimaryCheck(
  'PostgreSQL',
  'exactly one of the three nodes is not in recovery; stopped nodes do not count',
);

function testRestore({ setups, primary }: Cluster): Findings {
  const hosts = listHosts(setups.filter(({ known }) => known.restoring));
  const [target] = hosts;
  if (target === undefined) return undefined;
  const next = primary === undefined ? 'restore again' : 'repair each of these nodes';
  return cause(`A restore is unfinished on ${listNames(hosts)}`, {
    fix: `Resume its run. If that was abandoned, ${next}.`,
    ...(primary && { repair: { name: 'rebuild', target } }),
  });
}

function testVectors({ host: { name }, facts, known }: Server): Findings {
  if (known.vector === undefined) return unknown(`Can't query the application database on ${name}`);
  if (!known.vector) return fail(`pgvector is not installed in the application database on ${name}`);
  return facts.distance !== '5' && fail(`pgvector on ${name} computes a distance of ${facts.distance}, not 5`);
}

/** The module's checks, in the order of their results. README.md explains the limits and our own measurements. */
export const CHECKS: Check<Cluster>[] = [
  // postgresql.org/docs, Recovery Information Functions: pg_is_in_recovery
  withTest(ONE_PRIMARY, testRestore),
  ...REPLICATION_CHECKS,
  REPLICATED_CHECK,
  ...STORE_CHECKS,
  ...SETUP_CHECKS,
  ...WRITE_CHECKS,
  ...PROXY_CHECKS,
  DAMAGE_CHECK,

  // github.com/pgvector/pgvector, README: operator <->
  {
    id: 'pgvector',
    title: 'pgvector works',
    failure: 'pgvector does not work',
    criterion:
      'it is installed in the application database, and computes the distance between [1,2,3] and [4,6,3] as 5',
    isSetting: true,
    manualFix: 'If your apps need it, install pgvector on each node and run `CREATE EXTENSION vector`.',
    assess: ({ primary, missingPrimary }) => ({
      findings: primary === undefined ? missingPrimary : attempt(() => testVectors(primary)),
      value: primary?.known.distance ?? '-',
      passText: 'pgvector computes the right distance',
    }),
  },

  ...SPACE_CHECKS,

  // postgresql.org/docs, The Cumulative Statistics System: pg_stat_archiver
  {
    id: 'archiver',
    title: 'No WAL waits for a failing archive',
    failure: 'WAL archiving is failing, which fills the disk',
    criterion: "the primary's archive_command, if it has one, succeeded the last time; our backups don't use it",
    isBeyondDeploy: true,
    assess: onPrimary(({ host, facts: { archive } }) => ({
      findings: archive === 'failing' && fail(`WAL archiving is failing on ${host.name}`),
      value: archive,
    })),
  },
];
