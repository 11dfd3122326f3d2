import { notFrozen } from '../../jobs/approvals/change-freeze.ts';
import { verb } from '../define/verb.ts';
import { optional, REASON } from '../grammar/parameters.ts';
import { freezeSource } from '../../monitoring/sources/conditions.ts';
import { authorise } from '../policy/request-context.ts';
import { onPlatform } from '../policy/rules.ts';
import { listVisible } from './runs.ts';

export const freeze = verb({
  name: 'freeze',
  section: 'hold',
  summary: 'Start a change freeze',
  risk: 'safe',
  parameters: { reason: optional(REASON) },
  examples: ['freeze', 'freeze the network at the site is failing'],
  prepare(context, { reason }) {
    const { engine, actor, caller } = context;
    return {
      ...authorise(context, [onPlatform('freeze')], 'start a change freeze'),
      async run() {
        const made = await engine.freeze(actor.person, reason, caller.interaction);
        await engine.alerts.feed(freezeSource, engine);
        return { kind: 'frozen', freeze: made };
      },
    };
  },
});

export const unfreeze = verb({
  name: 'unfreeze',
  section: 'hold',
  summary: 'End the change freeze',
  risk: 'safe',
  parameters: { reason: optional(REASON) },
  examples: ['unfreeze'],
  prepare(context, { reason }) {
    const { engine, actor, caller } = context;
    return {
      ...authorise(context, [onPlatform('unfreeze')], 'end the change freeze'),
      async dryRun() {
        if ((await engine.frozen()) === undefined) throw notFrozen();
      },
      async run() {
        await engine.unfreeze(actor.person, reason, caller.interaction);
        await engine.alerts.feed(freezeSource, engine);
        const open = listVisible(context, await engine.runs({ limit: 50, openOnly: true }));
        const paused = open.filter(({ status }) => status === 'paused').map(({ runId }) => runId);
        return { kind: 'unfrozen', paused };
      },
    };
  },
});
