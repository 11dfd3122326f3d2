import * as z from 'zod';
import { DefectError, RefusedError } from '../../core/errors.ts';
import { parseJson } from '../../core/json.ts';
import { openAuditLog } from '../audit/audit-log.ts';
import { Person } from '../run/events.ts';
import type { LogStore } from '../store/append.ts';
import { staleInteraction } from '../store/idempotency-keys.ts';

/** A change freeze that a person has started. */
export const Freeze = z.object({ person: Person, reason: z.string(), at: z.string() });
export type Freeze = z.infer<typeof Freeze>;

/** Why nothing may be changed now. */
export interface ChangeFreeze {
  /**
   * `switch` is a person's freeze, which also pauses runs in progress. `window` is a freeze from the policy's calendar.
   */
  by: 'switch' | 'window';
  reason: string;
  fix: string;
}

/** Returns a sentence that says who has started a freeze, and why. */
export function freezeSentence({ person, reason }: Freeze): string {
  return `${person.name} started a change freeze${reason === '' ? '' : `: ${reason}`}.`;
}

/** A person's freeze, as the reason to refuse or pause a run. */
export function toChangeFreeze(freeze: Freeze): ChangeFreeze {
  return { by: 'switch', reason: freezeSentence(freeze), fix: 'Wait until it ends, or type `unfreeze`.' };
}

/** The kill switch for all changes. */
export interface FreezeSwitch {
  /** Returns the active freeze, or undefined if there is none. */
  frozen(): Promise<Freeze | undefined>;
  /**
   * Starts a freeze, and returns the active freeze. An earlier freeze stays as it is, even if somebody else has started
   * it.
   */
  freeze(person: Person, reason: string, interaction: string): Promise<Freeze>;
  /** Lifts the active freeze; a repeated interaction lifts no newer one. Throws RefusedError when there is none. */
  unfreeze(person: Person, reason: string, interaction: string): Promise<void>;
}

/** The refusal of `unfreeze` when nobody has started a freeze. */
export function notFrozen(): RefusedError {
  return new RefusedError('There is no change freeze to end.', {
    code: 'KEYBUZZ_NOT_FROZEN',
    fix: 'A freeze window in policy.yaml ends on its own; `lock` shows until when.',
  });
}

/** Reads the active freeze. Throws DefectError when it can't be parsed: then nothing may be changed either. */
export async function readFreeze({ redis, keys }: Pick<LogStore, 'redis' | 'keys'>): Promise<Freeze | undefined> {
  const text = await redis.get(keys.freeze);
  if (text === null) return undefined;
  const parsed = Freeze.safeParse(parseJson(text));
  if (parsed.success) return parsed.data;
  throw new DefectError("Can't tell whether there is a change freeze, so no changes are allowed.", {
    code: 'KEYBUZZ_FREEZE_BROKEN',
    fix: 'Update this process: a newer version may have saved the freeze. Otherwise type `keybuzz audit verify`.',
    cause: parsed.error,
  });
}

/** Returns the methods that start, end and read a freeze. Each start and end is recorded in the audit log. */
export function openFreeze(store: LogStore): FreezeSwitch {
  const { freeze: key } = store.keys;
  const auditLog = openAuditLog(store);
  return {
    frozen: () => readFreeze(store),
    async freeze(person, reason, interaction) {
      let active: Freeze | undefined;
      const outcome = await auditLog.enter(async () => {
        active = await readFreeze(store);
        if (active !== undefined) return undefined;
        active = { person, reason, at: new Date(store.clock.nowMs()).toISOString() };
        const effect = { key, command: 'SET' as const, args: [JSON.stringify(active)] };
        return { body: { type: 'frozen', person, reason }, effect };
      }, interaction);
      if (outcome === 'repeated') active = await readFreeze(store);
      if (outcome === 'repeated' && active === undefined) throw staleInteraction();
      if (active !== undefined) return active;
      throw new DefectError('The change freeze was not saved.', { code: 'KEYBUZZ_DEFECT', fix: 'Report this bug.' });
    },
    async unfreeze(person, reason, interaction) {
      const outcome = await auditLog.enter(async () => {
        if ((await readFreeze(store)) === undefined) throw notFrozen();
        return { body: { type: 'unfrozen', person, reason }, effect: { key, command: 'DEL', args: [] } };
      }, interaction);
      if (outcome === 'repeated' && (await readFreeze(store)) !== undefined) throw staleInteraction();
    },
  };
}
