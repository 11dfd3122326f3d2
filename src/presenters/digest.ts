import { DAY_MS } from '../core/clock.ts';
import { count } from '../core/text.ts';
import type { SubjectState } from '../monitoring/alerts/state.ts';
import type { RunState } from '../jobs/run/state.ts';
import { BACKUP } from '../modules/backup/index.ts';
import type { CheckResult } from '../modules/contract/checks.ts';
import type { Module } from '../modules/contract/module.ts';
import { appliesChanges } from '../modules/contract/plan.ts';
import { causeOfAlert } from './alert-messages.ts';
import { findOverview, summarizeBackups } from './backups-message.ts';
import { paragraph, smallPrint, type Message, type Part } from './message/message.ts';
import { summarizePlatform, type Platform, type PlatformFacts, needsAttention } from './platform.ts';
import { bold, link, mark, say, time, type Text } from './message/rich-text.ts';
import type { RunView } from './run/view.ts';

export interface DigestFacts extends Omit<PlatformFacts, 'modules'> {
  modules: readonly (Pick<Module, 'name' | 'title' | 'checks'> & { hosts: readonly string[] })[];
  /** The subjects that have an open alert or a silence. */
  subjects: readonly SubjectState[];
  /** The newest runs, newest first. */
  newest: readonly RunState[];
  /** Runs that have not ended. */
  open: readonly RunView[];
  /** Runs without approval that nobody has reviewed. */
  unreviewed: readonly RunView[];
  /** The `failover-<module>` checks of modules with a primary. */
  proofs: readonly CheckResult[];
  /** The reason why a page might not reach anybody. It is empty if paging works. */
  pagerWarning?: string;
}

/** The content of the daily digest. It says what needs people, what is due soon, and what has changed. */
export interface Digest {
  platform: Platform;
  approvals: RunView[];
  paused: RunView[];
  unreviewed: RunView[];
  /** Open alerts that nobody has acknowledged or silenced. */
  alerts: SubjectState[];
  /** Work that is due soon, such as "MariaDB: no failover in 90 days". */
  due: string[];
  changes: RunState[];
  /** One line about the backups, or no line until the monitor has checked them. */
  backups: string[];
  pagerWarning?: string | undefined;
  updates?: CheckResult['updates'];
}

/** Certificates, backups, software and failovers that need work soon. */
function listDue({ modules, latestResults, monitored, proofs }: DigestFacts): string[] {
  const upkeep = modules.flatMap(({ name, title, checks }) => {
    const results = latestResults.find(({ module, isAbsent }) => module === name && !isAbsent)?.results ?? [];
    const isDue = ({ check, answer }: CheckResult) =>
      answer !== 'pass' && checks.some(({ id, upkeep: topic }) => id === check && topic !== undefined);
    return [...new Set(results.filter(isDue).map(({ text }) => `${title}: ${text}`))];
  });
  const untested = proofs.flatMap(({ check, answer, text }) => {
    const module = modules.find(({ name }) => check === `failover-${name}`);
    const isShown = module !== undefined && monitored.some((one) => one.module === module.name);
    return answer === 'pass' || !isShown ? [] : [`${module.title}: ${text}`];
  });
  return [...upkeep, ...untested];
}

function describeBackups({ latestResults }: DigestFacts): string[] {
  const latest = latestResults.find(({ module }) => module === BACKUP);
  if (latest === undefined) return [];
  if (latest.isAbsent === true || latest.lacksHosts === true) return ['Backups: not deployed yet'];
  const overview = findOverview(latest.results);
  return [overview === undefined ? 'Backups: status unknown' : summarizeBackups(overview)];
}

