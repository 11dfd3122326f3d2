import { listResponding, type Check } from '../shared/checks.ts';
import { quote } from '../shared/facts.ts';
import { attempt, cause, unknown, warn, type Findings } from '../shared/findings.ts';
import { onPrimary, type Cluster, type Route, type Server } from './cluster.ts';
import { FREE_CONNECTIONS, SQLSTATE } from './errors.ts';
import { isAwaited } from './replication-checks.ts';

/** In transactions. PostgreSQL refuses writes at about 2.1 billion. */
const XID_AGE = { warn: 500e6, fail: 1500e6 };

const CONNECTIONS_PERCENT_WARN = 80;

function adviseVacuum({ host, facts: { oldest, 'xid-holder': holder } }: Server): string {
  const release = holder === undefined ? '' : `First get rid of ${holder}, which holds the oldest transaction ID. `;
  return oldest.isOpen
    ? `${release}Run \`VACUUM\` as superuser in the database ${oldest.database} on ${host.name}.`
    : `${release}Only autovacuum can \`VACUUM\` ${oldest.database}: check that its launcher is running on ${host.name}.`;
}

function testAge(primary: Server, { routes }: Cluster): Findings {
  const { database, age } = primary.facts.oldest;
  const fix = adviseVacuum(primary);
  const old = `${Math.floor(age / 1e6)} million transactions old`;
  if (age < XID_AGE.fail) return age >= XID_AGE.warn && warn(`${database} needs a VACUUM: it is ${old}`, { fix });
  const danger = `${database} is close to transaction ID wraparound`;
  return routes.write.some(({ known }) => known.refusal?.startsWith(SQLSTATE.limitExceeded))
    ? cause(`PostgreSQL refuses writes: ${danger}`, { fix, isOutage: true })
    : cause(`${danger}: it is ${old}`, { fix });
}

function testConnections({ label, facts: { sessions } }: Server, isPrimary: boolean): Findings {
  const { used, limit, user } = sessions;
  const holder = user === null ? '' : `: ${user} holds the most`;
  const fix = FREE_CONNECTIONS;
  if (used >= limit)
    return cause(`${label} has no free connection${holder}`, { fix, ...(isPrimary && { isOutage: true }) });
  const isClose = used * 100 >= limit * CONNECTIONS_PERCENT_WARN;
  return isClose && warn(`${label} uses ${used} of ${limit} connections${holder}`, { fix });
}

function testWrite({ facts }: Route, { host: { name }, facts: primary }: Server): Findings {
  const refuse = (reason: string, fix: string) =>
    cause(`PostgreSQL refuses writes: ${reason}`, { fix, isOutage: true });
  if (facts.refusal !== undefined) return refuse(quote(facts.refusal), `Type \`services ${name}\` for its log.`);
  if (facts['read-only']) {
    const fix = `Reset it on ${name}: it may be set for the server, the applications' database or their user.`;
    return refuse('default_transaction_read_only is on', fix);
  }
  if (!primary.synchronous || facts.commit === 'off' || facts.commit === 'local') return undefined;
  const awaited = primary.replicas.filter(isAwaited).map((stream) => stream.name);
  if (awaited.length > 0 && primary.sessions.stuck === 0) return undefined;
  const missing = awaited.join(', ') || 'a synchronous replica, and none is streaming';
  return cause(`Commits on ${name} hang: they wait for ${missing}`, { isOutage: true });
}

/** The first one that finds an outage gives the headline, so the most general is last. */
export const WRITE_CHECKS: Check<Cluster>[] = [
  // postgresql.org/docs, Preventing Transaction ID Wraparound Failures
  {
    id: 'wraparound',
    title: 'Transaction ID wraparound is far off',
    failure: 'PostgreSQL is close to transaction ID wraparound',
    criterion: 'the oldest transaction ID is less than 500 million transactions old (fails at 1.5 billion)',
    isBeyondDeploy: true,
    assess: onPrimary((primary, cluster) => ({
      findings: testAge(primary, cluster),
      value: String(primary.facts.oldest.age),
    })),
  },

  // postgresql.org/docs, Connection Settings
  {
    id: 'connections',
    title: 'Enough free connections',
    failure: 'PostgreSQL has no free connection',
    criterion: `each running node uses less than ${CONNECTIONS_PERCENT_WARN}% of the connections that are not reserved (fails at 100%)`,
    isBeyondDeploy: true,
    assess: ({ servers, primary, missingPrimary }) => ({
      findings: [
        missingPrimary,
        listResponding(servers).map((server) => attempt(() => testConnections(server, server === primary))),
      ],
      value: String(primary?.known.sessions?.used ?? '-'),
    }),
  },

  // Our own measurement
  {
    id: 'writes',
    title: 'The primary accepts writes',
    failure: 'PostgreSQL refuses writes',
    criterion:
      "the applications' user gets a transaction ID, is not read-only, and commits wait for no missing replica",
    isBeyondDeploy: true,
    assess: onPrimary((primary, { routes, primaryName }) => {
      const tried = routes.write.filter(({ problem, known }) => problem === undefined && known.recovery === false);
      if (tried.length === 0) return { findings: unknown("Can't test a write through any HAProxy"), value: '-' };
      return { findings: tried.map((route) => attempt(() => testWrite(route, primary))), value: primaryName };
    }),
  },
];
