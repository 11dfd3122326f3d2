import { DefectError } from '../../core/errors.ts';
import {
  isChange,
  type Step,
  isAlways,
  isCoveredByCleanUp,
  isMeasurement,
  hostsOfStep,
} from '../../modules/contract/plan.ts';
import type { Body, HostProblem, RunEvent, Person } from './events.ts';
import { hasTouched } from './next-action.ts';
import type { HostState, RunState, StepState, ApprovalState } from './state.ts';

function freshHost(host: string): HostState {
  return {
    host,
    status: 'pending',
    attempt: 0,
    work: 0,
    startedAt: undefined,
    endedAt: undefined,
    progress: undefined,
    changes: [],
    checks: [],
    facts: {},
    checkpoint: undefined,
    tail: [],
    outputBytes: 0,
    exitCode: null,
    reason: '',
    fix: '',
  };
}

function checkedHost({ host, outcome, reason, fix = '' }: HostProblem & { outcome: HostState['status'] }): HostState {
  return { ...freshHost(host), status: outcome, reason, fix };
}

function freshStep(step: Step): StepState {
  return {
    id: step.id,
    title: step.title,
    risk: step.risk,
    status: 'pending',
    startedAt: undefined,
    endedAt: undefined,
    hosts: hostsOfStep(step).map(freshHost),
    baseline: undefined,
    checks: [],
    reason: '',
    fix: '',
  };
}

function start(runId: string, event: RunEvent): RunState {
  const { body } = event;
  if (body.type !== 'run.requested') {
    throw new DefectError(`The log of run ${runId} does not start with run.requested.`, {
      code: 'KEYBUZZ_LOG_BROKEN',
      fix: 'The log was cut or changed. Check it with `keybuzz audit verify`.',
    });
  }
  const { type: _, ...request } = body;
  return {
    runId,
    seq: event.seq,
    head: event.hash,
    status: body.plan.steps.some(isChange) ? 'previewing' : 'running',
    ...request,
    requestedAt: event.at,
    updatedAt: event.at,
    endedAt: undefined,
    attempt: 1,
    decided: [],
    preview: undefined,
    approval: undefined,
    fences: [],
    waitingFor: undefined,
    steps: body.plan.steps.map(freshStep),
    cancel: undefined,
    abandon: undefined,
    pause: undefined,
    ending: undefined,
  };
}

function withStep(state: RunState, id: string, change: (step: StepState) => Partial<StepState>): Partial<RunState> {
  return { steps: state.steps.map((step) => (step.id === id ? { ...step, ...change(step) } : step)) };
}

function withHost(
  state: RunState,
  where: { step: string; host: string },
  change: (host: HostState) => Partial<HostState>,
): Partial<RunState> {
  return withStep(state, where.step, (step) => ({
    hosts: step.hosts.map((host) => (host.host === where.host ? { ...host, ...change(host) } : host)),
  }));
}

function applyHostEvent(
  state: RunState,
  event: RunEvent,
  body: Body<'host.started' | 'host.progress' | 'host.noted' | 'host.finished'>,
) {
  const moved = withHost(state, body, (host) => {
    if (body.type === 'host.started') {
      const { host: name, checkpoint } = host;
      const { attempt, work } = body;
      return { ...freshHost(name), checkpoint, status: 'running', attempt, work, startedAt: event.at };
    }
    if (body.attempt !== host.attempt || host.status !== 'running') return {};
    if (body.type === 'host.noted') return { checkpoint: host.checkpoint ?? body.note };
    if (body.type === 'host.progress') {
      return { progress: { done: body.done, total: body.total, text: body.text } };
    }
    const { outcome: status, exitCode, changes, checks = [], facts = {}, tail, outputBytes, reason, fix } = body;
    const results = { changes, checks, facts, tail, outputBytes, reason, fix };
    return { status, exitCode, ...results, endedAt: event.at, progress: undefined };
  });
  const after = { ...state, ...moved };
  return withStep(after, body.step, (step) => ({ checks: step.hosts.flatMap((host) => host.checks) }));
}

/** Reopens a step after a resume. `decide` then only works on the hosts that have failed or have not started. */
function reopened(step: StepState): StepState {
  return { ...step, status: 'pending', reason: '', fix: '', endedAt: undefined };
}

/**
 * Applies a resume, which clears the failures of steps but keeps the history of hosts. In a stage with clean-up steps, failed
 * steps stay failed, and only the clean-up is tried again.
 */
