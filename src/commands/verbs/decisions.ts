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
import { isSelfAllowed, needsCode, onAnyModule } from '../policy/rules.ts';
import type { Policy } from '../policy/schema.ts';
import { findRun, listVisible } from './runs.ts';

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
  grantedBy: 'approvals',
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
    // If the person has typed no approval ID, the current ID is filled in. The approval then can't apply to a plan that
    // changes meanwhile.
    const decision = { ...buildDecision(context, run), approval: args.approval || (run.approval?.id ?? '') };
    if (approvalEvent(run, decision, engine.nowMs()) === undefined) {
      // The person has already approved this run, so there is nothing to record.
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
  grantedBy: 'approvals',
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

interface Steering extends Pick<Verb, 'summary' | 'risk'> {
  name: 'cancel' | 'resume' | 'abandon';
  decided: Decided;
  /** Throws RefusedError if the run's state doesn't allow the decision. */
  check: typeof cancelEvent;
  /** The run goes on to change things, so a change freeze refuses the command. */
  startsChanges?: true;
}

/** Defines a command that steers a run, and that whoever may start such a run may use. */
function steeringVerb({ name, decided, check, startsChanges, ...definition }: Steering): Verb {
  return verb({
    ...definition,
    name,
    section: 'runs',
    parameters: { run: RUN },
    steers: true,
    examples: [`${name} lusab-babad`],
    async prepare(context, { run: id }, text) {
      const run = await findRun(context, id);
      const granted = authoriseSteering(context, run, name);
      if (startsChanges) await refuseChangesWhileFrozen(context, run, text);
      const decision = buildDecision(context, run);
      return {
        ...granted,
        dryRun: () => void check(run, decision),
        run: () => decisionReply(decided, context.engine[name](decision)),
      };
    },
  });
}

export const cancel = steeringVerb({
  name: 'cancel',
  summary: 'Stop a run before its next step',
  risk: 'safe',
  decided: 'cancelled',
  check: cancelEvent,
});

export const resume = steeringVerb({
  name: 'resume',
  summary: 'Resume a paused run',
  risk: 'disruptive',
  decided: 'resumed',
  check: resumeEvent,
  startsChanges: true,
});

export const abandon = steeringVerb({
  name: 'abandon',
  summary: 'Give up a paused run',
  risk: 'disruptive',
  decided: 'abandoned',
  check: abandonEvent,
});

export const review = verb({
  name: 'review',
  section: 'runs',
  summary: 'Review a break-glass run, or list those to review',
  risk: 'safe',
  readsAs: 'runs',
  grantedBy: 'approvals',
  parameters: {
    run: optional(RUN),
    note: { name: 'note...', kind: 'text', isOptional: true, summary: 'what you found' },
  },
  examples: ['review', 'review lusab-babad', 'review lusab-babad right, the disk was full'],
  async prepare(context, { run: id, note }) {
    const { engine } = context;
    if (id === '') {
      return {
        ...authorise(context, [onAnyModule('runs')], 'list reviews'),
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
