import type { z } from 'zod';
import type { Host } from '../../inventory/index.ts';
import type { CheckResult, CheckSpec, HostAnswer, StoppedService } from '../contract/checks.ts';

/** What one host reported about itself. */
export interface HostStatus {
  host: Host;
  /** Why it didn't answer, as a sentence; empty when it did. */
  error: string;
  facts: Readonly<Record<string, string>>;
}

/** The problems that one check found; the most severe kind decides its answer. */
export interface Findings {
  faults: string[];
  unknowns: string[];
  warnings: string[];
  /** Services that don't run or respond, which explain faults. */
  stopped?: StoppedService[];
  /** See `CheckResult`. */
  cause?: string | undefined;
  /** What a service lists beside our nodes, such as a backup stream. Shown when the check passes. */
  outsiders?: string[];
}

/** Findings of a check that tells which services are stopped. */
export type ServiceFindings = Findings & { stopped: StoppedService[] };

/** Findings, and the text to show when there are none. */
export interface Assessment extends Findings {
  value: string;
  passText: string;
}

/** The host's latest answer. */
export function readStatus(host: Host, answers: readonly HostAnswer[]): HostStatus {
  const answer = answers.findLast((candidate) => candidate.host === host.name);
  if (answer === undefined) return { host, error: `${host.name} was not checked`, facts: {} };
  if (answer.outcome === 'ok') return { host, error: '', facts: answer.facts };
  return { host, error: answer.reason.replace(/\.$/, '') || `The check of ${host.name} failed`, facts: {} };
}

/** Why hosts could not be checked, each reason once. */
export function listErrors(hosts: readonly HostStatus[]): string[] {
  return [...new Set(hosts.map(({ error }) => error).filter((error) => error !== ''))];
}

/** Why there are no facts about a program on a host. */
export interface Problem {
  kind: 'faults' | 'unknowns';
  text: string;
  /** It doesn't run or respond. */
  isStopped?: true;
}

/** How to assess the programs that a status script queries; the fact with a program's key says whether it responds. */
export interface Programs<Key extends string> {
  /** Why there are no facts about the program on this host; undefined when it responds. */
  findProblem: (status: HostStatus, program: Key) => Problem | undefined;
  /**
   * Assesses each host whose program responds: `assess` adds what it finds. For the other hosts it adds why the program
   * doesn't. `clean` counts the hosts without findings. `others` are hosts that must be reachable, too.
   */
  assessEach: (
    hosts: readonly HostStatus[],
    program: Key,
    assess: (status: HostStatus, findings: Findings) => void,
    others?: readonly HostStatus[],
  ) => Findings & { clean: number };
}

function problemOfProgram(status: HostStatus, key: string, what: string): Problem | undefined {
  const { name } = status.host;
  if (status.error !== '') return { kind: 'unknowns', text: listErrors([status]).join('') };
  switch (status.facts[key]) {
    case 'answers':
      return undefined;
    case 'stopped':
      return { kind: 'faults', text: `${what} is not running on ${name}`, isStopped: true };
    case 'silent':
      return { kind: 'faults', text: `${what} on ${name} is not responding`, isStopped: true };
    case 'refuses':
      return { kind: 'faults', text: `${what} on ${name} refuses the health check` };
    case 'wrong-password':
      return { kind: 'unknowns', text: `Wrong password for ${what} on ${name}` };
    case 'no-client':
      return { kind: 'unknowns', text: `${name} has no client installed to check ${what}` };
    default:
      return { kind: 'unknowns', text: `${name} did not report the state of ${what}` };
  }
}

/** The functions for these programs; `names` has the name to show for each. */
export function definePrograms<Key extends string>(names: Readonly<Record<Key, string>>): Programs<Key> {
  const findProblem: Programs<Key>['findProblem'] = (status, program) =>
    problemOfProgram(status, program, names[program]);
  return {
    findProblem,
    assessEach(hosts, program, assess, others = []) {
      const unknowns = listErrors([...hosts, ...others]);
      const findings: ServiceFindings & { clean: number } = {
        faults: [],
        unknowns,
        warnings: [],
        stopped: [],
        clean: 0,
      };
      for (const status of hosts.filter(({ error }) => error === '')) {
        const before = countFindings(findings);
        const problem = findProblem(status, program);
        if (problem === undefined) assess(status, findings);
        else findings[problem.kind].push(problem.text);
        if (problem?.isStopped === true) findings.stopped.push({ service: names[program], host: status.host.name });
        if (countFindings(findings) === before) findings.clean += 1;
      }
      return findings;
    },
  };
}

/** The number of findings of all kinds. */
export function countFindings({ faults, unknowns, warnings }: Findings): number {
  return faults.length + unknowns.length + warnings.length;
}

/** A fact as a whole number; undefined when it is missing or anything else. */
export function readNumber(status: HostStatus, key: string): number | undefined {
  const text = status.facts[key];
  return text !== undefined && /^\d{1,15}$/.test(text) ? Number(text) : undefined;
}

/** A fact's key without its program: `role` for `redis.role`. */
const stripProgram = (key: string): string => key.slice(key.indexOf('.') + 1);

/** Expects a fact to have this value; a missing one is unknown. */
export function expectValue(status: HostStatus, key: string, wanted: string, findings: Findings): void {
  const value = status.facts[key];
  if (value === undefined) findings.unknowns.push(`${status.host.name} did not report ${stripProgram(key)}`);
  else if (value !== wanted)
    findings.faults.push(`${status.host.name} has ${stripProgram(key)} ${value}, not ${wanted}`);
}

