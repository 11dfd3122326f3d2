import { andMore, count } from '../../core/text.ts';
import type { CheckSpec } from '../contract/checks.ts';
import type { Check } from './checks.ts';
import type { Report } from './facts.ts';
import { attempt, fail, SEVERITY, type Finding, type Findings } from './findings.ts';

/** Most hosts to name for one finding. */
const NAMED_HOSTS = 5;

/** Most findings to list in one text. */
const SHOWN_FINDINGS = 3;

/** A finding, and the names of the hosts that have it. */
interface Group extends Finding {
  names: string[];
}

/** "a, b, c and 9 more", or "all 52 hosts". */
function nameHosts(names: readonly string[], total: number): string {
  if (names.length === total && total !== 1) return `all ${total} hosts`;
  return andMore(names.slice(0, NAMED_HOSTS).join(', '), names.length - NAMED_HOSTS);
}

/** The most severe first, and of those the most widespread. */
function groupByText(hosts: readonly { name: string; findings: Finding[] }[]): Group[] {
  const groups = new Map<string, Group>();
  for (const { name, findings } of hosts) {
    for (const { answer, text: own, missingFact, fix } of findings) {
      const text = missingFact === undefined ? own : `${missingFact} not reported`;
      const key = `${answer} ${text}`;
      groups.set(key, {
        answer,
        text,
        ...(fix !== undefined && { fix }),
        names: [...(groups.get(key)?.names ?? []), name],
      });
    }
  }
  const rank = ({ answer }: Finding) => SEVERITY.indexOf(answer);
  return [...groups.values()].sort((a, b) => rank(a) - rank(b) || b.names.length - a.names.length);
}

/** The first groups, each with its hosts, and how many more there are. */
function summarize(groups: readonly Group[], total: number): Findings {
  const shown = groups.slice(0, SHOWN_FINDINGS).map(({ text, names, ...finding }) => {
    // Such as the reason why a host is unreachable.
    const isComplete = names.every((name) => text.includes(name));
    return { ...finding, text: isComplete ? text : `${text} (${nameHosts(names, total)})` };
  });
  const next = groups[SHOWN_FINDINGS];
  return [shown, next && { answer: next.answer, text: count(groups.length - SHOWN_FINDINGS, 'more problem') }];
}

/** A check that tests many hosts, each on its own. Its findings should name no host, since equal texts are grouped. */
export function eachHost<State extends { hosts: readonly Report<unknown>[] }>(
  check: CheckSpec & {
    test: (host: State['hosts'][number], state: State) => Findings;
    /** `hosts` is "redis-01" or "all 52 hosts". */
    passText: (hosts: string, state: State) => string;
  },
): Check<State> {
  const { test, passText, ...spec } = check;
  return {
    ...spec,
    assess(state) {
      const hosts = state.hosts.map((report) => ({
        name: report.host.name,
        findings: attempt(() => report.problem ?? test(report, state)),
      }));
      const names = hosts.map(({ name }) => name);
      return {
        findings: summarize(groupByText(hosts), hosts.length),
        value: { ok: hosts.filter(({ findings }) => findings.length === 0).length, of: hosts.length },
        passText: passText(nameHosts(names, hosts.length), state),
      };
    },
  };
}

/** Fails with the text `broken` unless a fact has this value. A missing fact hides no other finding of its host. */
export function expectFact<Facts>(facts: Facts, name: keyof Facts, wanted: string, broken: string): Finding[] {
  return attempt(() => facts[name] !== wanted && fail(broken));
}

/** "MaxAuthTries is 6, not 3". */
export function expectSetting(what: string, read: () => string | undefined, wanted: string): Finding[] {
  return attempt(() => {
    const value = read() ?? '';
    return value !== wanted && fail(`${what} is ${value || 'empty'}, not ${wanted}`);
  });
}
