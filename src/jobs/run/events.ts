import * as z from 'zod';
import { CheckResult } from '../../modules/contract/checks.ts';
import { Choices } from '../../modules/contract/facts.ts';
import { Management } from '../../modules/contract/module.ts';
import { Risk, Plan } from '../../modules/contract/plan.ts';

/** A person as policy.yaml knows them, and whether they came from Slack or the terminal. */
export const Person = z.object({
  /** The person's key in policy.yaml. A person whom the policy doesn't list has an ID such as `slack:U123` or `login:name`. */
  id: z.string(),
  /** Name to show in the terminal and in logs. */
  name: z.string(),
  /** The person's Slack user ID, if it is known. Messages in Slack use this ID to mention the person. */
  slack: z.string().optional(),
  /** The person's login name. It is only set in the terminal. */
  login: z.string().optional(),
  /** The UID that opened the terminal's session, as the kernel has recorded it. `login` is no proof, because root can fake it. */
  loginUid: z.number().int().optional(),
  /** True if the person's assistant has acted for them. `name` then says so, too. */
  isAssistant: z.boolean().optional(),
});
export type Person = z.infer<typeof Person>;

/** Where the command was typed, so that its report appears there. */
export const Origin = z.object({
  via: z.enum(['slack', 'terminal', 'assistant']),
  /** The ID of the Slack channel. It is empty for a command from the terminal, whose report goes to the ops channel. */
  channel: z.string(),
  /** The ts of the Slack thread in which the command was typed. The report goes to that thread. */
  thread: z.string().optional(),
  /** True if only the requester sees the answer, once it is ready. Such a run changes nothing. */
  isPrivate: z.boolean().optional(),
});
export type Origin = z.infer<typeof Origin>;

/** What the policy requires before the run may change anything. */
export const Gate = z.object({
  /** How many different people must approve. With 0, the run needs no approval. */
  approvals: z.number().int().nonnegative(),
  /** The highest risk of the plan. */
  risk: Risk,
  expiresAfterSeconds: z.number().int().positive(),
  /** The requester's own approval counts, too. */
  isSelfAllowed: z.boolean().optional(),
  /** True if the policy needs no approval, but an assistant has proposed the run. Only the assistant's user can confirm it. */
  isConfirmation: z.boolean().optional(),
});
export type Gate = z.infer<typeof Gate>;

/** Why a run needs no approval. `isAlone` is true if nobody else could review the run, which then needs no review. */
const BreakGlass = z.object({ reason: z.string(), isAlone: z.boolean().optional() });

/** Why an assistant wants a run, in its own words. */
const Proposal = z.object({ reason: z.string() });

/** One thing a step changes or would change on a host. Secrets appear as placeholders. */
export const Change = z.object({
  host: z.string(),
  step: z.string(),
  kind: z.string(),
  target: z.string(),
  /** Tells two changes of one target apart. It is a content hash or a version, for example. */
  detail: z.string(),
  /** True if the script can't know the detail until an earlier step is done. An approval then covers any detail. */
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
  /** True if the problem ends a run that has changed nothing, instead of pausing that run. */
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
    /** The host's approved changes that are still to do, and the changes by which the host must now leave its clusters. */
    changes: z.array(Change),
    /** IDs of the steps that the host doesn't need. */
    skipped: z.array(z.string()),
    /** For each measurement in `skipped`, the reason why it is skipped. */
    unmeasured: z.array(Problem),
  }),
  /** The host has become a primary since the plan was made, so the replicas go first. */
  z.object({ is: z.literal('deferred') }),
  z.object({ is: z.literal('up-to-date') }),
  z.object({ is: z.enum(['left-out', 'frozen']), reason: z.string(), fix: z.string() }),
]);
export type TurnDecision = z.infer<typeof TurnDecision>;

/** Something that a run leaves undone on a host, and why. */
export const Remark = z.object({ host: z.string(), text: z.string() });
export type Remark = z.infer<typeof Remark>;

const stepHost = { step: z.string(), host: z.string(), attempt: z.number().int().positive() };

/** The bodies of a run's events, by type. An event only says what happened. `reduce` derives the run's state from the events. */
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
    /** The unique ID of the command or click. A click that is delivered twice therefore starts only one run. */
    interaction: z.string(),
    /** True if the run ends after its preview, as it does for the command `plan`. */
    previewOnly: z.boolean(),
    /** Why the run needs no approval and ignores change freezes. An ordinary run doesn't have this field. */
    breakGlass: BreakGlass.optional(),
    proposal: Proposal.optional(),
  }),
  z.object({
    type: z.literal('preview.taken'),
    attempt: z.number().int().positive(),
    /** True if the preview was taken again while the run held its locks, right before the first change. */
    locked: z.boolean(),
    /** ID of the stage that was previewed. The changes of the other stages are copied from the previous preview. */
    stage: z.string().optional(),
    hash: z.string(),
    changes: z.array(Change),
    diffs: z.array(Diff),
    /** Preflight refusals and unreachable hosts. Any problem stops the run before its first change. */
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
  /** The approval request expires soon, and nobody has answered it. */
  z.object({ type: z.literal('approval.reminded'), approval: z.string() }),
  z.object({ type: z.literal('approval.expired'), approval: z.string() }),
  z.object({ type: z.literal('approval.voided'), approval: z.string(), reason: z.string() }),
  z.object({ type: z.literal('locks.waiting'), lock: z.string(), holder: z.string(), since: z.string() }),
  z.object({ type: z.literal('locks.taken'), fences: z.array(Fence) }),
  z.object({ type: z.literal('locks.released') }),
  z.object({ type: z.literal('turn.decided'), host: z.string(), decision: TurnDecision }),
  z.object({ type: z.literal('step.started'), step: z.string(), attempt: z.number().int().positive() }),
  /** Lists the checks that passed before a rolling step began. These checks must pass again before the step's next host. */
  z.object({ type: z.literal('step.baseline'), step: z.string(), passing: z.array(z.string()) }),
  z.object({
    type: z.literal('host.started'),
    ...stepHost,
    /** The attempt whose directory on the host holds the work. It is an earlier attempt if a resume continues earlier work. */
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
    /** The `::check` lines that the script has printed, such as the findings of a drill or a test. */
    checks: z.array(CheckResult).optional(),
    /** The `::fact` lines that the script has printed. */
    facts: z.record(z.string(), z.string()).optional(),
    /** The last lines of the script's output, redacted. The list is empty if the lines may come from the log of a service. */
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
    /** True if no host has the module's service installed. */
    isAbsent: z.boolean().optional(),
    /** True if none of the checked hosts is enrolled. */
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
  /** A second person has reviewed a break-glass run. No other event has an effect after the end of a run. */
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
  /** The event's number in its log, starting at 1. The event's ID in the Redis stream is `<seq>-0`. */
  seq: z.number().int().positive(),
  /** ISO 8601, UTC, by Redis's clock. */
  at: z.string(),
  /** The hash of the previous event. It is empty for the first event. */
  previous: z.string(),
  /** SHA-256 (hex) over seq, at, previous and body. */
  hash: z.string(),
  body: EventBody,
});
export type RunEvent = z.infer<typeof RunEvent>;
