import { capitalise, count, formatDuration, listNames } from '../../core/text.ts';
import { readFacts } from '../../jobs/run/any-host.ts';
import { hasTouched, isFailedOrUnknown } from '../../jobs/run/next-action.ts';
import { hasReachedGoal } from '../../jobs/run/rollback.ts';
import { measured } from '../../jobs/run/results.ts';
import { type RunState, findStep } from '../../jobs/run/state.ts';
import { nameVersion, Outcome, readExcerpts, splitImage, type Release } from '../../modules/contract/apps.ts';
import type { Action } from '../message/actions.ts';
import { paragraph, type Message, type Part } from '../message/message.ts';
import { bold, code, mark, quoted, say, type Text } from '../message/rich-text.ts';
import { footer } from './messages.ts';
import { changeParts } from './plan.ts';
import { workMs } from './progress.ts';
import { scriptResults } from './results.ts';
import type { Presenter, RunView } from './view.ts';

/** A line for each URL of an app, such as "https://shop.example.org/ returns 200". */
export function describeUrls(urls: Release['urls']): Text[] {
  return Object.entries(urls).map(
    ([url, status]) => say`${code(url)} ${/^\d+$/.test(status) ? `returns ${status}` : 'is not responding'}`,
  );
}

/** Shows each log excerpt in a script's facts below its title. */
export function excerptParts(facts: Readonly<Record<string, string>>, prefix = ''): Part[] {
  return readExcerpts(facts).flatMap(({ title, text }): Part[] =>
    text.trim() === ''
      ? paragraph(say`${bold(prefix + title)}: no output`)
      : [...paragraph([bold(prefix + title)]), { kind: 'output', text, keep: 'end' }],
  );
}

function describeImage(image: string): Text {
  const { digest } = splitImage(image);
  return say`${bold(nameVersion(image))} · ${digest === '' ? 'digest unknown' : code(digest)}`;
}

/** How the commands that replace an app's pods differ in their messages. */
interface RolloutStyle {
  /** False if the new pods get the same image as the old pods. */
  changesImage: boolean;
  /** The title after a success. Default: the word `done` of the command. */
  describeDone?: (release: Release, done: string) => string;
  /** The buttons after a success. */
  offer?: (release: Release) => Action[];
}

/** What the request for an approval says about a rollout. */
function summarizeRelease({ preview }: RunState, { changesImage }: RolloutStyle): Text[] {
  if (preview?.release === undefined) return [];
  const { app, from, to, pods, warnings } = preview.release;
  const versions = changesImage ? ` from ${nameVersion(from)} to ${nameVersion(to)}` : '';
  const caution = warnings.length === 0 ? '' : ` · the plan has ${count(warnings.length, 'warning')}`;
  return [say`${count(pods, 'pod')} of ${code(app)}${versions}${caution}`];
}

/** The plan of a release, rollback or restart, without its diffs. */
function releaseParts({ preview }: RunState, release: Release, style: RolloutStyle): Part[] {
  const { app, container, from, to, pods, urls, warnings, git, applier } = release;
  const isRestart = !style.changesImage;
  const others = (preview?.changes ?? []).filter(({ kind }) => kind === 'manifest');
  const commit = git?.current === to ? 'Git already names it in' : 'It is committed to';
  return [
    ...paragraph(
      say`${bold(app)} · ${count(pods, 'pod')} · ${isRestart ? 'restart' : `container ${container}`}`,
      ...(isRestart ? [] : [say`• From ${describeImage(from)}`, say`• To ${describeImage(to)}`]),
      git === undefined ? [] : say`• ${commit} ${code(git.file)}, which ${applier || 'KeyBuzz'} applies`,
      ...others.map(({ target }) => say`• The file also changes ${code(target)}`),
      ...describeUrls(urls).map((line) => say`• ${line} now`),
    ),
    ...paragraph(...warnings.map((warning) => say`${mark('degraded')} ${warning}`)),
    ...paragraph(isRestart ? [] : ['If it fails, the image is put back. Database migrations are not rolled back.']),
  ];
}

function describeGit(state: RunState): Text[] {
  const [commit, revert] = ['commit', 'revert'].map((id) => findStep(state, id));
  const nameCommit = (what: string, step: typeof commit) =>
    (step?.hosts[0]?.changes ?? []).map(({ target, detail }) => say`${what} ${code(detail.slice(0, 8))} · ${target}`);
  const isReplaced = readFacts(findStep(state, 'rollout')).outcome === 'replaced';
  const differs = commit?.hosts[0]?.status === 'ok' && !isReplaced ? 'Git differs' : 'Git may differ';
  const fix = `Check the image in ${state.preview?.release?.git?.file ?? ''}, and restore it by hand.`;
  return [
    ...nameCommit('Commit', commit),
    ...nameCommit('Reverted by', revert),
    ...(revert !== undefined && (isFailedOrUnknown(revert) || isReplaced)
      ? [say`${mark('degraded')} ${bold(differs)}: the commit was not reverted. ${`${revert.reason} ${fix}`.trim()}`]
      : []),
  ];
}

/**
 * The button that rolls a release back. Its command names the image's digest, so that a second click, or a click on an
 * old result, can't roll back another version.
 */
export function offerRollback({ app, container, from, to }: Release): Action[] {
  const digits = splitImage(to).digest.slice('sha256:'.length).slice(0, 12);
  const value = `rollback ${app} --container ${container} --from ${digits}`;
  const confirm = { question: 'Roll back?', text: `${app} goes back to ${nameVersion(from)}.`, yes: 'Roll back' };
  return [{ id: 'retry', value, label: 'Roll back', confirm, typed: `Roll back: keybuzz rollback ${app}` }];
}

