import { expect } from '@jest/globals';
import type { LiveDeployment } from '../../deployment.ts';
import { CANARIES, SERVERS, servers, type Server } from '../../mariadb/cluster.ts';
import { formatAt, readSource, sh, STORE, succeed } from '../backups.ts';

export const DATA = '/opt/keybuzz/mariadb/data';

/** A cluster, deployed or adopted, beside an empty backup host. */
export interface Cluster {
  real: LiveDeployment;
  /** The command that opens a node's client as root. */
  client: string;
  app: { user: string; from: string; database: string };
  /** Installs an empty cluster on empty hosts. */
  install: () => Promise<void>;
  /** `docker import` gives an image a new ID, so it must be backed up again after that. */
  getsNewImages?: boolean;
}

const feed = (client: string, sql: string) =>
  `${client} -NB --comments --connect-timeout=2 --default-character-set=utf8mb4 <<'END'\n${sql}\nEND`;

/** Runs SQL as root of a node. */
export const askRoot = ({ real, client }: Cluster, sql: string, host: Server = 'maria-01'): Promise<string> =>
  sh(real, host, feed(client, sql));

/** Runs SQL over the network, as applications do. */
export function ask({ real, app }: Cluster, sql: string, host: Server = 'maria-01'): Promise<string> {
  const login = `-h ${SERVERS[host]} -u ${app.user} ${app.database}`;
  return sh(real, STORE, feed(`MYSQL_PWD=${CANARIES.APP_PASSWORD} timeout 10 mariadb ${login}`, sql));
}

/** Restores a copy on the backup host, and runs SQL in the application's database there. */
export async function askCopy({ real, app }: Cluster, sql: string, at = ''): Promise<string> {
  const { steps } = await succeed(real, `restore mariadb --copy ${at}`.trim());
  return sh(real, STORE, feed(`${steps[0]?.hosts[0]?.facts['open-copy']} ${app.database}`, sql));
}

/** All of odd-data.sql that a backup must hold, and the table `notes`. */
export function readData(cluster: Cluster, host?: Server): Promise<string> {
  const sql = `set wsrep_sync_wait = 15; use odd; select * from ${cluster.app.database}.notes;
    select hex(t) from \`odd é.x\`.\`a \`\`b\`; select id, hex(t), hex(b), hex(bits), d, j, astext(p), at from kinds;
    select id from kinds where match (t) against ('honey'); select id, secret, twice from hidden;
    select price, row_start from prices for system_time all order by 1; select sum(id) from parts partition (p1);
    select next_not_cached_value from invoices; select * from mysql.own; select * from above, calc order by 1;
    show grants for ann; show grants for readers; select user, host from mysql.user order by 1, 2;
    show create function answer; select action_statement from information_schema.triggers order by 1;
    select name, body from mysql.event; select * from earlier.bills; select * from mysql.roles_mapping order by 1, 2, 3`;
  return askRoot(cluster, sql, host);
}

/** Every node has this data, and sees an application's new write. */
export async function expectRestored(cluster: Cluster, data: string): Promise<void> {
  for (const host of servers) expect(await readData(cluster, host)).toBe(data);
  const id = await ask(cluster, "insert into notes (note) values ('restored') returning id", 'maria-03');
  const sql = `set wsrep_sync_wait = 1; select note from notes where id = ${id}`;
  for (const host of servers) expect(await ask(cluster, sql, host)).toBe('restored');
}

/** Takes a backup, and returns its `--at`. */
export async function takeBackup({ real }: Cluster): Promise<string> {
  await succeed(real, 'backup mariadb');
  return formatAt((await readSource(real, 'mariadb')).newest?.at ?? 0);
}

/** Puts a shell script in the place of a host's program. Returns the function that undoes it. */
export async function replaceProgram(
  { real }: Cluster,
  host: string,
  name: string,
  script: string,
): Promise<() => Promise<string>> {
  const path = `/usr/local/bin/${name}`;
  await sh(real, host, `cat >${path} <<'END'\n#!/bin/bash\n${script}\nEND\nchmod +x ${path}`);
  return () => sh(real, host, `rm ${path}`);
}
