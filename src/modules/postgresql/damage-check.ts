import { listNames } from '../../core/text.ts';
import { listResponding, testEach, type Check } from '../shared/checks.ts';
import { fail, type Findings } from '../shared/findings.ts';
import type { Cluster, Server } from './cluster.ts';
import { listDetached } from './replication-checks.ts';

export const DAMAGE_FIX = 'See “The data of a node is damaged” in docs/restore/postgresql.md.';

/** Returns true if PostgreSQL on this node has read a page with a wrong checksum. */
export const isDamaged = (server: Server | undefined): boolean => (server?.known.damaged ?? []).length > 0;

function testPages(server: Server, cluster: Cluster): Findings {
  if (server.facts.damaged.length === 0) return undefined;
  const { name } = server.host;
  const finding = fail(`${name} has read damaged pages in ${listNames(server.facts.damaged)}`);
  const { primary } = cluster;
  const canRebuild = primary !== undefined && !isDamaged(primary) && listDetached(cluster).every((one) => one === name);
  return canRebuild ? { ...finding, repair: { name: 'rebuild', target: name } } : { ...finding, fix: DAMAGE_FIX };
}

// postgresql.org/docs, The Cumulative Statistics System: pg_stat_database.checksum_failures
export const DAMAGE_CHECK: Check<Cluster> = {
  id: 'checksums',
  title: 'No node has read a damaged page',
  failure: 'The data of a PostgreSQL node is damaged',
  criterion: 'checksum_failures in pg_stat_database is 0 on each running node; without data checksums it stays 0',
  isAdvisory: true,
  isBeyondDeploy: true,
  assess(cluster) {
    const running = listResponding(cluster.servers);
    const { findings, value } = testEach(running, (server) => testPages(server, cluster));
    const isOff = running.some(({ facts }) => !facts.checksums);
    return {
      findings: [findings, cluster.missingPrimary],
      value,
      passText: isOff ? "Data checksums are off, so PostgreSQL doesn't notice most damaged pages" : undefined,
    };
  },
};
