import { expect } from '@jest/globals';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { itLong } from '../long.ts';
import { command, type Movable } from '../operator.ts';
import { resolveHost, findPrimary, listPrimaries } from './cluster.ts';
import { FAULTS } from './faults.ts';

/** Reasons to refuse a failover: the check that fails, and the fault of faults.ts that causes it. */
const REFUSED = [
  ['replicas', 'a replica stopped'],
  ['replication-lag', 'a replica that applies nothing, 2 MiB behind'],
  ['not-paused', 'Patroni paused'],
  ['dcs-quorum', "a replica's Patroni hangs, its PostgreSQL does not"],
] as const;

/** One test for each reason to refuse a failover. `whole` waits until every check that can pass does. */
export function describeRefusals(open: () => Movable, whole: () => Promise<void>): void {
  itLong.each(REFUSED)('refuses by %s: %s, and moves nothing', async (check, title) => {
    const real = open();
    const fault = FAULTS.find((one) => one.title === title);
    if (typeof fault?.make !== 'string' || typeof fault.undo !== 'string') throw new Error(`${title} is no fault.`);
    await whole();
    const before = await findPrimary(real);
    const host = await resolveHost(real, fault.on);
    expect((await real.fleet.exec(host, fault.make)).exitCode).toBe(0);
    const refused = await command(real, 'drill postgresql');
    expect((await real.fleet.exec(host, fault.undo)).exitCode).toBe(0);
    expect(describeOutcome(refused)).toMatch(/^refused/);
    const events = await real.events(refused);
    const answers = events.flatMap((event) =>
      event.type === 'checks.answered' && event.step === 'before' ? event.results : [],
    );
    expect(answers.find((result) => result.check === check)?.answer).toBe('fail');
    expect(events.filter(({ type }) => type === 'host.started')).toEqual([]);
    expect(await listPrimaries(real)).toEqual([before]);
  });
}
