import * as z from 'zod';
import { CheckResult } from '../../modules/contract/checks.ts';
import { Choices } from '../../modules/contract/facts.ts';
import { Management } from '../../modules/contract/module.ts';
import { Risk, Plan } from '../../modules/contract/plan.ts';

/** A person as policy.yaml knows them, and whether they came from Slack or the terminal. */
export const Person = z.object({
  /** Key in policy.yaml, or `slack:U123` / `login:name` when the policy has no such person. */
  id: z.string(),
  /** Name to show in the terminal and in logs. */
  name: z.string(),
  /** Slack user id, when known: Slack texts mention it. */
  slack: z.string().optional(),
  /** In the terminal: their login. */
  login: z.string().optional(),
  /** In the terminal: the user who opened the session, by the kernel's record. Root can pose as any login. */
  loginUid: z.number().int().optional(),
  /** It was their assistant, and `name` says so. */
  isAssistant: z.boolean().optional(),
});
export type Person = z.infer<typeof Person>;

/** Where the command was typed, so that its report appears there. */
export const Origin = z.object({
  via: z.enum(['slack', 'terminal', 'assistant']),
  /** Slack channel id; empty in the terminal: the report goes to the ops channel. */
  channel: z.string(),
  /** Ts of the Slack thread it was asked in; the report goes there. */
  thread: z.string().optional(),
  /** Only the person sees the answer, once it is there: the run changes nothing. */
  isPrivate: z.boolean().optional(),
});
export type Origin = z.infer<typeof Origin>;

/** What the policy requires before the run may change anything. */
export const Gate = z.object({
  /** Distinct approvers needed; 0: the run needs none. */
  approvals: z.number().int().nonnegative(),
  /** The highest risk of the plan. */
  risk: Risk,
  expiresAfterSeconds: z.number().int().positive(),
  /** The requester's own approval counts, too. */
  isSelfAllowed: z.boolean().optional(),
  /** The policy needs no approval, but an assistant proposed the run: only its person confirms it. */
  isConfirmation: z.boolean().optional(),
});
export type Gate = z.infer<typeof Gate>;

/** Why a run needs no approval. `isAlone`: nobody else could review it, so it needs no review. */
export const BreakGlass = z.object({ reason: z.string(), isAlone: z.boolean().optional() });
export type BreakGlass = z.infer<typeof BreakGlass>;

/** Why an assistant wants a run, in its own words. */
export const Proposal = z.object({ reason: z.string() });
export type Proposal = z.infer<typeof Proposal>;

/** One thing a step changes or would change on a host. Secrets appear as placeholders. */
export const Change = z.object({
  host: z.string(),
  step: z.string(),
  kind: z.string(),
  target: z.string(),
  /** Tells two changes of one target apart (a content hash, a version). */
  detail: z.string(),
  /** The script can't know the detail until an earlier step is done, so an approval covers any. */
  isPredicted: z.boolean().optional(),
});
export type Change = z.infer<typeof Change>;

/** A unified diff for people, truncated and redacted. */
export const Diff = z.object({ host: z.string(), target: z.string(), text: z.string() });
export type Diff = z.infer<typeof Diff>;

/** Why work on a host failed, and what to do. */
export const Problem = z.object({
  host: z.string(),
  step: z.string(),
  reason: z.string(),
  fix: z.string(),
  /** It ends a run that has changed nothing, instead of pausing it. */
  isFinal: z.boolean().optional(),
});
export type Problem = z.infer<typeof Problem>;

export const Outcome = z.enum(['ok', 'failed', 'unknown']);
export type Outcome = z.infer<typeof Outcome>;

/** Why a host could not be checked. Only a host that responded, but that we can't log in to, has a `fix`. */
export const HostProblem = z.object({ host: z.string(), reason: z.string(), fix: z.string().optional() });
export type HostProblem = z.infer<typeof HostProblem>;

export const Fence = z.object({ lock: z.string(), number: z.number().int() });
export type Fence = z.infer<typeof Fence>;

const ENDINGS = ['ok', 'failed', 'rejected', 'expired', 'refused', 'cancelled', 'abandoned'] as const;
export const Ending = z.enum(ENDINGS);
export type Ending = z.infer<typeof Ending>;

/** What a rolling run does with a host whose turn has come. */
export const TurnDecision = z.discriminatedUnion('is', [
  z.object({
    is: z.literal('started'),
    /** What is left of its approved changes, and how it has to leave its clusters now. */
    changes: z.array(Change),
    /** IDs of the steps that it doesn't need. */
    skipped: z.array(z.string()),
    /** Why measurements are among those. */
    unmeasured: z.array(Problem),
  }),
  /** It has become a primary since the plan, so the replicas go first. */
  z.object({ is: z.literal('deferred') }),
  z.object({ is: z.literal('up-to-date') }),
  z.object({ is: z.enum(['left-out', 'frozen']), reason: z.string(), fix: z.string() }),
]);
export type TurnDecision = z.infer<typeof TurnDecision>;

/** Something that a run leaves undone on a host, and why. */
export const Remark = z.object({ host: z.string(), text: z.string() });
export type Remark = z.infer<typeof Remark>;

const stepHost = { step: z.string(), host: z.string(), attempt: z.number().int().positive() };

