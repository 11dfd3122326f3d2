import type { Host } from '../../inventory/index.ts';
import { quote } from '../shared/facts.ts';
import { cause, type Finding } from '../shared/findings.ts';

/** The SQLSTATEs that we know. An error of PostgreSQL starts with one. */
export const SQLSTATE = { noLogin: '28000', noDatabase: '3D000', noConnection: '53300', limitExceeded: '54000' };

export const FREE_CONNECTIONS = 'Restart the application that holds them, or end its sessions (pg_stat_activity).';

/** Explains why a node refuses the superuser. */
export function explainServer(error: string, { name }: Host): Finding | undefined {
  if (!error.startsWith(SQLSTATE.noConnection)) return undefined;
  return cause(`PostgreSQL on ${name} has no free connection`, { fix: FREE_CONNECTIONS });
}

/** Explains why applications can't log in through a proxy. */
export function explainRoute(error: string): Finding | undefined {
  const text = `PostgreSQL refuses applications: ${quote(error)}`;
  if (error.startsWith(SQLSTATE.noConnection)) return cause(text, { fix: FREE_CONNECTIONS });
  // A deploy restores their user and database.
  return error.startsWith(SQLSTATE.noLogin) || error.startsWith(SQLSTATE.noDatabase) ? cause(text) : undefined;
}

/** Explains why etcd can't start. It logs JSON, which may have been cut off. */
export function explainEtcd(error: string, { name }: Host): Finding | undefined {
  const failure = `etcd on ${name} can't start`;
  // A deploy lets it join again.
  if (error.includes('has already been bootstrapped')) return cause(`${failure}: its data is gone`);
  const [, reason] = /"error":"((?:[^"\\]|\\.)+)/.exec(error) ?? /"msg":"([^"]+)/.exec(error) ?? [];
  if (reason === undefined) return undefined;
  return cause(`${failure}: ${quote(reason)}`, { fix: `Type \`services ${name}\` for its log.` });
}