function resumed(state: RunState, at: string): Partial<RunState> {
  if (state.status !== 'paused') return {};
  const { plan } = state;
  const covered = plan.steps.filter((step) => isCoveredByCleanUp(plan, step)).map(({ id }) => id);
  const isOver = (step: StepState) =>
    step.status === 'ok' || (step.startedAt !== undefined && covered.includes(step.id));
  return {
    status: 'previewing',
    attempt: state.attempt + 1,
    resumedAt: at,
    pause: undefined,
    cancel: plan.steps.some(isAlways) ? state.cancel : undefined,
    steps: state.steps.map((step) => (isOver(step) ? step : reopened(step))),
  };
}

/** Applies the first review of an ended break-glass run. Later reviews and the requester's own review are ignored. */
function reviewed(state: RunState, event: RunEvent, body: Body<'review.given'>): Partial<RunState> {
  const counts = state.breakGlass !== undefined && state.review === undefined && state.status === 'ended';
  if (!counts || isSamePerson(body.person, state.person)) return {};
  return { review: { person: body.person, at: event.at, note: body.note } };
}

type StepEvent = Extract<RunEvent['body'], { type: `step.${string}` | 'checks.answered' }>;

function finishStep(state: RunState, event: RunEvent, body: Body<'step.finished'>): Partial<RunState> {
  const { step: id, outcome: status, reason, fix } = body;
  const finished = withStep(state, id, () => ({ status, endedAt: event.at, reason, fix }));
  const isFailedMeasurement = status !== 'ok' && state.plan.steps.some((step) => step.id === id && isMeasurement(step));
  if (!isFailedMeasurement || state.preview === undefined || hasTouched({ ...state, ...finished })) return finished;
  // The test writes may have failed because the cluster got worse. So a new preview must check that it can spare the node.
  return { ...finished, preview: { ...state.preview, locked: false } };
}

function applyStepEvent(state: RunState, event: RunEvent, body: StepEvent): Partial<RunState> {
  switch (body.type) {
    case 'step.started':
      return {
        // Preflight checks run before the preview.
        status: state.status === 'previewing' && state.preview === undefined ? 'previewing' : 'running',
        ...withStep(state, body.step, (step) => ({ status: 'running', startedAt: step.startedAt ?? event.at })),
      };
    case 'step.baseline':
      return withStep(state, body.step, () => ({ baseline: body.passing }));
    case 'checks.answered':
      return withStep(state, body.step, () => ({
        checks: body.results,
        isAbsent: body.isAbsent,
        isUnenrolled: body.isUnenrolled,
        management: body.management,
        hosts: body.hosts.map(checkedHost),
      }));
    case 'step.finished':
      return finishStep(state, event, body);
  }
}

function applyTurn(state: RunState, { host, decision }: Body<'turn.decided'>): Partial<RunState> {
  const skipped = decision.is === 'started' ? decision.skipped : [];
  return {
    turns: { ...state.turns, [host]: { ...decision, attempt: state.attempt } },
    steps: state.steps.map((step) => (skipped.includes(step.id) ? { ...step, status: 'ok' } : step)),
  };
}

function change(state: RunState, event: RunEvent): Partial<RunState> {
  const { body } = event;
  switch (body.type) {
    case 'run.requested':
      return {};
    case 'preview.taken':
      return { preview: { ...body, at: event.at } };
    case 'approval.requested':
      return { status: 'waiting-approval', approval: freshApproval(state, body) };
    case 'approval.given':
    case 'approval.rejected':
    case 'approval.reminded':
    case 'approval.expired':
    case 'approval.voided':
      return applyApprovalEvent(state, event, body);
    case 'locks.waiting':
      return { status: 'waiting-locks', waitingFor: { lock: body.lock, holder: body.holder, since: body.since } };
    case 'locks.taken':
      return { status: 'running', fences: body.fences, waitingFor: undefined };
    case 'locks.released':
      return {
        fences: [],
        waitingFor: undefined,
        preview: state.preview === undefined ? undefined : { ...state.preview, locked: false },
      };
    case 'step.started':
    case 'step.baseline':
    case 'checks.answered':
    case 'step.finished':
      return applyStepEvent(state, event, body);
    case 'turn.decided':
      return applyTurn(state, body);
    case 'host.started':
    case 'host.progress':
    case 'host.noted':
    case 'host.finished':
      return applyHostEvent(state, event, body);
    case 'cancel.requested':
      return { cancel: state.cancel ?? { person: body.person, at: event.at } };
    case 'abandon.requested':
      return { abandon: state.abandon ?? { person: body.person, at: event.at } };
    case 'resume.requested':
      return resumed(state, event.at);
    case 'review.given':
      return reviewed(state, event, body);
    case 'run.paused':
      return { status: 'paused', pause: { reason: body.reason, fix: body.fix } };
    case 'run.ended':
      return {
        status: 'ended',
        endedAt: event.at,
        pause: undefined,
        ending: { ending: body.ending, reason: body.reason, fix: body.fix },
      };
  }
}

