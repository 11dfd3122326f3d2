import { capitalise, formatDuration, listNames, withoutFullStop } from '../../core/text.ts';
import type { Person } from '../../jobs/run/events.ts';
import { firstProblem } from './health.ts';
import { hasTouched } from '../../jobs/run/next-action.ts';
import { mainSteps, needsCleanUp, plannedSteps, unmet } from '../../jobs/run/results.ts';
import type { RunState } from '../../jobs/run/state.ts';
import { listTurns } from '../../jobs/run/turns.ts';
import { findModule } from '../../modules/index.ts';
import { findCausal, isPassing } from '../../modules/contract/checks.ts';
import { needsDeploy } from '../../modules/contract/remedy.ts';
import { hasSeveralStages, isAlways, isChange, isRolling } from '../../modules/contract/plan.ts';
import { ENROLL_ALL, type Action } from '../message/actions.ts';
import { leftOutModules } from './adoption.ts';
import { remedyActions } from './remedy-actions.ts';
import { changeCount } from './changes.ts';
import { paragraph, smallPrint, type Message, type Part } from '../message/message.ts';
import { addressee, bold, code, join, person, quoted, say, time, type Text } from '../message/rich-text.ts';
import {
  cleanupLines,
  describeCancel,
  describeKeptData,
  hostProgress,
  runningDetail,
  stepDetail,
  tooFewApprovals,
  whatIsDone,
  workMs,
} from './progress.ts';
import type { Report, RunView } from './view.ts';
import { describeOutages, describeUnreplicated, findWriteProblem } from './restart-result.ts';
import {
  describePause,
  describeProgress,
  describeWork,
  leftOutParts,
  rollingResult,
  type RollingWords,
} from './rolling.ts';
import { newestOfRun, worstOfRun } from './results.ts';

/** The small print that says whose run it is: "Requested by Olga · approved by Marc · `gomaz-zihos`". */
export function footer(state: RunState): Part {
  const { approval, breakGlass, person: requester, runId } = state;
  const approvers =
    approval?.decision === 'approved' ? approval.given.map(({ person: who }): Text => [person(who)]) : [];
  const parts = [
    say`Requested by ${person(requester)}`,
    ...(approvers.length === 0 ? [] : [say`approved by ${join(approvers, ', ')}`]),
    ...(breakGlass === undefined ? [] : [say`without approval: ${breakGlass.reason}`]),
    [code(runId)],
  ];
  return smallPrint(join(parts, ' · '));
}

function cancelAction(state: RunView): Action[] {
  if (state.cancel !== undefined || !state.plan.steps.some(isChange)) return [];
  const confirm = { question: `Cancel ${state.words.noun}?`, text: describeCancel(state), yes: 'Cancel run' };
  return [{ id: 'cancel', value: state.runId, label: 'Cancel run', confirm }];
}

/** The message of a run that is working or waiting. */
function workingMessage(state: RunView): Message {
  const { words } = state;
  const common = { parts: [footer(state)], actions: cancelAction(state) };
  switch (state.status) {
    case 'waiting-approval':
      return {
        mark: 'needs-answer',
        parts: [footer(state)],
        title: say`${bold(`${capitalise(words.noun)} is waiting for approval`)}: ${changeCount(state.approval?.changes ?? [])}`,
      };
    case 'waiting-locks':
      if (state.waitingFor === undefined) return { mark: 'working', ...common, title: [bold(words.doing)] };
      return {
        mark: 'waiting',
        ...common,
        title: say`${bold(`${capitalise(words.noun)} is waiting`)} for ${state.waitingFor.holder} to finish`,
      };
    case 'running': {
      const doing = state.cancel === undefined ? words.doing : `Cancelling ${words.noun}`;
      if (isRolling(state.plan)) {
        const { summary, lines } = describeProgress(state);
        return { mark: 'working', ...common, title: say`${bold(doing)} · ${summary}`, lines };
      }
      const { steps } = state;
      const at = steps.findIndex(({ status }) => status === 'running');
      const step = steps[at];
      const isOnApp = state.plan.app !== undefined;
      const where = step === undefined || isOnApp ? '' : `step ${at + 1} of ${steps.length}`;
      const detail = step === undefined ? '' : (isOnApp ? runningDetail : stepDetail)(step);
      return {
        mark: 'working',
        ...common,
        title: say`${bold(doing)}${where === '' ? '' : ` · ${where}`}`,
        notification: [where === '' ? doing : `${doing}: ${where}`],
        lines: step === undefined ? [] : [[`${step.title}${detail === '' ? '' : `: ${detail}`}`]],
      };
    }
    default: {
      const step = state.steps.find(({ status }) => status === 'running');
      return {
        mark: 'working',
        ...common,
        title: [bold(`Planning ${words.noun}`)],
        lines: step === undefined ? [] : [[step.title]],
      };
    }
  }
}

