import type { CheckStatus } from '../../src/modules/contract/checks.ts';
import { findModule } from '../../src/modules/index.ts';
import { buildAppsTable } from '../fleet/apps/faults.ts';
import { BASE_TABLE, INVENTORY_TABLE } from '../fleet/base/faults.ts';
import type { FaultTable } from '../fleet/injected.ts';
import { K3S_TABLE } from '../fleet/k3s/faults.ts';
import { MARIADB_TABLE } from '../fleet/mariadb/faults.ts';
import { MINIO_TABLE } from '../fleet/minio/faults.ts';
import { ETCD_TABLE, POSTGRESQL_TABLE } from '../fleet/postgresql/faults.ts';
import { PROXYSQL_TABLE } from '../fleet/proxysql/faults.ts';
import { RABBITMQ_TABLE } from '../fleet/rabbitmq/faults.ts';
import { REDIS_TABLE } from '../fleet/redis/faults.ts';
import { buildLbTable } from '../modules/lb/faults.ts';

/** Each fault of a backup needs a story of its own, so separate tests show them. */
const BACKUP_TABLE: FaultTable = {
  module: 'backup',
  unusual: {},
  faults: [],
  fixtures: [
    { check: 'jobs', test: 'test/fleet/backup/postgresql/deployed.test.ts', because: 'a stream is stopped' },
    { check: 'fresh', test: 'test/fleet/backup/postgresql/standalone.test.ts', because: 'a backup is killed' },
    { check: 'streaming', test: 'test/modules/backup/assess.test.ts', because: 'it takes five minutes to fail' },
    { check: 'gaps', test: 'test/fleet/backup/postgresql/standalone.test.ts', because: 'a segment is deleted' },
    {
      check: 'slot',
      test: 'test/fleet/backup/postgresql/deployed.test.ts',
      because: 'a stream is stopped while the primary writes',
    },
    {
      check: 'tested',
      test: 'test/fleet/backup/postgresql/standalone.test.ts',
      because: 'the copy lacks an extension',
    },
    { check: 'size', test: 'test/fleet/backup/postgresql/standalone.test.ts', because: 'all tables are dropped' },
    { check: 'off-site', test: 'test/modules/backup/assess.test.ts', because: 'it takes 26 hours to fail' },
    { check: 'key', test: 'test/fleet/backup/recovery.test.ts', because: 'nobody has entered the sheet' },
    { check: 'disk', test: 'test/fleet/backup/postgresql/standalone.test.ts', because: 'the volume is full' },
  ],
};

function notNeeded(): never {
  throw new Error('The page only describes faults, and injects none.');
}

/** The faults that docs/checks.md lists. */
export const FAULT_TABLES: readonly FaultTable[] = [
  INVENTORY_TABLE,
  BASE_TABLE,
  POSTGRESQL_TABLE,
  ETCD_TABLE,
  REDIS_TABLE,
  RABBITMQ_TABLE,
  MINIO_TABLE,
  MARIADB_TABLE,
  PROXYSQL_TABLE,
  K3S_TABLE,
  buildLbTable(notNeeded),
  buildAppsTable(notNeeded),
  BACKUP_TABLE,
];

const ANSWERS: readonly CheckStatus[] = ['fail', 'warn', 'unknown', 'pass'];

/** The paragraphs of a section. It has a line for each fault, and a line for each check that no fault changes. */
function formatSection({ module, variant, note, unusual, faults, fixtures }: FaultTable): string[] {
  const checks = findModule(module)?.checks.map(({ id }) => id) ?? [];
  /** "fail `a`, `b`; unknown `c`" */
  const formatAnswers = (answers: Readonly<Record<string, CheckStatus>>) =>
    ANSWERS.flatMap((answer) => {
      const ids = checks.filter((check) => answers[check] === answer).map((check) => `\`${check}\``);
      return ids.length === 0 ? [] : [`${answer} ${ids.join(', ')}`];
    }).join('; ');
  const shownElsewhere = checks.flatMap((check) => fixtures.filter((fixture) => fixture.check === check));
  const lines = [
    ...faults.map(({ title, turns }) => `- ${title}: ${formatAnswers(turns)}`),
    ...shownElsewhere.map(({ check, test, because }) => `- \`${check}\`: shown by ${test} (${because})`),
  ];
  return [
    variant === undefined ? `### Faults of ${module}` : `### Faults of ${module} with ${variant}`,
    ...(note === undefined ? [] : [note]),
    ...(Object.keys(unusual).length === 0 ? [] : [`On healthy test hosts: ${formatAnswers(unusual)}.`]),
    lines.join('\n'),
  ];
}

/** The paragraphs of docs/checks.md that say which fault makes which checks of this module fail. */
export function describeFaultsOf(name: string): string[] {
  return FAULT_TABLES.filter(({ module }) => module === name).flatMap(formatSection);
}