/** Returns the state after one more event, without side effects. Once a run has ended, only its head and its review can change. */
export function applyEvent(runId: string, state: RunState | undefined, event: RunEvent): RunState {
  if (state === undefined) return start(runId, event);
  const isClosed = state.status === 'ended' && event.body.type !== 'review.given';
  const moved = isClosed ? {} : { ...change(state, event), ...rememberDecision(state, event), updatedAt: event.at };
  return { ...state, ...moved, seq: event.seq, head: event.hash };
}

/** Returns the state after all events, or undefined for an empty log. Throws DefectError unless `run.requested` comes first. */
export function reduce(runId: string, events: readonly RunEvent[]): RunState | undefined {
  return events.reduce<RunState | undefined>((state, event) => applyEvent(runId, state, event), undefined);
}

/**
 * True if both have the same ID or the same Slack account. A person's ID changes when they are added to the policy, which may
 * happen between two of their actions.
 */
export function isSamePerson(one: Person, other: Person): boolean {
  return one.id === other.id || (one.slack !== undefined && one.slack === other.slack);
}

/** Counts one approval for each person. The requester's own approval only counts if the policy allowed it. */
function withVote(state: RunState, approval: ApprovalState, vote: ApprovalState['given'][number]) {
  const counted =
    (state.gate.isSelfAllowed === true || !isSamePerson(vote.person, state.person)) &&
    !approval.given.some((earlier) => isSamePerson(earlier.person, vote.person));
  const given = counted ? [...approval.given, vote] : approval.given;
  const decision: ApprovalState['decision'] = given.length >= approval.needed ? 'approved' : 'pending';
  return { ...approval, given, decision };
}

/** A new approval request with the changes it covers. */
function freshApproval(state: RunState, body: Body<'approval.requested'>): ApprovalState {
  const { approval: earlier } = state;
  const hasChanged = earlier !== undefined && (earlier.hasChanged ?? earlier.previewHash !== body.previewHash);
  return {
    ...(hasChanged && { hasChanged }),
    id: body.approval,
    previewHash: body.previewHash,
    changes: state.preview?.changes ?? [],
    needed: state.gate.approvals,
    expiresAt: body.expiresAt,
    isReminded: false,
    decision: 'pending',
    given: [],
    rejectedBy: undefined,
    reason: '',
  };
}

/**
 * Applies a vote, a reminder, an expiry or a voiding to the newest approval request. An event about another request is ignored.
 * So is an event about a decided request, except that an approved request can still be voided.
 */
function applyApprovalEvent(
  state: RunState,
  event: RunEvent,
  body: Body<'approval.given' | 'approval.rejected' | 'approval.reminded' | 'approval.expired' | 'approval.voided'>,
): Partial<RunState> {
  const { approval } = state;
  const isPending = approval?.decision === 'pending';
  const canVoid = body.type === 'approval.voided' && approval?.decision === 'approved';
  if (approval?.id !== body.approval || !(isPending || canVoid)) return {};
  switch (body.type) {
    case 'approval.given': {
      const decided = withVote(state, approval, {
        person: body.person,
        at: event.at,
        via: body.via,
        hasCode: body.hasCode,
      });
      if (decided.decision !== 'approved') return { approval: decided };
      // An assistant's proposal may have waited for approval without any change. Such a run takes no locks, so it would get no
      // new preview under the locks. Clearing `stage` marks its preview as outdated.
      const outdated = state.proposal && state.preview && { preview: { ...state.preview, stage: undefined } };
      return { approval: decided, status: 'waiting-locks', ...outdated };
    }
    case 'approval.rejected':
      return { approval: { ...approval, decision: 'rejected', rejectedBy: body.person, reason: body.reason } };
    case 'approval.reminded':
      return { approval: { ...approval, isReminded: true } };
    case 'approval.expired':
      return { approval: { ...approval, decision: 'expired' } };
    case 'approval.voided':
      return { approval: { ...approval, decision: 'voided', reason: body.reason }, status: 'previewing' };
  }
}

/** Remembers the interaction ID of each decision, because the interaction may be delivered again long after it took effect. */
function rememberDecision({ decided }: RunState, { body }: RunEvent): Partial<RunState> {
  const isDecision = 'interaction' in body && body.type !== 'run.requested';
  return isDecision ? { decided: [...decided, body.interaction] } : {};
}
