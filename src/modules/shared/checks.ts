import { listNames } from '../../core/text.ts';
import type { CheckResult, CheckSpec, Count } from '../contract/checks.ts';
import { text, type Report, type ReportOn } from './facts.ts';
import { attempt, MissingFact, toCheckResult, warn, type Assessment, type Finding, type Findings } from './findings.ts';

/** A check with the function that answers it. `State` is what its module reads from the hosts' answers. */
export interface Check<State> extends CheckSpec {
  assess: (state: State) => Assessment;
}

/** Returns the host name of each report. */
export const listHosts = (reports: readonly Pick<Report<unknown>, 'host'>[]): string[] =>
  reports.map(({ host }) => host.name);

/** Names the hosts of these reports in a sentence: "maria-01 and maria-02". */
export const nameNodes = (reports: readonly Pick<Report<unknown>, 'host'>[]): string => listNames(listHosts(reports));

/** Returns the reports that have no problem, which means that the host was checked and its program responds. */
export const listResponding = <One extends Report<unknown>>(reports: readonly One[]): One[] =>
  reports.filter(({ problem }) => problem === undefined);

/** Returns the problem of each report that has one. */
export const listProblems = (reports: readonly Report<unknown>[]): Finding[] =>
  reports.flatMap(({ problem }) => problem ?? []);

/** Returns the report about the host with this name. */
export function reportOn<One extends Report<unknown>>(reports: readonly One[], name: string): One | undefined {
  return reports.find(({ host }) => host.name === name);
}

/** Marks a program that is stopped or hangs, so that `restart`, `reboot` and `update` don't start it. `danger` says why. */
export function withDanger<One extends Report<unknown>>(report: One, danger: string): One {
  const { problem } = report;
  if (problem?.stopped === undefined) return report;
  return { ...report, problem: { ...problem, stopped: { ...problem.stopped, danger } } };
}

/** Tests each report, or else notes why there is none. The value counts those without findings. */
export function testEach<One extends Report<unknown>>(
  reports: readonly One[],
  test: (report: One) => Findings,
): { findings: Finding[]; value: Count } {
  const { findings, value } = testPeers(reports, test);
  return { findings, value };
}

/**
 * Leaves out the nodes whose program is stopped or hangs. A check that gates nothing may test only the remaining nodes, if another
 * check of its module reports a node that is down. A node whose state is unknown stays in the list. If all nodes are down, they all
 * stay, because a check must not pass without having tested a node.
 */
export function skipStopped<One extends Report<unknown>>(reports: One[]): One[] {
  const others = reports.filter(({ problem }) => !problem?.stopped);
  return others.length > 0 ? others : reports;
}

/** Like `testEach`, for hosts that stand in for each other: it names the faulty ones, so that the last good one is not restarted. */
export function testPeers<One extends Report<unknown>>(
  reports: readonly One[],
  test: (report: One) => Findings,
): { findings: Finding[]; value: Count; faulty: string[] } {
  const found = reports.map((report) => attempt(() => report.problem ?? test(report)));
  const faulty = listHosts(reports.filter((_, at) => found[at]?.length));
  return {
    findings: found.flat(),
    value: { ok: reports.length - faulty.length, of: reports.length },
    faulty,
  };
}

/**
 * Like `testEach`, for a check that also compares or sums up what the hosts report. `measured` has the result of `measure` for
 * each host that has no problem and has reported the facts. `test` judges one such result.
 */
export function measureEach<One extends Report<unknown>, Value>(
  reports: readonly One[],
  measure: (report: One) => Value,
  test?: (value: Value, report: One) => Findings,
): { findings: Finding[]; value: Count; measured: Value[] } {
  const measured: Value[] = [];
  const tested = testEach(reports, (report) => {
    const value = measure(report);
    measured.push(value);
    return test?.(value, report);
  });
  return { ...tested, measured };
}

/** The fields of a state that are lists of reports. */
type Lists<State> = { [Key in keyof State as State[Key] extends readonly Report<unknown>[] ? Key : never]: State[Key] };

type ItemIn<List> = List extends readonly (infer One extends Report<unknown>)[] ? One : never;

/** Makes a module's `eachNode('sentinels', { …, test })`: a check that tests each report in that list of its state. */
export function eachNodeIn<State>() {
  return <Key extends keyof Lists<State> & keyof State>(
    list: Key,
    check: CheckSpec & { test: (node: ItemIn<State[Key]>, state: State) => Findings; passText?: string },
  ): Check<State> => {
    const { test, passText, ...spec } = check;
    return {
      ...spec,
      assess: (state) => ({ ...testEach(state[list] as ItemIn<State[Key]>[], (node) => test(node, state)), passText }),
    };
  };
}

/** Answers a check. It is unknown if it reads a missing fact outside of `testEach` and `attempt`. */
export function runCheck<State>(check: Check<State>, state: State): CheckResult {
  try {
    return toCheckResult(check, check.assess(state));
  } catch (error) {
    if (error instanceof MissingFact) return toCheckResult(check, { findings: error.finding, value: 'unknown' });
    throw error;
  }
}

/**
 * Compares what a service lists with the nodes that it should list. Counting is not enough: a backup stream or an
 * arbitrator would look like one node too many, or hide a missing one. `missing` has host names.
 */
export function matchNodes<Node extends Pick<Report<unknown>, 'host'>, Entry>(
  nodes: readonly Node[],
  listed: readonly Entry[],
  isSame: (node: Node, entry: Entry) => boolean,
): { ours: Entry[]; outsiders: Entry[]; missing: string[] } {
  const ours = listed.filter((entry) => nodes.some((node) => isSame(node, entry)));
  return {
    ours,
    outsiders: listed.filter((entry) => !ours.includes(entry)),
    missing: listHosts(nodes.filter((node) => !ours.some((entry) => isSame(node, entry)))),
  };
}

/** `report_later_restart` in scripts/lib/pending.sh reports a unit that has not been restarted since a deploy changed its files. */
export const LATER_RESTART = { facts: { 'restart-needed': text.optional() } };

export type RestartReport = ReportOn<typeof LATER_RESTART>;

/** Returns the check `current-settings`, for a module whose deploy never restarts a running node. */
export function currentSettingsCheck(service: string, module: string): Check<{ restarts: RestartReport[] }> {
  const test = ({ label, facts }: RestartReport) =>
    facts['restart-needed'] !== undefined &&
    warn(`${service} on ${label} still runs with the files from before the last deploy`, {
      fix: `Type \`restart ${module}\`.`,
    });
  return {
    id: 'current-settings',
    title: 'No node needs a restart',
    failure: `${service} needs a restart to apply a deploy`,
    criterion: 'each node has been restarted since a deploy last changed its files; otherwise it is a warning',
    isBeyondDeploy: true,
    assess: ({ restarts }) => testEach(restarts, test),
  };
}

/** Returns the check with an additional test. Among equally severe findings, those of that test come first. */
export function withTest<State>(check: Check<State>, test: (state: State) => Findings): Check<State> {
  return {
    ...check,
    assess(state) {
      const assessment = check.assess(state);
      return { ...assessment, findings: [test(state), assessment.findings] };
    },
  };
}