/** Builds the digest from stored results, without contacting any host. */
export function buildDigest(facts: DigestFacts): Digest {
  const { now, subjects, newest, open, unreviewed } = facts;
  const isRecent = ({ endedAt = '' }: RunState) => Date.parse(now) - Date.parse(endedAt) < DAY_MS;
  return {
    platform: summarizePlatform(facts),
    approvals: open.filter(({ status }) => status === 'waiting-approval'),
    paused: open.filter(({ status }) => status === 'paused'),
    unreviewed: [...unreviewed],
    alerts: subjects.filter(({ alert, silence }) => alert !== undefined && !alert.acknowledged && !silence),
    due: listDue(facts),
    pagerWarning: facts.pagerWarning,
    backups: describeBackups(facts),
    updates: facts.latestResults.flatMap(({ results }) => results).find(({ updates }) => updates)?.updates,
    changes: newest.filter((run) => isRecent(run) && appliesChanges(run)),
  };
}

const list = (title: string, lines: readonly Text[]): Part[] =>
  lines.length === 0 ? [] : [{ kind: 'lines', lines: [[bold(title)], ...lines.map((line) => say`• ${line}`)] }];

function updateParts({ updates }: Digest): Part[] {
  if (updates === undefined) return [];
  const wait = updates.days < 1 ? 'less than a day' : `up to ${count(updates.days, 'day')}`;
  const text = [`Security updates have been waiting on ${count(updates.hosts, 'host')} for ${wait}`];
  return [{ kind: 'row', text, action: { id: 'retry', value: 'plan update all', label: 'Plan update' } }];
}

/**
 * The daily message. `formatLink` returns the URL of the message of a run or an alert, or an empty string if there is
 * no message.
 */
export function digestMessage(digest: Digest, formatLink: (id: string) => string): Message {
  const { platform, approvals, paused, unreviewed, alerts, due, changes, backups, pagerWarning } = digest;
  const needed: Text[] = [
    ...approvals.map((run): Text => {
      const what = link(formatLink(run.runId), `Approve ${run.words.noun}`);
      return say`${mark('needs-answer')} ${what}, expires ${time(run.approval?.expiresAt ?? '')}`;
    }),
    ...paused.map(
      (run) => say`${mark('degraded')} ${link(formatLink(run.runId), `Resume or abandon ${run.words.noun}`)}`,
    ),
    ...unreviewed.map(
      (run) => say`${mark('seen')} ${link(formatLink(run.runId), `Review ${run.words.noun}`)}, run without approval`,
    ),
    ...alerts.flatMap(({ alert }) =>
      alert === undefined
        ? []
        : [say`${mark('degraded')} ${link(formatLink(alert.id), causeOfAlert(alert).headline)}, not acknowledged`],
    ),
  ];
  const { modules, hosts } = platform;
  const healthy = modules.filter(({ state }) => state === 'healthy').length;
  const isQuiet = needed.length === 0;
  const isWell = !modules.some(needsAttention) && hosts.reachable === hosts.all;
  const quiet = healthy === modules.length ? 'All services are healthy. Nothing needs you.' : 'Nothing needs you.';
  const title = isQuiet ? quiet : `${count(needed.length, 'thing')} ${needed.length === 1 ? 'needs' : 'need'} you`;
  const status = `${healthy} of ${count(modules.length, 'service')} healthy · ${hosts.reachable} of ${count(hosts.all, 'host')} reachable`;
  return {
    ...(isQuiet && isWell ? { mark: 'healthy' as const } : {}),
    title: [isQuiet ? title : bold(title)],
    lines: needed,
    parts: [
      ...(pagerWarning ? paragraph(say`${mark('degraded')} ${pagerWarning}`) : []),
      ...updateParts(digest),
      ...list(
        'Due soon',
        due.map((one): Text => [one]),
      ),
      ...list(
        'Since yesterday',
        changes.map((run) => {
          const how = run.ending?.ending === 'ok' ? 'done' : (run.ending?.ending ?? 'running');
          return say`${link(formatLink(run.runId), run.command)}, ${run.person.name}: ${how}`;
        }),
      ),
      ...backups.map((line) => smallPrint([line])),
      ...(isQuiet && healthy === modules.length ? [] : [smallPrint([status])]),
    ],
  };
}
