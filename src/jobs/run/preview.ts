import { REASONS_MAX } from '../../core/text.ts';
import { ConfigError, KeybuzzError, explainError } from '../../core/errors.ts';
import { hashJson } from '../../core/hash.ts';
import type { Choices, PreviewFacts } from '../../modules/contract/facts.ts';
import { FUTILE } from '../../modules/contract/findings.ts';
import { BOT_ITSELF, GIT } from '../../modules/contract/plan.ts';
import type { Change, Diff, Problem } from './events.ts';

/** What one step would do on one host. */
export interface Preview {
  /** The step's ID. */
  step: string;
  host: string;
  changes: Change[];
  diffs: Diff[];
  problems: Problem[];
  facts: PreviewFacts;
  /** Sentences about what the step leaves undone on the host. */
  remarks: string[];
  choices: Choices;
  /** Why the run goes on without this host. */
  leftOut?: Problem;
  /** The host was unreachable, which is the likely cause of the problems that other hosts report. */
  isUnreachable: boolean;
  /** False if the host has a problem that another host of the step may not have. */
  isConclusive: boolean;
}

/**
 * Returns all problems of the previews. The problems of unreachable hosts come first, because people read the first
 * problem.
 */
export function sortProblems(previews: readonly Pick<Preview, 'problems' | 'isUnreachable'>[]): Problem[] {
  const of = (isUnreachable: boolean) =>
    previews.filter((preview) => preview.isUnreachable === isUnreachable).flatMap((preview) => preview.problems);
  return [...of(true), ...of(false)];
}

/** Sorts changes by host, step, kind, target and detail, so that equal previews have equal hashes. */
function sortChanges(changes: readonly Change[]): Change[] {
  const key = (change: Change) => [change.host, change.step, change.kind, change.target, change.detail].join('\u0000');
  return [...changes].sort((a, b) => (key(a) < key(b) ? -1 : key(a) > key(b) ? 1 : 0));
}

/** Returns the hash that an approval is bound to. It covers only the changes, because diffs are just for people. */
export function hashPreview(changes: readonly Change[]): string {
  return hashJson(sortChanges(changes));
}

/** True for a change by which a node hands its role over to another. */
export function isHandover({ kind }: Change): boolean {
  return kind === 'primary' || kind === 'writer';
}

/**
 * The kind of a plan's entry that warns of a loss, such as a replication slot that the new primary will lack. No script
 * makes this change. Its `target` names the object, and its `detail` is the sentence that the plan shows.
 */
export const UNREPLICATED = 'unreplicated';

/** True for a change of the kind `UNREPLICATED`. */
export function isUnreplicated({ kind }: Change): boolean {
  return kind === UNREPLICATED;
}

function isPackageRemoval({ kind, detail }: Change): boolean {
  return kind === 'package' && detail === 'removed';
}

/** Returns the packages that these changes remove from the host. */
export function removedPackages(changes: readonly Change[], host: string): string[] {
  return changes.filter((change) => change.host === host && isPackageRemoval(change)).map(({ target }) => target);
}

/**
 * Returns the changes that `approved` does not cover. An approved change covers the same change of the same step. The detail may
 * differ if it was predicted, or if another approved step changes the same target, because the detail could then not be known
 * beforehand. The removal of a package is covered only by its removal.
 */
export function unapprovedChanges(changes: readonly Change[], approved: readonly Change[]): Change[] {
  return changes.filter((change) => {
    const ofTarget = approved.filter(
      ({ host, kind, target }) => host === change.host && kind === change.kind && target === change.target,
    );
    if (isPackageRemoval(change)) return !ofTarget.some(isPackageRemoval);
    const isShared = ofTarget.some(({ step }) => step !== change.step);
    return !ofTarget.some(
      (shown) =>
        shown.step === change.step && (isShared || shown.detail === change.detail || shown.isPredicted === true),
    );
  });
}

/** Puts the host's name before a sentence that lacks it. Scripts don't know what their host is called. */
export function nameHost(host: string, sentence: string): string {
  return sentence === '' || [BOT_ITSELF, GIT].includes(host) || sentence.includes(host)
    ? sentence
    : `${host}: ${sentence}`;
}

/** Turns an error into a problem of a host. The reason names the host, unless one of KeyBuzz's own settings is wrong. */
export function toProblem(step: string, host: string, error: unknown): Problem {
  if (!(error instanceof KeybuzzError)) return { host, step, reason: explainError(error), fix: '' };
  const { message, fix } = error;
  if (error.code === FUTILE) return { host, step, reason: message, fix, isFinal: true };
  return { host, step, reason: error instanceof ConfigError ? message : nameHost(host, message), fix };
}

/** Joins the fixes of problems. A fix that is the same for all hosts is given once. Otherwise each fix names its host. */
export function joinFixes(problems: readonly Pick<Problem, 'host' | 'fix'>[]): string {
  const fixes = problems.slice(0, REASONS_MAX).filter(({ fix }) => fix !== '');
  const [first] = fixes;
  if (first === undefined || fixes.every(({ fix }) => fix === first.fix)) return first?.fix ?? '';
  return fixes.map(({ host, fix }) => nameHost(host, fix)).join(' ');
}
