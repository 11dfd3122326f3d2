import { count } from '../core/text.ts';
import type { Verified } from '../jobs/audit/verify.ts';
import type { Person } from '../jobs/run/events.ts';
import { smallPrint, type Message } from './message/message.ts';
import type { Reply } from './reply.ts';
import { bold, code, command, person, say, time, type Text } from './message/rich-text.ts';

/** The kernel's value for a process that belongs to no session. */
const NO_LOGIN_UID = 4_294_967_295;

function describeLogin({ loginUid }: Person): string {
  if (loginUid === undefined) return '';
  return loginUid === NO_LOGIN_UID ? ' (no login UID)' : ` (login UID ${loginUid})`;
}

/** The answer to `audit`. It lists people's decisions, newest first. */
export function auditMessage({ since, entries, more }: Extract<Reply, { kind: 'audit' }>): Message {
  const rows = entries.map(({ at, person: who, what, about, run, text }): Text[] => [
    [time(at)],
    who === undefined ? [] : [person(who), describeLogin(who)],
    [what],
    [about],
    run === '' ? [] : [code(run)],
    [text],
  ]);
  const columns = ['AT', 'WHO', 'WHAT', 'ABOUT', 'RUN', 'NOTE'];
  return {
    title: say`${bold(count(entries.length + more, 'entry', 'entries'))} since ${time(since)}`,
    parts: [
      ...(rows.length === 0 ? [] : [{ kind: 'table', columns, rows } as const]),
      ...(more === 0 ? [] : [smallPrint(say`${more} more: narrow it down, or use ${command('audit export')}`)]),
    ],
  };
}

/** The answer to `audit verify`. It says whether the audit log and the logs of all runs are intact. */
export function verifiedMessage({ runs, events, entries, auditLogHead, lostAt, faults }: Verified): Message {
  if (runs === 0 && auditLogHead === '' && faults.length === 0) {
    const hint = say`Unless KeyBuzz was just installed, its database has lost its data.`;
    return { mark: 'unknown', title: [bold('Audit log is empty')], lines: [hint] };
  }
  const loss = lostAt === undefined ? [] : [say`KeyBuzz's database lost its data on ${lostAt.slice(0, 10)}.`];
  const checked = `${count(runs, 'run')}, ${count(events, 'event')} and ${count(entries, 'entry', 'entries')} of the audit log`;
  return {
    ...(faults.length === 0
      ? { mark: 'healthy', title: say`${bold('Audit log is intact')}: ${checked}` }
      : { mark: 'failed', title: say`${bold(`${count(faults.length, 'log')} changed`)}: ${checked}` }),
    lines: [...loss, ...faults.map(({ run, text }) => say`${run === '' ? 'Audit log' : code(run)}: ${text}`)],
    parts: [smallPrint(say`Newest hash of the audit log: ${code(auditLogHead || 'none')}`)],
  };
}
