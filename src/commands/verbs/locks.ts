import { CommandError, DefectError } from '../../core/errors.ts';
import { heldBySomeoneElse } from '../../jobs/locks/locks.ts';
import { listScopes } from '../../modules/contract/plan.ts';
import { changeVerb, wordsFor } from '../define/run-verbs.ts';
import { verb, type Permitted } from '../define/verb.ts';
import { LOCK, optional, REASON } from '../grammar/parameters.ts';
import type { Flag } from '../grammar/spec.ts';
import { requestOnLock } from '../planning/lock-names.ts';
import { planForceUnlock, type Holding } from '../planning/plan.ts';
import { freezeNow } from '../policy/change-freeze.ts';
import { authorise, type RequestContext } from '../policy/request-context.ts';
import { onAnyModule } from '../policy/rules.ts';

const FORCE_UNLOCK = 'unlock --force';

const FORCE = {
  kind: 'text',
  summary: 'release a lock that a run or someone else holds; needs a reason, and always an approval',
} as const satisfies Flag;

function prepareList(context: RequestContext): Permitted {
  const { engine, policy } = context;
  return {
    ...authorise(context, [onAnyModule('runs')], 'list locks'),
    async run() {
      const freeze = await freezeNow(engine, policy);
      return {
        kind: 'locks',
        locks: await engine.locks(),
        ...(freeze === undefined ? {} : { changeFreeze: freeze.reason }),
      };
    },
  };
}

/** Throws BusyError when a run or somebody else holds the lock. */
async function refuseIfHeld({ engine, actor }: RequestContext, lock: string): Promise<void> {
  const holder = (await engine.locks()).find((one) => one.lock === lock);
  if (holder !== undefined && (holder.run !== '' || holder.ownerId !== actor.person.id))
    throw heldBySomeoneElse(holder);
}

/** Finds the run that holds a lock. A run whose log is lost or broken gets no scopes, so that its lock can be freed. */
async function findHoldingRun({ engine }: RequestContext, lock: string): Promise<Holding | undefined> {
  const runId = (await engine.locks()).find((one) => one.lock === lock)?.run ?? '';
  if (runId === '') return undefined;
  try {
    return { runId, scopes: listScopes((await engine.run(runId)).plan) };
  } catch (error) {
    if (!(error instanceof CommandError || error instanceof DefectError)) throw error;
    return { runId, scopes: [] };
  }
}

export const lock = verb({
  name: 'lock',
  section: 'hold',
  summary: 'Block runs while you work on a module, or list locks',
  risk: 'safe',
  readsAs: 'runs',
  parameters: { lock: optional(LOCK), reason: REASON },
  examples: ['lock', 'lock redis disk of redis-02 is being replaced'],
  prepare(context, { lock: name, reason }) {
    if (name === '') return prepareList(context);
    const { engine, actor, caller } = context;
    const why = { person: actor.person, reason, interaction: caller.interaction };
    return {
      ...authorise(context, [requestOnLock('lock', name, context)], `lock ${name}`),
      dryRun: () => refuseIfHeld(context, name),
      run: async () => ({ kind: 'locked', lock: await engine.lock(name, why) }),
    };
  },
});

export const unlock = changeVerb({
  name: 'unlock',
  section: 'hold',
  summary: 'Release a lock',
  risk: 'disruptive',
  policy: [
    { name: 'unlock', grantedBy: 'rules', approval: 'never' },
    { name: FORCE_UNLOCK, grantedBy: 'rules', approval: 'always' },
  ],
  parameters: { lock: LOCK },
  flags: { force: FORCE },
  examples: ['unlock redis', 'unlock redis --force its worker is gone'],
  async plan({ lock: name, force }, context) {
    if (force !== undefined) return planForceUnlock(FORCE_UNLOCK, name, context, await findHoldingRun(context, name));
    const { engine, actor, caller } = context;
    return {
      ...authorise(context, [requestOnLock('unlock', name, context)], `unlock ${name}`),
      dryRun: () => refuseIfHeld(context, name),
      async run() {
        await engine.unlock(name, actor.person, caller.interaction);
        return { kind: 'unlocked', lock: name };
      },
    };
  },
  words: wordsFor('unlock of', 'Unlocking', 'Unlocked', 'Unlock'),
});