/** Expects a number within bounds (both included); a missing one is unknown. */
export function expectBetween(
  status: HostStatus,
  key: string,
  bounds: { least: number; most: number },
  findings: Findings,
): void {
  const value = readNumber(status, key);
  const { name } = status.host;
  const fact = stripProgram(key);
  if (value === undefined) findings.unknowns.push(`${name} did not report ${fact}`);
  else if (value < bounds.least) findings.faults.push(`${name} has ${fact} ${value}, below ${bounds.least}`);
  else if (value > bounds.most) findings.faults.push(`${name} has ${fact} ${value}, above ${bounds.most}`);
}

/** Parses a fact made of `name=value,...` groups separated by spaces, such as a primary's list of replicas. */
export function parseGroups(text: string): Map<string, string>[] {
  return text
    .split(' ')
    .filter((part) => part !== '')
    .map((part) => new Map(part.split(',').map((pair) => pair.split('=', 2) as [string, string])));
}

/**
 * Compares what a service lists with the nodes that it should list. Counting is not enough: a backup stream or an
 * arbitrator would look like one node too many, or hide a missing one. `missing` has host names.
 */
export function matchNodes<Node extends HostStatus, Entry>(
  nodes: readonly Node[],
  listed: readonly Entry[],
  isSame: (node: Node, entry: Entry) => boolean,
): { ours: Entry[]; outsiders: Entry[]; missing: string[] } {
  const ours = listed.filter((entry) => nodes.some((node) => isSame(node, entry)));
  return {
    ours,
    outsiders: listed.filter((entry) => !ours.includes(entry)),
    missing: nodes.filter((node) => !ours.some((entry) => isSame(node, entry))).map(({ host }) => host.name),
  };
}

/** Adds outsiders to the findings, each name once. */
export function listOutsiders(outsiders: readonly { name: string }[], findings: Findings): void {
  findings.outsiders = [...new Set([...(findings.outsiders ?? []), ...outsiders.map(({ name }) => name)])];
}

/** Parses a fact as JSON; undefined when it doesn't have this shape. */
export function parseJsonFact<Shape>(text: string | undefined, shape: z.ZodType<Shape>): Shape | undefined {
  try {
    return shape.safeParse(JSON.parse(text ?? '')).data;
  } catch {
    return undefined;
  }
}

/** Adds a fault that explains the module's other ones, so it comes first. */
export function addCause(cause: string, findings: Findings): void {
  findings.faults.unshift(cause);
  findings.cause = cause;
}

/** Adds a fault for each host on which a volume with the service's data is missing, and a warning if it may be at boot. */
export function expectMounted(hosts: readonly HostStatus[], findings: Findings): void {
  for (const { host, facts } of hosts) {
    const point = facts['disk.unmounted'];
    const [, unit, optional] = /^(\S+) (.+)$/.exec(facts['disk.optional'] ?? '') ?? [];
    if (point !== undefined) addCause(`${point} is not mounted on ${host.name}`, findings);
    else if (optional !== undefined) {
      findings.warnings.push(
        `${unit} on ${host.name} would start without its volume: add RequiresMountsFor=${optional}`,
      );
    }
  }
}

/** Assesses whether the data's file systems are mounted and writable, and how full; `percent` is where it warns and fails. */
export function assessDisk(servers: readonly HostStatus[], percent: { warn: number; most: number }): Assessment {
  const findings: Findings = { faults: [], unknowns: listErrors(servers), warnings: [] };
  let highest = 0;
  for (const status of servers.filter(({ error }) => error === '')) {
    const used = readNumber(status, 'disk.used');
    const { name } = status.host;
    if (status.facts['disk.read-only'] !== undefined) findings.faults.push(`The disk of ${name} is read-only`);
    else if (used === undefined) findings.unknowns.push(`${name} did not report its disk usage`);
    else {
      highest = Math.max(highest, used);
      const text = `The disk of ${name} is ${used}% full`;
      if (used >= percent.most) findings.faults.push(text);
      else if (used >= percent.warn) findings.warnings.push(text);
    }
  }
  expectMounted(servers, findings);
  const passText = `At most ${highest}% full on ${servers.length} hosts`;
  return { ...findings, value: `${highest}%`, passText };
}

/** A fault counts even when another host doesn't answer. A missing answer is unknown and never passes. */
export function toCheckResult(check: string, assessment: Assessment): CheckResult {
  const { faults, unknowns, warnings, stopped = [], outsiders = [], cause, value, passText } = assessment;
  const found = [...faults, ...unknowns, ...warnings];
  const answer = faults.length > 0 ? 'fail' : unknowns.length > 0 ? 'unknown' : warnings.length > 0 ? 'warn' : 'pass';
  const unchecked = outsiders.length > 0 ? `; not checked: ${outsiders.join(', ')}` : '';
  const text = found.length > 0 ? found.join('; ') : passText + unchecked;
  return {
    check,
    answer,
    value,
    text,
    ...(stopped.length === 0 ? {} : { stopped }),
    ...(cause === undefined ? {} : { cause }),
  };
}

/** One result per check, in order. `assessments` has a function for each check ID; all get `args`. */
export function assessChecks<Args extends unknown[]>(
  checks: readonly CheckSpec[],
  assessments: Readonly<Record<string, (...args: Args) => Assessment>>,
  ...args: Args
): CheckResult[] {
  return checks.map(({ id }) => {
    const assess = assessments[id];
    if (assess === undefined)
      return { check: id, answer: 'unknown', value: '-', text: 'This check is not implemented' };
    return toCheckResult(id, assess(...args));
  });
}
