import { expect } from '@jest/globals';
import { readBlock } from '../../docs/markdown.ts';
import type { LiveDeployment } from '../deployment.ts';
import { markTime, sh, STORE, succeed } from './backups.ts';

const CREATE = `create table orders (id serial primary key) partition by hash (id);
  create table orders_0 partition of orders for values with (modulus 2, remainder 0);
  create table orders_1 partition of orders for values with (modulus 2, remainder 1);
  insert into orders select from generate_series(1, 20000);
  create view latest as select max(id) from orders`;

/** A PostgreSQL that is backed up. */
export interface Backed {
  source: string;
  /** How the owner of the tables logs in from the backup host. */
  login: { address: string; user: string; password: string; database: string };
  /** Runs SQL as that owner, and returns the last result. */
  sql: (statements: string) => Promise<unknown>;
}

/**
 * Drops a partitioned table, and gets it back with the commands of "Get a lost table back" as the page prints them.
 * Then does the same with half of its rows, and "Get lost rows back".
 */
export async function expectTableBack(real: LiveDeployment, { source, login, sql }: Backed): Promise<void> {
  await sql(CREATE);
  const before = await markTime();
  await sql('drop table orders cascade');

  const run = await succeed(real, `restore ${source} ${before} --copy`);
  const words = run.steps[0]?.hosts[0]?.facts['open-copy']?.split(' ') ?? [];
  const values: Record<string, string | undefined> = {
    directory: words[words.indexOf('-h') + 1],
    superuser: words.at(-1),
    table: 'orders',
    database: login.database,
    proxy: login.address,
    owner: login.user,
  };
  function typeBlocks(...texts: string[]) {
    const commands = texts.map((text) => readBlock('restore/postgresql.md', text)).join('');
    const typed = commands.replace(/<(\w+)>/g, (placeholder, name: string) => values[name] ?? placeholder);
    return sh(real, STORE, `cd /root; export PGPASSWORD=${login.password}\n${typed}`);
  }
  const addOrder = async () => Number(await sql('insert into orders default values returning id'));

  await typeBlocks('<table> -f table.sql', 'ON_ERROR_STOP=1 -f table.sql', '--schema-only');
  expect(String(await sql('select count(*) from orders'))).toBe('20000');
  const newer = await addOrder();
  expect(newer).toBeGreaterThan(20_000);
  expect(await sh(real, STORE, 'cat /root/schema.sql')).toContain('CREATE VIEW public.latest');

  await sql('delete from orders where id <= 10000');
  await typeBlocks('--on-conflict-do-nothing');
  expect(String(await sql('select count(*) from orders'))).toBe('20001');
  expect(await addOrder()).toBeGreaterThan(newer);
}
