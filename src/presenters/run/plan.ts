import { andMore, capitalise, count, listNames } from '../../core/text.ts';
import type { Change } from '../../jobs/run/events.ts';
import { isUnreplicated } from '../../jobs/run/preview.ts';
import { isSamePerson } from '../../jobs/run/reduce.ts';
import { mainSteps } from '../../jobs/run/results.ts';
import type { RunState } from '../../jobs/run/state.ts';
import {
  hasEffect,
  hostsOfStep,
  isChange,
  isRolling,
  riskAtLeast,
  targetsOfStep,
  type Step,
} from '../../modules/contract/plan.ts';
import type { Action } from '../message/actions.ts';
import { changeCount, groupBy, groupChanges } from './changes.ts';
import { paragraph, type Fact, type Message, type Part } from '../message/message.ts';
import { bold, join, mark, person, say, time, type Text } from '../message/rich-text.ts';
import { tooFewApprovals } from './progress.ts';
import { describePassed } from './results.ts';
import { estimateTime, leftOutParts, listMissed, summarizeTurns } from './rolling.ts';
import type { RunView } from './view.ts';

/** A diff of at most this many lines is shown in the message. A longer diff is attached as a file. */
const INLINE_LINES_MAX = 20;

/** An approval request names this many of the objects that a run would lose. */
const LOSSES_SHOWN = 5;

/** Joins the diffs and package versions of a plan into one text, which is empty if there are none. */
export function joinDiffs({ preview }: Pick<RunState, 'preview'>): string {
  const updates = (preview?.changes ?? []).filter(({ kind }) => kind === 'update');
  // Up to six updates fit in the message. A longer list goes into the diff.
  const lists = [...groupBy(updates.length > 6 ? updates : [], ({ host }) => host)].map(([host, own]) => ({
    host,
    text: own.map(({ target, detail }) => `${target} ${detail}`).join('\n'),
  }));
  return [...(preview?.diffs ?? []), ...lists].map(({ host, text }) => `# ${host}\n${text.trimEnd()}\n`).join('\n');
}

/** True if the diffs are so long that they are attached as a file. */
export function isDiffLong(state: Pick<RunState, 'preview'>): boolean {
  return joinDiffs(state).split('\n').length > INLINE_LINES_MAX;
}

/** True if a step starts its service for the first time, so that nobody can be using the service yet. */
function isFirstStart(step: Step, changes: readonly Change[]): boolean {
  const services = changes.filter((change) => change.step === step.id && change.kind === 'service');
  const isNewOn = (name: string) => services.some(({ host, detail }) => host === name && detail === 'enabled');
  return hostsOfStep(step).every(isNewOn) && services.every(({ detail }) => detail === 'enabled' || detail === 'start');
}

/** Names the risk of the steps that change something, and what users will notice: "Disruptive: HAProxy reloads". */
export function describeRisk({ plan, preview, gate }: RunState): string {
  const changed = new Set(preview?.changes.map(({ step }) => step));
  const worst = plan.steps.filter(({ id, risk }) => changed.has(id) && riskAtLeast(risk, gate.risk));
  const noticed = worst.filter((step) => !isFirstStart(step, preview?.changes ?? []));
  const effects = [...new Set(noticed.flatMap(({ effect }) => effect ?? []))];
  return effects.length === 0 ? capitalise(gate.risk) : `${capitalise(gate.risk)}: ${effects.slice(0, 3).join('. ')}`;
}

/** Problems that stop the run before its first change. */
function problemLines({ preview }: RunState): Text[] {
  return (preview?.problems ?? []).map(({ reason, fix }): Text => [`• ${reason} `, fix]);
}

/** The common body of a plan: its changes, with hosts that get the same changes in one group. */
export function changeParts(state: RunState): Part[] {
  return groupChanges(state.preview?.changes ?? []).flatMap(({ hosts, changes, lines }) => {
    const names = andMore(hosts.slice(0, 8).join(', '), hosts.length - 8);
    const each = hosts.length === 1 ? count(changes, 'change') : `${count(changes, 'change')} each`;
    return paragraph(say`${bold(names)} · ${each}`, ...lines.map((line) => say`• ${line}`));
  });
}

/** Lists the tests in an assistant's proposal. Tests leave nothing behind, so they are not among the changes. */
function testLines({ proposal, plan }: RunState): Text[] {
  if (proposal === undefined || isRolling(plan) || plan.host !== undefined) return [];
  const tests = plan.steps.filter((step) => hasEffect(step) && !isChange(step));
  return tests.length === 0 ? [] : [[bold('Tests')], ...tests.map(({ title }) => [`• ${title}`])];
}

/** Shows the assistant's reason as plain output, so that it can't pass for KeyBuzz's own words. */
function reasonParts({ proposal }: RunState): Part[] {
  if (!proposal?.reason) return [];
  return [
    ...paragraph(["The assistant's reason, not checked:"]),
    { kind: 'output', text: proposal.reason, keep: 'start' },
  ];
}

