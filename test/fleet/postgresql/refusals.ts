import { expect } from '@jest/globals';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { itLong } from '../../long/options.ts';
import type { LiveDeployment } from '../deployment.ts';
import { command } from '../operator.ts';
import { resolveHost, findPrimary, listPrimaries, SERVERS, UNITS } from './cluster.ts';
import { FAULTS } from './faults.ts';

/** Reasons to refuse a failover: the check that fails, and the fault of faults.ts that causes it. */
const REFUSED = [
  ['replicas', 'a replica stopped'],
  ['replication-lag', 'a replica that applies nothing, 2 MiB behind'],
  ['not-paused', 'Patroni paused'],
  ['dcs-quorum', "a replica's Patroni hangs, its PostgreSQL does not"],
] as const;

/** Reasons to refuse a restart: whose service it is, the service, the fault, and what the refusal says. */
const UNSAFE_RESTARTS = [
  ['the primary', 'patroni', 'Patroni paused', /would have to fail over first/],
  ['the other replica', 'patroni', 'Patroni paused', /is paused/],
  ['the other replica', 'patroni', "a replica's Patroni hangs, its PostgreSQL does not", /Patroni/],
  ['haproxy-02', 'pgbouncer', 'a PgBouncer stopped', /PgBouncer .*haproxy-01/],
] as const;

/** Runs `work` during a fault of faults.ts, and passes it the faulty host. */
async function withFault<T>(real: LiveDeployment, title: string, work: (host: string) => Promise<T>): Promise<T> {
  const fault = FAULTS.find((one) => one.title === title);
  if (typeof fault?.make !== 'string' || typeof fault.undo !== 'string') throw new Error(`${title} is no fault.`);
  const host = await resolveHost(real, fault.on);
  expect((await real.fleet.exec(host, fault.make)).exitCode).toBe(0);
  try {
    return await work(host);
  } finally {
    expect((await real.fleet.exec(host, fault.undo)).exitCode).toBe(0);
  }
}

/** One test for each reason to refuse a drill or a restart. `untilHealthy` waits until every check that can pass does. */
export function describeRefusals(open: () => LiveDeployment, untilHealthy: () => Promise<void>): void {
  itLong.each(REFUSED)('refuses by %s: %s, and moves nothing', async (check, title) => {
    const real = open();
    await untilHealthy();
    const before = await findPrimary(real);
    const refused = await withFault(real, title, () => command(real, 'drill postgresql'));
    expect(describeOutcome(refused)).toMatch(/^refused/);
    const events = await real.events(refused);
    const answers = events.flatMap((event) =>
      event.type === 'checks.answered' && event.step === 'before' ? event.results : [],
    );
    expect(answers.find((result) => result.check === check)?.answer).toBe('fail');
    expect(events.filter(({ type }) => type === 'host.started')).toEqual([]);
    expect(await listPrimaries(real)).toEqual([before]);
  });

  itLong.each(UNSAFE_RESTARTS)('refuses to restart %s (%s): %s', async (whose, service, title, reason) => {
    const real = open();
    await untilHealthy();
    const primary = await findPrimary(real);
    await withFault(real, title, async (faulty) => {
      const otherReplica = Object.keys(SERVERS).find((host) => host !== primary && host !== faulty) ?? '';
      const host = { 'the primary': primary, 'the other replica': otherReplica, 'haproxy-02': 'haproxy-02' }[whose];
      const starts = await real.starts([host], UNITS);
      const outcome = describeOutcome(await command(real, `restart ${host} ${service}`));
      expect(outcome).toMatch(/^refused/);
      expect(outcome).toMatch(reason);
      expect(await real.starts([host], UNITS)).toEqual(starts);
    });
    expect(await listPrimaries(real)).toEqual([primary]);
  });
}
