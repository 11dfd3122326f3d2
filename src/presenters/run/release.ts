import { count, formatDuration, listNames } from '../../core/text.ts';
import { hasTouched, isBad } from '../../jobs/run/next-action.ts';
import { findStep, isReleased, readFacts } from '../../jobs/run/release.ts';
import { measured } from '../../jobs/run/results.ts';
import type { RunState } from '../../jobs/run/state.ts';
import { nameVersion, Outcome, readExcerpts, splitImage, type Release } from '../../modules/contract/apps.ts';
import type { Action } from '../message/actions.ts';
import { paragraph, type Message, type Part } from '../message/message.ts';
import { bold, code, mark, quoted, say, type Text } from '../message/rich-text.ts';
import { workMs } from './progress.ts';
import { capitalise, chooseWords } from './words.ts';

/** "https://shop.example.org/ returns 200". */
export function describeUrls(urls: Release['urls']): Text[] {
  return Object.entries(urls).map(
    ([url, status]) => say`${code(url)} ${/^\d+$/.test(status) ? `returns ${status}` : 'is not responding'}`,
  );
}

/** Each log below its title. */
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

/** What the request for an approval says about a release; nothing for other runs. */
export function summarizeRelease({ plan, preview }: RunState): Text[] {
  if (preview?.release === undefined) return [];
  const { app, from, to, pods, warnings } = preview.release;
  const versions = plan.verb === 'restart' ? '' : ` from ${nameVersion(from)} to ${nameVersion(to)}`;
  const caution = warnings.length === 0 ? '' : ` · the plan has ${count(warnings.length, 'warning')}`;
  return [say`${count(pods, 'pod')} of ${code(app)}${versions}${caution}`];
}

/** The plan of a release, rollback or restart, without its diffs. */
export function releaseParts({ plan, preview }: RunState, release: Release): Part[] {
  const { app, container, from, to, pods, urls, warnings, git, applier } = release;
  const isRestart = plan.verb === 'restart';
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
    ...(revert !== undefined && (isBad(revert) || isReplaced)
      ? [say`${mark('degraded')} ${bold(differs)}: the commit was not reverted. ${`${revert.reason} ${fix}`.trim()}`]
      : []),
  ];
}

/** It names the digest, so that a second click, or one on an old result, doesn't go back from another version. */
function offerRollback({ app, container, from, to }: Release): Action {
  const digits = splitImage(to).digest.slice('sha256:'.length).slice(0, 12);
  const value = `rollback ${app} --container ${container} --from ${digits}`;
  const confirm = { question: 'Roll back?', text: `${app} goes back to ${nameVersion(from)}.`, yes: 'Roll back' };
  return { id: 'retry', value, label: 'Roll back', confirm, typed: `Roll back: keybuzz rollback ${app}` };
}

function releasedMessage(state: RunState, release: Release): Message {
  const { verb } = state.plan;
  const { pods = release.pods } = readFacts(findStep(state, 'rollout'));
  const [requests] = measured(state.steps);
  const done = chooseWords(state).done + (verb === 'rollback' ? ` to ${nameVersion(release.to)}` : '');
  const isBroken = requests?.answer === 'fail';
  return {
    mark: isBroken ? 'degraded' : 'healthy',
    title: isBroken ? [bold(`${done}, but it is unhealthy`)] : say`${bold(done)} in ${formatDuration(workMs(state))}`,
    lines: [
      [`${count(Number(pods), 'pod')} ready · ${requests?.text ?? 'No test requests were sent'}`],
      ...describeGit(state),
      ...(state.cancel === undefined ? [] : [['It was too late to cancel: the rollout had begun.']]),
    ],
    actions: verb === 'release' ? [offerRollback(release)] : [],
  };
}

/** How the title of a failed release goes on, and what runs now. */
function describeOutcome(state: RunState, release: Release): { verdict: string; now: string; isSafe?: true } {
  const [rollout, recover] = [findStep(state, 'rollout'), findStep(state, 'recover')];
  const { outcome = readFacts(rollout).outcome, version = nameVersion(release.fallback) } = readFacts(recover);
  const hasBegun = rollout?.hosts.some(({ status, changes }) => status === 'unknown' || changes.length > 0) === true;
  const verdict = hasBegun && state.plan.verb !== 'restart' ? ' and was rolled back' : '';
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

/** What became of the other changes of a file that was applied. */
function describeFile(state: RunState): Text[] {
  const rollout = findStep(state, 'rollout');
  const targets = (state.preview?.changes ?? []).flatMap(({ kind, target }) => (kind === 'manifest' ? target : []));
  if (targets.length === 0 || rollout?.startedAt === undefined) return [];
  const fate = readFacts(rollout).file === 'undone' ? 'were undone, but new objects stay' : 'may still be in effect';
  return [[`The file's changes to ${listNames(targets)} ${fate}. They are still in Git.`]];
}

function failedMessage(state: RunState, release: Release): Message {
  const { verdict, now, isSafe } = describeOutcome(state, release);
  const { reason = '', fix = '' } = state.steps.find(isBad) ?? {};
  const [rollout, recover] = [findStep(state, 'rollout'), findStep(state, 'recover')];
  const cause = rollout?.hosts.find(isBad)?.reason ?? reason;
  const isUnseen =
    findStep(state, 'revert')?.hosts[0]?.changes.length === 1 &&
    rollout?.hosts.every(({ changes }) => changes.length === 0);
  const lateSync = `If ${release.applier} has already fetched the commit, it may still apply it until it sees the revert.`;
  const ended = cause === '' ? (state.ending?.ending ?? '') : 'failed';
  return {
    mark: isSafe ? 'failed' : 'down',
    title: say`${bold(`${capitalise(chooseWords(state).noun)} ${ended}${verdict}`)}: ${now}`,
    lines: [
      ...(cause === '' ? [] : [quoted(`Cause: ${cause} ${fix}`)]),
      ...measured(state.steps).map(({ text }) => [text]),
      ...describeGit(state),
      ...(isUnseen === true && release.applier !== '' ? [[lateSync]] : []),
      ...describeFile(state),
      ...(recover !== undefined && isBad(recover) ? [quoted(`Could not check the rollback: ${recover.reason}`)] : []),
    ],
    parts: excerptParts(readFacts(rollout), 'Log of '),
    actions: [{ id: 'status', value: release.app, label: 'Show status' }],
  };
}

/** How a release, rollback or restart has ended; undefined for other runs, and for one that was stopped before it began. */
export function releaseResult(state: RunState): Message | undefined {
  const release = state.preview?.release;
  if (release === undefined) return undefined;
  if (hasTouched(state) && state.preview?.changes.length !== 0)
    return (isReleased(state) ? releasedMessage : failedMessage)(state, release);
  if (state.ending?.ending !== 'ok') return undefined;
  const title = say`${bold('Nothing to change')}: ${release.app} already runs the image of ${nameVersion(release.to)}`;
  return { mark: 'healthy', title };
}