/** The plan of a run. A long diff is only included with `withDiff`, because Slack gets it as a file. */
export function planMessage(state: RunView, withDiff = false): Message {
  const changes = state.preview?.changes ?? [];
  const diff = joinDiffs(state);
  return {
    title: [bold(`Plan: ${changeCount(changes)}`)],
    notification: [`Plan for ${state.plan.title}: ${changeCount(changes)}`],
    parts: [
      ...paragraph(...problemLines(state)),
      ...(isRolling(state.plan) ? [...paragraph([summarizeTurns(state)]), ...leftOutParts(state)] : []),
      ...(state.presenter.planParts ?? changeParts)(state),
      ...paragraph(...testLines(state)),
      ...(diff === '' || (isDiffLong(state) && !withDiff)
        ? []
        : [{ kind: 'output', text: diff, keep: 'start' } as const]),
    ],
  };
}

/** Names the time that a restore will go back to. The backup host reports that time while the run is planned. */
function restoredLines({ preview }: RunState): Text[] {
  return (preview?.changes ?? [])
    .filter(({ kind }) => kind === 'copy')
    .map(({ target, detail }) => [`${target} is ${detail}`]);
}

/** Lists the data that the run would lose. The request repeats it, because an approver may never open the plan. */
function unreplicatedLines({ preview }: RunState): Text[] {
  const losses = (preview?.changes ?? []).filter(isUnreplicated);
  const more = losses.length - LOSSES_SHOWN;
  return [
    ...losses.slice(0, LOSSES_SHOWN).map(({ detail }) => say`${mark('degraded')} ${detail}.`),
    ...(more > 0 ? [[`The plan names ${more} more.`]] : []),
  ];
}

/** The people who are asked to approve a run: a user group, or a few individuals. */
export interface Approvers {
  mention: Text;
  /** The requester may approve the run, too. */
  isSelfAllowed: boolean;
  /** Only the requester can approve the run. */
  isAlone: boolean;
  /** Approving takes a one-time code. */
  needsCode: boolean;
}

/** The results of the checks that had to pass before the plan: "10 of 10 checks passed". */
function preflight(state: RunState): Fact[] {
  const required = mainSteps(state)
    .filter(({ step }) => step.kind === 'checks' && step.isRequirement === true)
    .flatMap(({ progress }) => progress.checks);
  if (required.length === 0) return [];
  return [{ label: 'Preflight', value: [describePassed(required)] }];
}

function rollingFacts(state: RunState): Fact[] {
  const leftOut = listMissed(state).map(({ host }) => host);
  return [
    { label: 'Time', value: [capitalise(estimateTime(state))] },
    ...(leftOut.length === 0 ? [] : [{ label: 'Left out', value: [listNames(leftOut)] }]),
  ];
}

/** The name that people must type to approve a run that can lose data. It is empty for other runs. */
export function nameToConfirm({ gate, plan }: Pick<RunState, 'gate' | 'plan'>): string {
  return gate.risk === 'destructive' ? plan.subject.replace(/.* /, '') : '';
}

/** The command that approves the run's current plan. */
export function approveCommand(state: RunState, needsCode = false): string {
  const name = nameToConfirm(state);
  return [
    `approve ${state.runId}`,
    ...(state.approval?.hasChanged === true ? [state.approval.id] : []),
    ...(needsCode ? ['--code <code>'] : []),
    ...(name === '' ? [] : [`--confirm ${name}`]),
  ].join(' ');
}

function answerActions(state: RunView, { isAlone, isSelfAllowed, needsCode }: Approvers): Action[] {
  const { approval, runId, gate } = state;
  const value = `${runId} ${approval?.id ?? ''}`.trim();
  const yes = isAlone ? 'Apply' : 'Approve';
  const typed = `${yes}: keybuzz ${approveCommand(state, needsCode)}`;
  const answer = { value, label: yes, typed, style: 'primary' } as const;
  const question = `${state.words.start} now?`;
  // A form is needed for input fields, and to show the requester a different text than other people see.
  const approve: Action =
    gate.risk === 'destructive' || needsCode || (isSelfAllowed && !isAlone)
      ? { id: 'confirm', ...answer }
      : { id: 'approve', ...answer, confirm: { question, text: changeCount(approval?.changes ?? []), yes } };
  const plan: Action = { id: 'plan', value: runId, label: 'View plan' };
  const cancel: Action = { id: 'cancel', value: runId, label: 'Cancel run' };
  if (isAlone) return [approve, plan, cancel];
  return [
    approve,
    plan,
    { id: 'reject', value, label: 'Reject…', style: 'danger' },
    { id: 'who', value: runId, label: 'Who can approve?', isMinor: true },
    { ...cancel, isMinor: true },
  ];
}

