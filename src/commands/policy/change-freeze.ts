import { RefusedError } from '../../core/errors.ts';
import { toChangeFreeze, type ChangeFreeze } from '../../jobs/approvals/change-freeze.ts';
import type { Engine } from '../../jobs/engine.ts';
import { windowAt } from './freeze-windows.ts';
import { joinWithOr, shownNames, type Actor } from './rules.ts';
import type { Policy } from './schema.ts';

/** The freeze window of the policy that is open at this moment (epoch ms). */
export function windowFreeze({ freeze }: Policy, nowMs: number): ChangeFreeze | undefined {
  const open = windowAt(freeze, nowMs);
  if (open === undefined) return undefined;
  return {
    by: 'window',
    reason: `The change freeze "${open.name}" lasts until ${open.until}.`,
    fix: 'Wait until it ends.',
  };
}

/** The freeze in force now, by command or by window; undefined: none. */
export async function freezeNow(engine: Pick<Engine, 'frozen' | 'nowMs'>, policy: Policy) {
  const freeze = await engine.frozen();
  return freeze === undefined ? windowFreeze(policy, engine.nowMs()) : toChangeFreeze(freeze);
}

/** Throws RefusedError while changes are frozen. `hasBreakGlass`: whether the command accepts `--break-glass`. */
export async function refuseWhileFrozen(
  { engine, policy, actor }: { engine: Pick<Engine, 'frozen' | 'nowMs'>; policy: Policy; actor: Actor },
  command: string,
  hasBreakGlass: boolean,
): Promise<void> {
  const changeFreeze = await freezeNow(engine, policy);
  if (changeFreeze === undefined) return;
  const { by } = policy.breakGlass;
  const emergency = `In an emergency, ${joinWithOr(shownNames(policy, by))} can type: ${command} --break-glass <reason>`;
  const fix = `${changeFreeze.fix} Then try again.${hasBreakGlass && by.length > 0 ? ` ${emergency}` : ''}`;
  throw new RefusedError(`Can't ${command}. ${changeFreeze.reason}`, {
    code: 'KEYBUZZ_FROZEN',
    fix: actor.via === 'assistant' ? 'Wait until it ends.' : fix,
  });
}