/** Says why a module is unhealthy: the known cause, or else the first failed check. */
function unhealthyBecause(state: RunView): string {
  const results = newestOfRun(state);
  const bad = results.find(({ answer }) => answer === 'fail') ?? results.find(({ answer }) => answer === 'unknown');
  if (bad === undefined) return '';
  const spec = plannedSteps(state)
    .filter(({ progress }) => progress.checks.includes(bad))
    .flatMap(({ step }) => (step.kind === 'checks' ? [findModule(step.of ?? state.plan.module)] : []))
    .flatMap((module) => module?.checks ?? [])
    .find(({ id }) => id === bad.check);
  return findCausal(results)?.cause ?? (bad.answer === 'fail' ? (spec?.failure ?? bad.text) : bad.text);
}

function withReason(title: Text, reason: string): Text {
  return reason === '' ? title : say`${title}: ${withoutFullStop(reason)}`;
}

/** A refusal lists this many failed preflight checks. `status` shows all of them. */
const CHECKS_SHOWN = 3;

/** The title for a command that brings its subject into a desired state, and has found it in that state. */
export function upToDate({ plan }: RunState): string {
  return `${hasSeveralStages(plan) ? 'Everything' : plan.subject} is up to date`;
}

function describeUnchanged(state: RunView): string {
  return state.presenter.unchanged?.(state) ?? `${capitalise(state.words.noun)} changed nothing`;
}

/** The common message of a run that has done all of its steps. `details` are further lines below its title. */
export function doneMessage(state: RunView, details: readonly Text[] = []): Message {
  const { words } = state;
  const changes = state.steps.flatMap((step) => step.hosts.flatMap((host) => host.changes));
  const worst = worstOfRun(state);
  const lines = [...describeOutages(state), ...details, ...describeKeptData(state)];
  const cost = lines.length === 0 ? {} : { lines };
  const writeProblem = findWriteProblem(state);
  if (writeProblem !== undefined) {
    return { mark: 'degraded', title: [bold(`${words.done}, but ${writeProblem}`)], ...cost };
  }
  if (!isPassing(worst)) {
    const verdict = worst === 'fail' ? 'it is unhealthy' : 'its health is unknown';
    const results = newestOfRun(state);
    const { fix } = findCausal(results) ?? results.find(({ answer }) => answer === 'fail') ?? {};
    return {
      mark: 'degraded',
      title: withReason([bold(`${words.done}, but ${verdict}`)], unhealthyBecause(state)),
      ...(fix === undefined ? cost : { lines: [...lines, quoted(fix)] }),
    };
  }
  if (changes.length === 0) {
    return { mark: 'healthy', title: [bold(state.isQuestion ? words.done : describeUnchanged(state))] };
  }
  return {
    mark: 'healthy',
    title: say`${bold(words.done)} in ${formatDuration(workMs(state))} · ${changeCount(changes)}`,
    ...cost,
  };
}

/** The message of an ended rolling run. Returns undefined if the common message is enough. */
function rollingEnd(state: RunView, words: RollingWords): Message | undefined {
  const { ending: { ending } = {}, plan, preview, previewOnly, cancel } = state;
  if (ending === 'ok') return previewOnly && preview?.changes.length !== 0 ? undefined : rollingResult(state, words);
  if (ending === 'refused' && listTurns(state).every(({ status }) => status !== 'waiting')) {
    const title = say`${bold(`Can't ${plan.title}`)}: nothing was changed`;
    return { mark: 'failed', title, parts: leftOutParts(state), actions: afterRefusal(state) };
  }
  if (!hasTouched(state)) return undefined;
  const { noun } = state.words;
  const title = cancel ? say`${bold(`Cancelled ${noun}`)} by ${person(cancel.person)}` : [bold(`Abandoned ${noun}`)];
  return { mark: 'stopped', title, ...describeWork(state, words) };
}

/** The report of a rolling run. Once hosts were changed, only the thread has the details. */
export function rollingReport(state: RunView, words: RollingWords): Report | undefined {
  const result = rollingEnd(state, words);
  return result && { result, summary: hasTouched(state) ? { ...result, lines: [], parts: [], actions: [] } : result };
}

