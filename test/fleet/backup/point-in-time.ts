import { expect } from '@jest/globals';
import pg from 'pg';
import type { LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { describeApplication } from '../witness/application.ts';
import { startWitness } from '../witness/witness.ts';
import { listKept, markTime, sh, succeed } from './backups.ts';

/** Runs SQL as an application does, by default through HAProxy. Returns the first column of the last statement. */
export async function ask(real: LiveDeployment, sql: string, host?: string): Promise<unknown[]> {
  const { addresses, user, password, database } = await describeApplication(real, 'postgresql');
  const login = { user, password, database, connectionTimeoutMillis: 3_000 };
  const client = new pg.Client({ ...addresses[0], ...(host !== undefined && { host }), ...login });
  client.on('error', () => undefined);
  try {
    await client.connect();
    const results = [await client.query<unknown[]>({ text: sql, rowMode: 'array' })].flat();
    return results.at(-1)?.rows.map(([value]) => value) ?? [];
  } finally {
    await client.end();
  }
}

/**
 * While the witness writes: does `disturb`, drops the witness' table, and restores to the second before. Every row that was
 * acknowledged by then must be back, and none that came later.
 */
export async function expectDropUndone(real: LiveDeployment, disturb: () => Promise<unknown>): Promise<void> {
  // No pause is measured here. Ten logins a second take the CPU that the hosts need for their checks.
  const witness = await startWitness({ ...(await describeApplication(real, 'postgresql')), writeEveryMs: 500 });
  const listAcknowledged = async () =>
    Object.values((await witness.look()).clients)
      .flat()
      .flatMap(({ result, value }) => (result === 'acknowledged' ? [value] : []));
  try {
    const table = String(await ask(real, "select tablename from pg_tables where tablename like 'witness%'"));
    await disturb();
    const { length } = await listAcknowledged();
    await until('more writes', 60_000, async () => (await listAcknowledged()).length > length + 20 || undefined);
    // As late in the second as possible.
    await until('the end of a second', 60_000, () => Date.now() % 1000 > 950 || undefined, 5);
    const earlier = await listAcknowledged();
    const at = await markTime();
    await ask(real, `insert into ${table} values ('too late')`);
    await markTime();
    await ask(real, `drop table ${table}`);
    await witness.kill();

    const run = await succeed(real, `restore postgresql ${at}`);
    const found = new Set(await ask(real, `table ${table}`));
    expect(earlier.filter((value) => !found.has(value))).toEqual([]);
    expect(found.has('too late')).toBe(false);
    expect(listKept(run)).toHaveLength(3);
    for (const { host, path } of listKept(run)) await sh(real, host, `test -s ${path}/global/pg_control`);
    await ask(real, `drop table ${table}`);
  } finally {
    await witness.kill();
  }
}
