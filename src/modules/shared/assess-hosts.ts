import { andMore, count } from '../../core/text.ts';
import type { Host } from '../../inventory/index.ts';
import type { Answer, CheckResult } from '../contract/checks.ts';
import type { HostStatus } from './assess.ts';

/** Why a host doesn't pass a check. Hosts with the same problem have the same text, by which they are grouped. */
export interface Finding {
  answer: Exclude<Answer, 'pass'>;
  text: string;
}

/** A check that assesses many hosts, each on its own. */
export interface HostCheck {
  check: string;
  /** The result's text when all hosts pass: "Swap is off on all 52 hosts". */
  passText: (hosts: string) => string;
  assess: (facts: Readonly<Record<string, string>>, host: Host) => Finding[];
}

/** Most hosts to name for one finding. */
const NAMED_HOSTS = 5;

/** Most findings to list in one text. */
const SHOWN_FINDINGS = 3;

/** Most severe first. */
const SEVERITY: readonly Finding['answer'][] = ['fail', 'unknown', 'warn'];

/** "a, b, c and 9 more", or "all 52 hosts". */
function nameHosts(names: readonly string[], total: number): string {
  if (names.length === total && total > 1) return `all ${total} hosts`;
  return andMore(names.slice(0, NAMED_HOSTS).join(', '), names.length - NAMED_HOSTS);
}

/** Expects a fact to have a value; a missing one is unknown. `what` names it in texts, `broken` is the text for a failure. */
export function expectFact(
  facts: Readonly<Record<string, string>>,
  { key, wanted, what, broken }: { key: string; wanted: string; what: string; broken?: string },
): Finding[] {
  const value = facts[key];
  if (value === undefined) return [{ answer: 'unknown', text: `${what} not reported` }];
  if (value === wanted) return [];
  return [{ answer: 'fail', text: broken ?? `${what} is ${value || 'empty'}, not ${wanted}` }];
}

/**
 * The check's result for all hosts: the most severe finding decides, and each is listed with its hosts. Hosts that
 * can't be checked are `unknown`.
 */
export function assessHosts(hosts: readonly HostStatus[], { check, passText, assess }: HostCheck): CheckResult {
  const found = new Map<string, { finding: Finding; names: string[] }>();
  const affected = new Set<string>();
  for (const { host, error, facts } of hosts) {
    const findings: Finding[] = error === '' ? assess(facts, host) : [{ answer: 'unknown', text: error }];
    for (const finding of findings) {
      const key = `${finding.answer} ${finding.text}`;
      const entry = found.get(key) ?? { finding, names: [] };
      entry.names.push(host.name);
      found.set(key, entry);
      affected.add(host.name);
    }
  }
  const value = `${hosts.length - affected.size}/${hosts.length}`;
  const rank = (finding: Finding) => SEVERITY.indexOf(finding.answer);
  const sorted = [...found.values()].sort(
    (a, b) => rank(a.finding) - rank(b.finding) || b.names.length - a.names.length,
  );
  const [worst] = sorted;
  if (worst === undefined) return { check, answer: 'pass', value, text: passText(nameAllHosts(hosts)) };
  const parts = sorted.slice(0, SHOWN_FINDINGS).map(({ finding: { text }, names }) => {
    // Such as the reason why a host is unreachable.
    const isComplete = names.every((name) => text.includes(name));
    return isComplete ? text : `${text} (${nameHosts(names, hosts.length)})`;
  });
  if (sorted.length > SHOWN_FINDINGS) parts.push(count(sorted.length - SHOWN_FINDINGS, 'more problem'));
  return { check, answer: worst.finding.answer, value, text: parts.join('; ') };
}

/** "redis-01" or "all 52 hosts". */
function nameAllHosts(hosts: readonly HostStatus[]): string {
  const [only] = hosts;
  return hosts.length === 1 && only !== undefined ? only.host.name : `all ${hosts.length} hosts`;
}