/** The common message of an ended run. The title says how the run ended, and the lines describe its hosts. */
function endedMessage(state: RunView): Message {
  const { ending, approval, cancel, previewOnly, preview } = state;
  const { words } = state;
  const noun = previewOnly ? `Plan for ${state.plan.subject}` : capitalise(words.noun);
  const { reason = '', fix = '' } = ending ?? {};
  const cleanup = cleanupLines(state);
  const done = state.presenter.progress?.(state) ?? whatIsDone(state);
  const rest = [...describeOutages(state), ...describeKeptData(state), ...cleanup, ...(done === '' ? [] : [[done]])];
  // A run can be rejected or expire after its first change, because a changed plan needs a second approval.
  const soFar = hasTouched(state) && { lines: rest };
  switch (ending?.ending) {
    case 'failed': {
      const failed = [...hostProgress(state)].filter(([, progress]) => progress === 'failed').map(([host]) => host);
      const where = failed.length === 0 ? '' : ` on ${listNames(failed)}`;
      return {
        mark: 'failed',
        title: withReason(say`${bold(`${noun} failed`)}${where}`, reason),
        lines: [...rest, [fix]],
      };
    }
    case 'refused':
      if (state.plan.ifUnchanged !== undefined && preview?.changes.length === 0 && preview.problems.length === 0) {
        return {
          mark: 'stopped',
          title: withReason([bold(`Nothing to repair in ${state.plan.subject}`)], reason),
          lines: [[fix]],
        };
      }
      return {
        mark: 'failed',
        ...refusal(state),
        parts: leftOutModules(state),
        actions: afterRefusal(state),
      };
    case 'rejected':
      return {
        mark: 'stopped',
        title: withReason(
          approval?.rejectedBy === undefined
            ? [bold(`${noun} was rejected`)]
            : say`${bold(`${noun} was rejected`)} by ${person(approval.rejectedBy)}`,
          approval?.reason ?? reason,
        ),
        ...soFar,
      };
    case 'expired':
      return { mark: 'stopped', title: say`${bold(`${noun} expired`)}: ${tooFewApprovals(state)}`, ...soFar };
    case 'cancelled': {
      const who = cancel === undefined ? '' : say` by ${person(cancel.person)}`;
      return done === '' && cleanup.length === 0
        ? { mark: 'stopped', title: say`${bold(`Cancelled ${words.noun}`)}${who}: nothing was changed` }
        : { mark: 'stopped', title: say`${bold(`Cancelled ${words.noun}`)}${who}`, lines: rest };
    }
    case 'abandoned':
      return { mark: 'stopped', title: [bold(`Abandoned ${words.noun}`)], lines: rest };
    default: {
      if (!previewOnly) return state.presenter.done?.(state) ?? doneMessage(state);
      const changes = preview?.changes ?? [];
      const title = changes.length === 0 ? describeUnchanged(state) : `Planned ${words.noun}`;
      return {
        mark: 'healthy',
        title: changes.length === 0 ? [bold(title)] : say`${bold(title)}: ${changeCount(changes)}`,
      };
    }
  }
}

/**
 * The text of a refusal: "Can't deploy redis: the disk of redis-02 is full". If several preflight checks have failed,
 * the first few are listed below the title.
 */
function refusal(state: RunView): Pick<Message, 'title' | 'lines'> {
  const { reason = '', fix = '' } = state.ending ?? {};
  const title = [bold(`Can't ${state.plan.title.replace(/^\S+/, (name) => state.presenter.infinitive ?? name)}`)];
  const failed = [...new Set(unmet(state)?.results.map(({ text }) => firstProblem(text)))];
  const next: Text = [`Nothing was changed. ${fix}`.trim()];
  if (failed.length < 2) return { title: withReason(title, failed[0] ?? reason), lines: [next] };
  const shown = failed.slice(0, CHECKS_SHOWN).map((text): Text => [`• ${text}`]);
  const more = failed.length > shown.length ? [[`• ${failed.length - shown.length} more`]] : [];
  return { title: withReason(title, `${failed.length} preflight checks failed`), lines: [...shown, ...more, next] };
}

/** The buttons of a refused run: a remedy for the failed preflight checks, or else another try. */
function afterRefusal(state: RunView): Action[] {
  if (state.plan.app !== undefined) return [];
  if (state.steps.some((step) => step.isUnenrolled)) return [ENROLL_ALL];
  const { required = '', results = [] } = unmet(state) ?? {};
  const checked = findModule(required || state.plan.module);
  const isAdopted = state.steps.some(({ status, management }) => status === 'failed' && management === 'adopted');
  const hasRemedy = isAdopted || results.some(({ repair }) => repair !== undefined);
  const remedies = checked !== undefined && hasRemedy ? remedyActions(checked, results, isAdopted) : [];
  if (remedies.length > 0) return remedies;
  if (state.presenter.retry !== undefined) return [state.presenter.retry(state)];
  const module = findModule(required);
  return module?.operations.deploy !== undefined && needsDeploy(module.checks, results)
    ? [{ id: 'alert_deploy', value: module.name, label: 'Plan deploy', style: 'primary' }]
    : [{ id: 'retry', value: state.command, label: 'Try again' }];
}