function releasedMessage(state: RunView, release: Release, { describeDone, offer }: RolloutStyle): Message {
  const { pods = release.pods } = readFacts(findStep(state, 'rollout'));
  const [requests] = measured(state.steps);
  const done = describeDone?.(release, state.words.done) ?? state.words.done;
  const isBroken = requests?.answer === 'fail';
  return {
    mark: isBroken ? 'degraded' : 'healthy',
    title: isBroken ? [bold(`${done}, but it is unhealthy`)] : say`${bold(done)} in ${formatDuration(workMs(state))}`,
    lines: [
      [`${count(Number(pods), 'pod')} ready · ${requests?.text ?? 'No test requests were sent'}`],
      ...describeGit(state),
      ...(state.cancel === undefined ? [] : [['It was too late to cancel: the rollout had begun.']]),
    ],
    actions: offer?.(release) ?? [],
  };
}

/** Describes a failed release. `verdict` continues the title, and `now` says which version is running. */
function describeOutcome(
  state: RunState,
  release: Release,
  style: RolloutStyle,
): { verdict: string; now: string; isSafe?: true } {
  const [rollout, recover] = [findStep(state, 'rollout'), findStep(state, 'recover')];
  const { outcome = readFacts(rollout).outcome, version = nameVersion(release.fallback) } = readFacts(recover);
  const hasBegun = rollout?.hosts.some(({ status, changes }) => status === 'unknown' || changes.length > 0) === true;
  const verdict = hasBegun && style.changesImage ? ' and was rolled back' : '';
  switch (Outcome.safeParse(outcome).data) {
    case 'restored':
      return { verdict, now: `${version} is running`, isSafe: true };
    case 'unhealthy':
      return { verdict, now: `${version} is unhealthy, too` };
    case 'kept':
      return {
        verdict: ' and was not rolled back',
        now: `${release.applier} still applies ${nameVersion(release.to)}`,
      };
    case 'replaced':
      return { verdict: ' and was not rolled back', now: 'someone else has changed the app' };
    default:
      return recover?.status === 'ok'
        ? { verdict: '', now: 'the app was not changed', isSafe: true }
        : { verdict: '', now: 'it is unknown which version is running' };
  }
}

/** Says whether the other changes in the app's manifest file are still in effect. */
function describeFile(state: RunState): Text[] {
  const rollout = findStep(state, 'rollout');
  const targets = (state.preview?.changes ?? []).flatMap(({ kind, target }) => (kind === 'manifest' ? target : []));
  if (targets.length === 0 || rollout?.startedAt === undefined) return [];
  const fate = readFacts(rollout).file === 'undone' ? 'were undone, but new objects stay' : 'may still be in effect';
  return [[`The file's changes to ${listNames(targets)} ${fate}. They are still in Git.`]];
}

function failedMessage(state: RunView, release: Release, style: RolloutStyle): Message {
  const { verdict, now, isSafe } = describeOutcome(state, release, style);
  const { reason = '', fix = '' } = state.steps.find(isFailedOrUnknown) ?? {};
  const [rollout, recover] = [findStep(state, 'rollout'), findStep(state, 'recover')];
  const cause = rollout?.hosts.find(isFailedOrUnknown)?.reason ?? reason;
  const isUnseen =
    findStep(state, 'revert')?.hosts[0]?.changes.length === 1 &&
    rollout?.hosts.every(({ changes }) => changes.length === 0);
  const lateSync = `If ${release.applier} has already fetched the commit, it may still apply it until it sees the revert.`;
  const ended = cause === '' ? (state.ending?.ending ?? '') : 'failed';
  return {
    mark: isSafe ? 'failed' : 'down',
    title: say`${bold(`${capitalise(state.words.noun)} ${ended}${verdict}`)}: ${now}`,
    lines: [
      ...(cause === '' ? [] : [quoted(`Cause: ${cause} ${fix}`)]),
      ...measured(state.steps).map(({ text }) => [text]),
      ...describeGit(state),
      ...(isUnseen === true && release.applier !== '' ? [[lateSync]] : []),
      ...describeFile(state),
      ...(recover !== undefined && isFailedOrUnknown(recover)
        ? [quoted(`Could not check the rollback: ${recover.reason}`)]
        : []),
    ],
    parts: excerptParts(readFacts(rollout), 'Log of '),
    actions: [{ id: 'status', value: release.app, label: 'Show status' }],
  };
}

/** The result of a rollout. Returns undefined if the run was stopped before the rollout began. */
function releaseResult(state: RunView, style: RolloutStyle): Message | undefined {
  const release = state.preview?.release;
  if (release === undefined) return undefined;
  if (hasTouched(state) && state.preview?.changes.length !== 0)
    return (hasReachedGoal(state) ? releasedMessage : failedMessage)(state, release, style);
  if (state.ending?.ending !== 'ok') return undefined;
  const title = say`${bold('Nothing to change')}: ${release.app} already runs the image of ${nameVersion(release.to)}`;
  return { mark: 'healthy', title };
}

/** The layout of a command that replaces the pods of an app. */
export function rolloutLayout(style: RolloutStyle): Omit<Presenter, 'words'> {
  return {
    results: scriptResults,
    planParts: (run) => (run.preview?.release ? releaseParts(run, run.preview.release, style) : changeParts(run)),
    request: (run) => ({ lines: summarizeRelease(run, style) }),
    report(run) {
      const result = releaseResult(run, style);
      // A release may need no approval, so only the footer says whose it was. A proposal gets its footer anyway.
      const parts = run.proposal === undefined ? [footer(run)] : [];
      return result && { result, summary: { ...result, parts, actions: [] } };
    },
  };
}
