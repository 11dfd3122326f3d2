import {
  pickExplanation,
  toValue,
  type CheckStatus,
  type CheckResult,
  type Count,
  type NamedRepair,
  type StoppedService,
} from '../contract/checks.ts';

/** Something that keeps a check from passing. */
export interface Finding {
  answer: Exclude<CheckStatus, 'pass'>;
  /** A sentence without a full stop. */
  text: string;
  /** The service that doesn't run or respond. */
  stopped?: StoppedService;
  /** It explains all other faults of the module, as a missing volume does: the headline. */
  isCause?: true;
  /** Applications can't write: the module is down. */
  isOutage?: true;
  /** What a person has to do, in sentences. No deploy is offered then. */
  fix?: string;
  /** The module's repair that addresses it. */
  repair?: NamedRepair;
  /** The app, host name or backup source whose failure it is. It alerts although another one already does. */
  about?: string;
  log?: CheckResult['log'];
  /** The name of the fact that the host did not report. */
  missingFact?: string;
}

/** Any number of findings. `false` and `undefined` are none, so that a test can be `tilt && fail('…')`. */
export type Findings = Finding | false | undefined | readonly Findings[];

/** What a finding may have in addition to its status and its text. */
type Details = Omit<Finding, 'answer' | 'text'>;

export const fail = (text: string, details?: Details): Finding => ({ answer: 'fail', text, ...details });
export const warn = (text: string, details?: Details): Finding => ({ answer: 'warn', text, ...details });
export const unknown = (text: string): Finding => ({ answer: 'unknown', text });

/** A failure that explains the module's other ones. */
export const cause = (text: string, details?: Details): Finding => fail(text, { isCause: true, ...details });

/** The two limits of a check. It warns from the first limit on, and fails from the second limit on. */
export interface Limits {
  warn: number;
  fail: number;
}

/** Returns a failure or a warning with this text if the value has reached that limit. */
export function grade(value: number, limits: Limits, text: string, details?: Details): Finding | false {
  return value >= limits.fail ? fail(text, details) : value >= limits.warn && warn(text, details);
}

/** Thrown on reading a fact that its host did not report. */
export class MissingFact extends Error {
  readonly finding: Finding;

  constructor(finding: Finding) {
    super(finding.text);
    this.finding = finding;
  }
}

function flatten(findings: Findings): Finding[] {
  if (findings === false || findings === undefined) return [];
  return 'answer' in findings ? [findings] : findings.flatMap(flatten);
}

/** What a test finds. If it reads a missing fact, that is its only finding. */
export function attempt(test: () => Findings): Finding[] {
  try {
    return flatten(test());
  } catch (error) {
    if (error instanceof MissingFact) return [error.finding];
    throw error;
  }
}

/** What one check has found. */
export interface Assessment {
  findings: Findings;
  /** What it measured, without spaces: a name, `97%`, or how many of all are fine. */
  value: string | Count;
  /** The text when there are no findings; default: the check's title. */
  passText?: string | undefined;
  /** Names of what a service lists beside our nodes, such as a backup stream. Shown when the check passes. */
  outsiders?: readonly string[];
  faulty?: CheckResult['faulty'];
  unreplicated?: CheckResult['unreplicated'];
  /**
   * The fields of the result that only one module has, such as `vitals`. They are copied to the top level of the result, because
   * the run log and `--json` have them there.
   */
  details?: Pick<CheckResult, 'vitals' | 'services' | 'apps' | 'backups' | 'updates'> | undefined;
}

/** Most severe first: a fault counts even when another host doesn't answer. */
export const SEVERITY: readonly Finding['answer'][] = ['fail', 'unknown', 'warn'];

/** Causes come first, and the first of them is what stops the writes. */
function rank({ answer, isCause, isOutage }: Finding): number {
  if (!isCause) return SEVERITY.indexOf(answer);
  return isOutage ? -2 : -1;
}

/** The first failure about each app, host name or backup source. */
function listSeparate(findings: readonly Finding[]): NonNullable<CheckResult['separate']> {
  return findings.flatMap(({ answer, about, text, fix, log }, at) => {
    const isFirst = about !== undefined && findings.findIndex((one) => one.about === about) === at;
    return isFirst && answer === 'fail' ? { about, text, ...pickExplanation({ cause: text, fix, log }) } : [];
  });
}

/** The most severe finding decides the answer. What several hosts report is listed once. */
export function toCheckResult({ id, title }: { id: string; title: string }, assessment: Assessment): CheckResult {
  const { value, passText = title, outsiders = [], faulty = [], unreplicated = [], details } = assessment;
  const findings = flatten(assessment.findings).sort((a, b) => rank(a) - rank(b));
  const once = findings.filter((finding, at) => findings.findIndex(({ text }) => text === finding.text) === at);
  const stopped = once.flatMap((finding) => finding.stopped ?? []);
  const texts = once.map(({ text }) => text);
  const separate = listSeparate(once);
  const [worst] = findings;
  const { fix, repair } =
    findings.find((one) => one.answer === worst?.answer && (one.fix ?? one.repair) !== undefined) ?? {};
  const unchecked = outsiders.length > 0 ? `; not checked: ${[...new Set(outsiders)].join(', ')}` : '';
  return {
    check: id,
    answer: worst?.answer ?? 'pass',
    ...toValue(value),
    text: worst === undefined ? passText + unchecked : texts.join('; '),
    ...(texts.length > 1 && { findings: texts }),
    ...(separate.length > 0 && { separate }),
    ...(stopped.length > 0 && { stopped }),
    ...(faulty.length > 0 && { faulty }),
    ...(unreplicated.length > 0 && { unreplicated }),
    ...(worst?.isCause && { cause: worst.text }),
    ...(findings.some(({ isOutage }) => isOutage) && { isOutage: true }),
    ...pickExplanation({ fix, repair, log: worst?.log }),
    ...details,
  };
}

/** Nodes with different versions. Patch releases work together, and differ during every rolling update, so they only warn. */
export function compareVersions(versions: ReadonlySet<string>, text: string): Findings {
  const series = new Set([...versions].map((version) => version.split('.', 2).join('.')));
  return versions.size > 1 && (series.size > 1 ? fail : warn)(text);
}