/** The request for an approval. It is a new message, because an edit notifies nobody. */
export function approvalMessage(state: RunView, approvers: Approvers): Message {
  const { approval, person: requester, plan } = state;
  const { words } = state;
  const changes = changeCount(approval?.changes ?? []);
  const given = approval?.given.map(({ person: who }): Text => [person(who)]) ?? [];
  const missing = (approval?.needed ?? 1) - given.length;
  const question = approvers.isAlone ? `Apply ${words.noun}?` : `Approve ${words.noun}?`;
  const isOwn = approvers.isAlone && state.proposal === undefined;
  const { lines = [], facts = [] } = state.presenter.request?.(state) ?? {};
  const more = [
    ...(given.length === 0 ? [] : [say`approved by ${join(given, ', ')}`]),
    ...(missing > 1 || given.length > 0 ? [[`${count(missing, 'more approval')} needed`]] : []),
  ];
  return {
    mark: 'needs-answer',
    title: [bold(question)],
    to: approvers.mention,
    notification: [`${question} ${changes}${isOwn ? '' : `, requested by ${requester.name}`}`],
    lines: [
      ...(isOwn ? [] : [join([say`Requested by ${person(requester)}`, ...more], ' · ')]),
      ...(approval?.hasChanged === true ? [['The plan has changed since the first request.']] : []),
      ...restoredLines(state),
      ...unreplicatedLines(state),
      ...lines,
      ...(plan.override === undefined ? [] : [[`Failed preflight checks ignored: ${plan.override.reason}`]]),
    ],
    parts: [
      {
        kind: 'facts',
        facts: [
          ...facts,
          { label: 'Changes', value: [changes.replace(/(?<=\d) changes?( on|$)/, '$1')] },
          { label: 'Risk', value: [describeRisk(state)] },
          ...(isRolling(plan) ? rollingFacts(state) : preflight(state)),
          { label: 'Expires', value: [time(approval?.expiresAt ?? '')] },
        ],
      },
      ...reasonParts(state),
    ],
    actions: answerActions(state, approvers),
  };
}

/**
 * Names the approvers, such as "Approved by Marc". If only the requester has approved, it says "Confirmed by Olga, no
 * second reviewer".
 */
export function approvedBy({ approval, person: requester }: Pick<RunState, 'approval' | 'person'>): Text {
  const given = approval?.given.map((vote) => vote.person) ?? [];
  const names = join(
    given.map((one): Text => [person(one)]),
    ', ',
  );
  return given.every((one) => isSamePerson(one, requester))
    ? say`Confirmed by ${names}, no second reviewer`
    : say`Approved by ${names}`;
}

/** The single line that replaces an answered request. Only an expired request has a button. */
export function answeredMessage(state: RunState, at: string): Message {
  const { decision, rejectedBy, reason = '', expiresAt = '' } = state.approval ?? {};
  switch (decision) {
    case 'approved':
      return { mark: 'healthy', title: say`${approvedBy(state)}, ${time(at)}` };
    case 'rejected': {
      const who = rejectedBy === undefined ? 'someone' : person(rejectedBy);
      return { mark: 'failed', title: say`Rejected by ${who}, ${time(at)}: ${reason}` };
    }
    case 'voided':
      return { mark: 'stopped', title: say`No longer valid: ${reason}` };
    default:
      return {
        mark: 'stopped',
        title: say`Expired at ${time(expiresAt)}, ${tooFewApprovals(state)}`,
        actions: [{ id: 'retry', value: state.command, label: 'Plan again' }],
      };
  }
}

/** A reminder shortly before a request expires. */
export function reminderMessage(state: RunView, { mention }: Approvers): Message {
  const { expiresAt = '' } = state.approval ?? {};
  return {
    mark: 'needs-answer',
    title: say`Reminder: ${state.words.noun} needs an answer by ${time(expiresAt)}`,
    to: mention,
  };
}

/**
 * The text of the form behind the Approve button. `isUnreviewed` is true if the requester is about to give the first
 * approval.
 */
export function confirmMessage(state: RunView, isUnreviewed: boolean): Message {
  const { plan, approval, gate } = state;
  const question = `Nobody else has reviewed this. ${state.words.start} anyway?`;
  const isUnused = (step: Step) =>
    step.kind === 'script' && step.repair && step.repair.name !== state.preview?.repair?.name;
  const steps =
    gate.risk === 'destructive' ? plan.steps.filter((step) => step.risk === 'destructive' && !isUnused(step)) : [];
  const effects = [...new Set(steps.flatMap(({ effect }) => effect ?? []))];
  const lines = [
    ...effects.map((effect): Text => [bold(effect)]),
    ...restoredLines(state),
    ...steps.map((step): Text => [`• ${step.title} (${count(targetsOfStep(step).length, 'host')})`]),
  ];
  const [title = [changeCount(approval?.changes ?? [])], ...rest] = isUnreviewed ? [[question], ...lines] : lines;
  return { title, lines: rest };
}
