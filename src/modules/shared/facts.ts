import * as z from 'zod';
import { withoutFullStop } from '../../core/text.ts';
import type { Host } from '../../inventory/index.ts';
import type { HostReport } from '../contract/checks.ts';
import { cause, fail, MissingFact, unknown, type Finding } from './findings.ts';

export const text = z.string();

export const wholeNumber = text.regex(/^\d{1,15}$/).transform(Number);

/** A fact that is one of two words: `flag('1', '0')`. */
export const flag = (yes = 'yes', no = 'no') => z.enum([yes, no]).transform((word) => word === yes);

/**
 * Adds the value that a healthy host reports to the schema of a fact: `example('ok', text)`. Parsing ignores the example. The demo
 * and the tests build their healthy hosts from these examples.
 */
export const example = <Fact extends z.ZodType>(value: string, fact: Fact) => fact.meta({ example: value });

/** A fact that is JSON of this shape. */
export function json<Shape>(shape: z.ZodType<Shape>) {
  return text
    .transform((fact): unknown => {
      try {
        return JSON.parse(fact);
      } catch {
        return undefined;
      }
    })
    .pipe(shape);
}

/** A fact made of `name=value,…` groups of this shape, separated by spaces, such as a primary's list of replicas. */
export function groups<Shape>(shape: z.ZodType<Shape>) {
  const parseGroup = (group: string): unknown => Object.fromEntries(group.split(',').map((pair) => pair.split('=', 2)));
  return text.transform((fact) => fact.split(' ').filter(Boolean).map(parseGroup)).pipe(z.array(shape));
}

/** The facts that a status script reports about a program, or about the host itself. */
export interface Subject<Shape extends z.ZodRawShape> {
  /** The program's name for people. Its fact `<key>` says whether it responds. Left out: the facts are the host's. */
  program?: string;
  /** The facts are `<key>.<name>`. Left out: they have no prefix. */
  key?: string;
  /** By name. A fact that may be missing is `.optional()`. */
  facts: Shape;
  /**
   * The finding for an error that we know, from the fact `<key>.error`: the program's reply to the health check, or why it
   * failed to start. Others are quoted.
   */
  explain?: (error: string, host: Host) => Finding | undefined;
}

/** What one host reported about a subject. */
export interface Report<Facts> {
  host: Host;
  /** "Sentinel on redis-02"; without a program only "redis-02". */
  label: string;
  /** Whether the program responds, in the script's word: `answers`, `stopped`, `silent`, … */
  state: string | undefined;
  /** Why the host could not be checked. */
  hostProblem: Finding | undefined;
  /** That, or why the program doesn't respond. */
  problem: Finding | undefined;
  /** Reading one that is missing or malformed makes the check unknown: it throws MissingFact. */
  facts: Facts;
  /** The same facts, for a check that can do without one: it is undefined then. */
  known: Partial<Facts>;
}

/** The report about a subject: `ReportOn<typeof SENTINEL>`. */
export type ReportOn<Of extends Subject<z.ZodRawShape>> = Report<z.output<z.ZodObject<Of['facts']>>>;

function findHostProblem({ name }: Host, report: HostReport | undefined): Finding | undefined {
  if (report === undefined) return unknown(`${name} was not checked`);
  if (report.outcome === 'ok') return undefined;
  return unknown(withoutFullStop(report.reason) || `The check of ${name} failed`);
}

function findProgramProblem(program: string, { name }: Host, state: string | undefined): Finding | undefined {
  const stopped = { service: program, host: name };
  switch (state) {
    case 'answers':
      return undefined;
    case 'stopped':
      return fail(`${program} is not running on ${name}`, { stopped });
    case 'silent':
      return fail(`${program} on ${name} is not responding`, { stopped: { ...stopped, isHung: true } });
    case 'refuses':
      return fail(`${program} on ${name} refuses the health check`);
    case 'wrong-password':
      return unknown(`Wrong password for ${program} on ${name}`);
    case 'no-client':
      return unknown(`${name} has no client installed to check ${program}`);
    default:
      return unknown(`${name} did not report the state of ${program}`);
  }
}

const QUOTE_CHARS_MAX = 160;

/** The process ID and time in Redis' log, or an ISO time. With them, every crash would be a new cause. */
const LOG_PREFIX = /^(?:\d+:\w \d+ \w+ \d+ [\d:.]+ #|\d{4}-\d\d-\d\d[ T][\d:.,+Z-]+) /;

/** A program's own words, shortened and in quotation marks. */
export function quote(error: string): string {
  const line = error.replace(LOG_PREFIX, '').replace(/\s+/g, ' ').trim().replace(/\.$/, '');
  return `“${line.length > QUOTE_CHARS_MAX ? `${line.slice(0, QUOTE_CHARS_MAX)}…` : line}”`;
}

/** Why a program doesn't serve, in its own words if it has given any. */
function explainProgram(
  { program, key = '', explain }: Subject<z.ZodRawShape>,
  host: Host,
  lines: HostReport['facts'],
): Finding | undefined {
  if (program === undefined) return undefined;
  const [state, error] = [lines[key], lines[`${key}.error`]];
  const problem = findProgramProblem(program, host, state);
  if (problem?.answer !== 'fail' || error === undefined) return problem;
  const what = state === 'stopped' ? "can't start" : 'reports';
  const fix = `Type \`services ${host.name}\` for its log.`;
  return {
    ...problem,
    ...(explain?.(error, host) ?? cause(`${program} on ${host.name} ${what}: ${quote(error)}`, { fix })),
  };
}

/** Parses what a host reported about a subject in its latest answer. */
export function readReport<Shape extends z.ZodRawShape>(
  subject: Subject<Shape>,
  host: Host,
  reports: readonly HostReport[],
): ReportOn<Subject<Shape>> {
  const { program, key } = subject;
  const report = reports.findLast((candidate) => candidate.host === host.name);
  const lines = report?.outcome === 'ok' ? report.facts : {};
  const label = program === undefined ? host.name : `${program} on ${host.name}`;
  const hostProblem = findHostProblem(host, report);
  const state = lines[key ?? ''];
  const problem = hostProblem ?? explainProgram(subject, host, lines);

  const facts = {};
  const known: Record<string, unknown> = {};
  for (const [name, schema] of Object.entries(subject.facts)) {
    const { success, data } = z.safeParse(schema, lines[key === undefined ? name : `${key}.${name}`]);
    known[name] = data;
    Object.defineProperty(facts, name, {
      get() {
        if (success) return data;
        throw new MissingFact(problem ?? { ...unknown(`${label} did not report ${name}`), missingFact: name });
      },
    });
  }
  return { host, label, state, hostProblem, problem, facts, known } as ReportOn<Subject<Shape>>;
}

/** The report of each host, in their order. */
export function readReports<Shape extends z.ZodRawShape>(
  subject: Subject<Shape>,
  hosts: readonly Host[],
  reports: readonly HostReport[],
): ReportOn<Subject<Shape>>[] {
  return hosts.map((host) => readReport(subject, host, reports));
}
