import { RefusedError, usageError } from '../../core/errors.ts';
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
import { approveCommand, nameToConfirm } from '../../presenters/run/plan.ts';
import { readCode } from '../define/start-run.ts';
import { verb, type Permitted, type Verb } from '../define/verb.ts';
import { CODE, optional, REASON, RUN } from '../grammar/parameters.ts';
import { refuseWhileFrozen } from '../policy/change-freeze.ts';
import { requireCode, takeCode } from '../policy/one-time-codes.ts';
import { authorise, authoriseSteering, authoriseVote, type RequestContext } from '../policy/request-context.ts';
import { isSelfAllowed, needsCode } from '../policy/rules.ts';
import type { Policy } from '../policy/schema.ts';
import { findRun, listVisible, readRequest } from './runs.ts';

const grantedByApprovals = (name: string) => [{ name, grantedBy: 'approvals' as const, approval: 'never' as const }];

function buildDecision({ actor, caller, policy }: RequestContext, { runId, gate }: RunState): Decision {
  return {
    isSelfAllowed: isSelfAllowed(policy, gate),
    runId,
    person: actor.person,
    via: caller.identity.via,
    interaction: caller.interaction,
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

/** Throws RefusedError unless the command shows that the person knows what they approve. */
function requireConfirmation(
  policy: Policy,
  run: RunState,
  given: { approval: string; confirm?: string | undefined },
): void {
  const command = `\`${approveCommand(run, needsCode(policy, run))}\``;
  if (run.approval?.hasChanged === true && given.approval === '') {
    const fix = `Review the new one, then type ${command}.`;
    throw new RefusedError('The plan has changed.', { code: 'KEYBUZZ_APPROVAL_VOIDED', fix });
  }
  const name = nameToConfirm(run).toLowerCase();
  if (name !== '' && given.confirm?.toLowerCase() !== name) {
    throw new RefusedError(`\`${run.plan.title}\` is destructive: data or redundancy may be lost.`, {
      code: 'KEYBUZZ_CONFIRMATION_REQUIRED',
      fix: `To approve it, type ${command}.`,
    });
  }
}

export const approve: Verb = verb({
  name: 'approve',
  section: 'runs',
  summary: 'Approve a run',
  risk: 'destructive',
  policy: grantedByApprovals('approve'),
  parameters: {
    run: RUN,
    approval: optional({
      name: 'approval',
      kind: 'word',
      summary: 'the ID of the new request, if the plan has changed',
    }),
  },
  flags: { code: CODE, confirm: { kind: 'word', summary: 'for a destructive run: the name of what it is about' } },
  examples: ['approve lusab-babad', 'approve lusab-babad --code 123456 --confirm minio'],
  async prepare(context, args, text): Promise<Permitted> {
    const { engine } = context;
    const run = await findRun(context, args.run);
    const granted = authoriseVote(context, run, 'approve');
    if (args.approval !== '' && !/-\d+$/.test(args.approval)) {
      const fix = `Type \`${approveCommand(run, needsCode(context.policy, run))}\`.`;
      throw usageError('Only the ID of an approval request can follow the run.', fix);
    }
    await refuseChangesWhileFrozen(context, run, text);
    // Even without an ID, it must not decide a request that replaces this one meanwhile.
    const decision = { ...buildDecision(context, run), approval: args.approval || (run.approval?.id ?? '') };
    if (approvalEvent(run, decision, engine.nowMs()) === undefined) {
      // It counts already. Nothing may be written without the checks below.
      return { ...granted, run: () => ({ kind: 'decided', decision: 'approved', state: run }) };
    }
    requireConfirmation(context.policy, run, args);
    const isCodeNeeded = needsCode(context.policy, run);
    if (isCodeNeeded) requireCode(readCode(approve, args));
    return {
      ...granted,
      async run() {
        if (isCodeNeeded) await takeCode(context, readCode(approve, args));
        return decisionReply('approved', engine.approve({ ...decision, hasCode: isCodeNeeded }));
      },
    };
  },
});

export const reject = verb({
  name: 'reject',
  section: 'runs',
  summary: 'Reject a run',
  risk: 'safe',
  policy: grantedByApprovals('reject'),
  parameters: { run: RUN, reason: REASON },
  examples: ['reject lusab-babad wait for the backup to end'],
  async prepare(context, { run: id, reason }) {
    const { engine } = context;
    const run = await findRun(context, id);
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
  section: 'runs',
  summary: 'Stop a run before its next step',
  risk: 'safe',
  parameters: { run: RUN },
  steers: true,
  examples: ['cancel lusab-babad'],
  async prepare(context, { run: id }) {
    const run = await findRun(context, id);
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
  section: 'runs',
  summary: 'Resume a paused run',
  risk: 'disruptive',
  parameters: { run: RUN },
  steers: true,
  examples: ['resume lusab-babad'],
  async prepare(context, { run: id }, text) {
    const run = await findRun(context, id);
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
  section: 'runs',
  summary: 'Give up a paused run',
  risk: 'disruptive',
  parameters: { run: RUN },
  steers: true,
  examples: ['abandon lusab-babad'],
  async prepare(context, { run: id }) {
    const run = await findRun(context, id);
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
  section: 'runs',
  summary: 'Review a break-glass run, or list those to review',
  risk: 'safe',
  readsAs: 'runs',
  policy: grantedByApprovals('review'),
  parameters: {
    run: optional(RUN),
    note: { name: 'note...', kind: 'text', isOptional: true, summary: 'what you found' },
  },
  examples: ['review', 'review lusab-babad', 'review lusab-babad right, the disk was full'],
  async prepare(context, { run: id, note }) {
    const { engine } = context;
    if (id === '') {
      const granted = authorise(context, [readRequest('runs')], 'list reviews');
      return {
        ...granted,
        run: async () => ({ kind: 'reviews', runs: listVisible(context, await engine.unreviewed()) }),
      };
    }
    const run = await findRun(context, id);
    const decision = { ...buildDecision(context, run), note };
    return {
      ...authoriseVote(context, run, 'review'),
      dryRun: () => void reviewEvent(run, decision),
      run: () => decisionReply('reviewed', engine.review(decision)),
    };
  },
});