/** The bodies of a run's events, by type. Events only say what happened; `reduce` knows what it means. */
export const EventBody = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('run.requested'),
    /** `RUN_FORMAT` of the version that planned the run. Version 1.0.0 wrote none. */
    format: z.number().int().optional(),
    /** The command as typed: `deploy redis`. */
    command: z.string(),
    plan: Plan,
    planHash: z.string(),
    gate: Gate,
    person: Person,
    origin: Origin,
    /** Unique per interaction: the same click delivered twice makes one run. */
    interaction: z.string(),
    /** True: end after the preview (verb `plan`). */
    previewOnly: z.boolean(),
    /** Why the run needs no approval and ignores change freezes; left out: an ordinary run. */
    breakGlass: BreakGlass.optional(),
    proposal: Proposal.optional(),
  }),
  z.object({
    type: z.literal('preview.taken'),
    attempt: z.number().int().positive(),
    /** Taken again under the locks, right before the first change. */
    locked: z.boolean(),
    /** ID of the stage it was taken for. Changes of the others are carried over. */
    stage: z.string().optional(),
    hash: z.string(),
    changes: z.array(Change),
    diffs: z.array(Diff),
    /** Preflight refusals and unreachable hosts; any of them stops the run before its first change. */
    problems: z.array(Problem),
    /** Hosts that the run goes on without. */
    leftOut: z.array(Problem).optional(),
    remarks: z.array(Remark).optional(),
    ...Choices.shape,
  }),
  z.object({
    type: z.literal('approval.requested'),
    approval: z.string(),
    previewHash: z.string(),
    expiresAt: z.string(),
  }),
  z.object({
    type: z.literal('approval.given'),
    approval: z.string(),
    person: Person,
    via: z.string(),
    hasCode: z.boolean().optional(),
    interaction: z.string(),
  }),
  z.object({
    type: z.literal('approval.rejected'),
    approval: z.string(),
    person: Person,
    reason: z.string(),
    interaction: z.string(),
  }),
  /** It expires soon, and nobody has answered. */
  z.object({ type: z.literal('approval.reminded'), approval: z.string() }),
  z.object({ type: z.literal('approval.expired'), approval: z.string() }),
  z.object({ type: z.literal('approval.voided'), approval: z.string(), reason: z.string() }),
  z.object({ type: z.literal('locks.waiting'), lock: z.string(), holder: z.string(), since: z.string() }),
  z.object({ type: z.literal('locks.taken'), fences: z.array(Fence) }),
  z.object({ type: z.literal('locks.released') }),
  z.object({ type: z.literal('turn.decided'), host: z.string(), decision: TurnDecision }),
  z.object({ type: z.literal('step.started'), step: z.string(), attempt: z.number().int().positive() }),
  /** Checks that passed before a rolling step began: what must pass again before its next host. */
  z.object({ type: z.literal('step.baseline'), step: z.string(), passing: z.array(z.string()) }),
  z.object({
    type: z.literal('host.started'),
    ...stepHost,
    /** The attempt whose directory on the host holds the work: an earlier one if a resume continues what it started. */
    work: z.number().int().positive(),
  }),
  z.object({ type: z.literal('host.progress'), ...stepHost, done: z.number(), total: z.number(), text: z.string() }),
  /** A checkpoint before an action that must not be repeated. It is written first, so that another worker can take over. */
  z.object({ type: z.literal('host.noted'), ...stepHost, note: z.record(z.string(), z.string()) }),
  z.object({
    type: z.literal('host.finished'),
    ...stepHost,
    outcome: Outcome,
    exitCode: z.number().int().nullable(),
    changes: z.array(Change),
    /** `::check` lines of the script itself: what a drill or a test found. */
    checks: z.array(CheckResult).optional(),
    /** `::fact` lines. */
    facts: z.record(z.string(), z.string()).optional(),
    /** The last lines of its output, redacted; none if they may be from the log of a service. */
    tail: z.array(z.string()),
    outputBytes: z.number().int(),
    /** SHA-256 of the output, which is stored beside the log. */
    outputHash: z.string(),
    reason: z.string(),
    fix: z.string(),
  }),
  z.object({
    type: z.literal('checks.answered'),
    step: z.string(),
    results: z.array(CheckResult),
    hosts: z.array(HostProblem.extend({ outcome: Outcome })),
    /** No host has the module's service installed. */
    isAbsent: z.boolean().optional(),
    /** None of the checked hosts is enrolled. */
    isUnenrolled: z.boolean().optional(),
    management: Management.optional(),
  }),
  z.object({
    type: z.literal('step.finished'),
    step: z.string(),
    outcome: Outcome,
    reason: z.string(),
    fix: z.string(),
  }),
  z.object({ type: z.literal('cancel.requested'), person: Person, interaction: z.string() }),
  z.object({ type: z.literal('run.paused'), reason: z.string(), fix: z.string() }),
  z.object({ type: z.literal('resume.requested'), person: Person, interaction: z.string() }),
  z.object({ type: z.literal('abandon.requested'), person: Person, interaction: z.string() }),
  /** A second person has reviewed a break-glass run: the only event that counts after the end. */
  z.object({ type: z.literal('review.given'), person: Person, note: z.string(), interaction: z.string() }),
  z.object({ type: z.literal('run.ended'), ending: Ending, reason: z.string(), fix: z.string() }),
]);
export type EventBody = z.infer<typeof EventBody>;

/** The body of one type of event. */
export type Body<T extends EventBody['type']> = Extract<EventBody, { type: T }>;

/** What `execute` hands over once a command is parsed, authorised and planned. */
export type StartRequest = Omit<Body<'run.requested'>, 'type' | 'format'>;

/** An event as stored in the log. */
export const RunEvent = z.object({
  /** 1, 2, 3 ...: also the stream's explicit id `<seq>-0`. */
  seq: z.number().int().positive(),
  /** ISO 8601, UTC, by Redis's clock. */
  at: z.string(),
  /** Hash of the event before; empty for the first. */
  previous: z.string(),
  /** SHA-256 (hex) over seq, at, previous and body. */
  hash: z.string(),
  body: EventBody,
});
export type RunEvent = z.infer<typeof RunEvent>;
