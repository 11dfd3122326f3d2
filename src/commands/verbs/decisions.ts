import {
  abandonEvent,
  approvalEvent,
  cancelEvent,
  rejectionEvent,
  resumeEvent,
  reviewEvent,
  type Decision,
} from '../../jobs/approvals/decisions.ts';
import type { RunState } from '../../jobs/run/state.ts';
import type { Reply } from '../../presenters/reply.ts';
import { CODE, optional, REASON, RUN } from '../grammar/parameters.ts';
import { refuseWhileFrozen } from '../policy/change-freeze.ts';
import { approvalNeedsCode, requireCode, takeCode } from '../policy/one-time-codes.ts';
import { authorise, authoriseSteering, authoriseVote, type RequestContext } from '../policy/request-context.ts';
import { isSelfAllowed } from '../policy/rules.ts';
import { readCode } from './planned-verb.ts';
import { findRun, readRequest } from './runs.ts';
import { verb, type Permitted, type Verb } from './verb.ts';

const BY_APPROVALS = (name: string) => [{ name, grantedBy: 'approvals' as const, approval: 'never' as const }];

function buildDecision({ actor, caller, policy }: RequestContext, { runId, gate }: RunState): Decision {
  return {
    isSelfAllowed: isSelfAllowed(policy, gate),
    runId,
    person: actor.person,
    via: caller.identity.via,
    interaction: caller.interaction,
    ...(caller.approval === undefined ? {} : { approval: caller.approval }),
  };
}

type Decided = Extract<Reply, { kind: 'decided' }>['decision'];

const decisionReply = async (decision: Decided, state: Promise<RunState>): Promise<Reply> => ({
  kind: 'decided',
  decision,
  state: await state,
});

/** During a freeze only break-glass runs may start or resume their changes. */
async function refuseChangesWhileFrozen(context: RequestContext, run: RunState, text: string): Promise<void> {
  if (run.breakGlass === undefined) await refuseWhileFrozen(context, text, false);
}

export const approve: Verb = verb({
  name: 'approve',
  summary: 'Approve a run',
  risk: 'destructive',
  policy: BY_APPROVALS('approve'),
  parameters: { run: RUN },
  flags: { code: CODE },
  examples: ['approve lusab-babad', 'approve lusab-babad --code 123456'],
  async prepare(context, args, text): Promise<Permitted> {
    const { engine } = context;
    const run = await findRun(engine, args.run);
    const granted = authoriseVote(context, run, 'approve');
    await refuseChangesWhileFrozen(context, run, text);
    const decision = buildDecision(context, run);
    return {
      ...granted,
      dryRun() {
        approvalEvent(run, decision, engine.nowMs());
        if (approvalNeedsCode(context, run, decision)) requireCode(readCode(approve, args));
      },
      async run() {
        if (approvalNeedsCode(context, run, decision)) await takeCode(context, readCode(approve, args));
        return decisionReply('approved', engine.approve(decision));
      },
    };
  },
});

export const reject = verb({
  name: 'reject',
  summary: 'Reject a run',
  risk: 'safe',
  policy: BY_APPROVALS('reject'),
  parameters: { run: RUN, reason: REASON },
  examples: ['reject lusab-babad wait for the backup to end'],
  async prepare(context, { run: id, reason }) {
    const { engine } = context;
    const run = await findRun(engine, id);
    const decision = { ...buildDecision(context, run), reason };
    return {
      ...authoriseVote(context, run, 'reject'),
      dryRun: () => void rejectionEvent(run, decision, engine.nowMs()),
      run: () => decisionReply('rejected', engine.reject(decision)),
    };
  },
});

export const cancel = verb({
  name: 'cancel',
  summary: 'Stop a run before its next step',
  risk: 'safe',
  parameters: { run: RUN },
  steers: true,
  examples: ['cancel lusab-babad'],
  async prepare(context, { run: id }) {
    const run = await findRun(context.engine, id);
    const decision = buildDecision(context, run);
    return {
      ...authoriseSteering(context, run, 'cancel'),
      dryRun: () => void cancelEvent(run, decision),
      run: () => decisionReply('cancelled', context.engine.cancel(decision)),
    };
  },
});

export const resume = verb({
  name: 'resume',
  summary: 'Resume a paused run',
  risk: 'disruptive',
  parameters: { run: RUN },
  steers: true,
  examples: ['resume lusab-babad'],
  async prepare(context, { run: id }, text) {
    const run = await findRun(context.engine, id);
    const granted = authoriseSteering(context, run, 'resume');
    await refuseChangesWhileFrozen(context, run, text);
    const decision = buildDecision(context, run);
    return {
      ...granted,
      dryRun: () => void resumeEvent(run, decision),
      run: () => decisionReply('resumed', context.engine.resume(decision)),
    };
  },
});

export const abandon = verb({
  name: 'abandon',
  summary: 'Give up a paused run',
  risk: 'disruptive',
  parameters: { run: RUN },
  steers: true,
  examples: ['abandon lusab-babad'],
  async prepare(context, { run: id }) {
    const run = await findRun(context.engine, id);
    const decision = buildDecision(context, run);
    return {
      ...authoriseSteering(context, run, 'abandon'),
      dryRun: () => void abandonEvent(run, decision),
      run: () => decisionReply('abandoned', context.engine.abandon(decision)),
    };
  },
});

export const review = verb({
  name: 'review',
  summary: 'Review a break-glass run, or list those to review',
  risk: 'safe',
  readsAs: 'runs',
  policy: BY_APPROVALS('review'),
  parameters: {
    run: optional(RUN),
    note: { name: 'note...', kind: 'text', isOptional: true, summary: 'what you found' },
  },
  examples: ['review', 'review lusab-babad', 'review lusab-babad right, the disk was full'],
  async prepare(context, { run: id, note }) {
    const { engine } = context;
    if (id === '') {
      const granted = authorise(context, [readRequest('runs')], 'list reviews');
      return { ...granted, run: async () => ({ kind: 'reviews', runs: await engine.unreviewed() }) };
    }
    const run = await findRun(engine, id);
    const decision = { ...buildDecision(context, run), note };
    return {
      ...authoriseVote(context, run, 'review'),
      dryRun: () => void reviewEvent(run, decision),
      run: () => decisionReply('reviewed', engine.review(decision)),
    };
  },
});