/** The message that shows where a run stands. Slack edits it while the run continues. */
export function runMessage(state: RunView): Message {
  if (state.status === 'paused') {
    const title = [bold(`${capitalise(state.words.noun)} is paused`)];
    return { mark: 'degraded', title: withReason(title, state.pause?.reason ?? ''), parts: [footer(state)] };
  }
  if (state.status !== 'ended') return workingMessage(state);
  const message = state.presenter.report?.(state)?.summary ?? endedMessage(state);
  return state.proposal === undefined ? message : { ...message, parts: [...(message.parts ?? []), footer(state)] };
}

/** The result of a run that has changed something. It is a new message, because an edit notifies nobody. */
export function resultMessage(state: RunView): Message {
  const result = state.presenter.report?.(state)?.result ?? endedMessage(state);
  const message = { ...result, to: addressee(state.person) };
  const losses = describeUnreplicated(state);
  return losses.length === 0 ? message : { ...message, lines: [...(message.lines ?? []), ...losses] };
}

/** True if a step on this host has started. */
function hasBegun({ steps }: RunState, name: string): boolean {
  return steps.some(({ startedAt, hosts }) => startedAt !== undefined && hosts.some(({ host }) => host === name));
}

function describePausedStep(state: RunView): Pick<Message, 'lines' | 'parts' | 'actions'> {
  const { reason = '', fix = '' } = state.pause ?? {};
  const running = mainSteps(state)
    .map(({ progress }) => progress)
    .find(({ status }) => status === 'running' || status === 'unknown' || status === 'failed');
  const during = running === undefined ? '' : ` during “${running.title}”`;
  const hosts = [...hostProgress(state)].filter(([host]) => hasBegun(state, host));
  const isUntouched = hosts.length > 0 && hosts.every(([, progress]) => progress === 'not started');
  const known = [...new Set(hosts.map(([, progress]) => progress))].map((progress): Text => {
    const names = hosts.filter(([, one]) => one === progress).map(([host]) => host);
    const note = progress === 'unknown' || progress === 'running' ? 'unknown, the step may still be running' : progress;
    return [`• ${listNames(names)}: ${note}`];
  });
  const unsure = hosts.filter(([, one]) => one === 'unknown').map(([host]) => host);
  const left = hosts.filter(([, one]) => one !== 'done').map(([host]) => host);
  const soFar = state.presenter.progress?.(state) ?? '';
  const held = state.fences.map(({ lock }) => lock);
  const locks =
    held.length === 0 ? '' : ` and releases ${held.length === 1 ? 'the lock' : 'the locks'} on ${listNames(held)}`;
  const resumes =
    needsCleanUp(state) && hasTouched(state)
      ? say`${bold('Resume')} only repeats the clean-up: ${state.plan.steps
          .filter(isAlways)
          .map(({ title }) => title)
          .join(', ')}.`
      : isUntouched || left.length === 0
        ? say`${bold('Resume')} tries again.`
        : say`${bold('Resume')} ${unsure.length === 0 ? '' : `checks ${listNames(unsure)} first, then `}finishes ${listNames(left)}.`;
  return {
    lines: [[`${withoutFullStop(reason)}${during}.`], [isUntouched ? `Nothing was changed. ${fix}`.trim() : fix]],
    parts: [
      ...(isUntouched || known.length === 0 ? [] : paragraph([bold('What is known')], ...known)),
      ...paragraph(soFar === '' ? [] : [soFar], ...describeOutages(state), ...cleanupLines(state)),
      ...paragraph(resumes, say`${bold('Abandon')} leaves all hosts as they are${locks}.`),
    ],
  };
}

/** Asks people to resume or abandon a paused run, and says what is known about its hosts. */
export function pausedMessage(state: RunView): Message {
  const { words } = state;
  const { reason = '' } = state.pause ?? {};
  const { actions = [], ...details } = isRolling(state.plan) ? describePause(state) : describePausedStep(state);
  const hasOutput = state.steps.some((step) => step.hosts.some(({ attempt }) => attempt > 0));
  return {
    mark: 'degraded',
    title: [bold(`${capitalise(words.noun)} is paused: needs attention`)],
    to: addressee(state.person),
    notification: [`${capitalise(words.noun)} is paused. ${withoutFullStop(reason)}`],
    ...details,
    actions: [
      { id: 'resume', value: state.runId, label: 'Resume', style: 'primary' },
      { id: 'abandon', value: state.runId, label: 'Abandon', style: 'danger' },
      ...actions,
      ...(hasOutput ? [{ id: 'logs', value: state.runId, label: 'Show log' } as const] : []),
    ],
  };
}

/** The single line that replaces a question after somebody has answered it: "Resumed by Olga, 14:02". */
export function answeredLine(what: string, who: Person | undefined, iso: string): Message {
  const by = who === undefined ? '' : say` by ${person(who)}`;
  return { mark: 'healthy', title: say`${what}${by}, ${time(iso)}` };
}
