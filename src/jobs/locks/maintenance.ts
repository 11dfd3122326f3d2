import { openAuditLog, type AuditLogBody } from '../audit/audit-log.ts';
import type { Person } from '../run/events.ts';
import { openIdempotencyKeys, staleInteraction } from '../store/idempotency-keys.ts';
import type { Queues } from '../store/queues.ts';
import type { LogStore } from '../store/run-log.ts';
import { heldBySomeoneElse, type LockInfo, openLocks, type Holder } from './locks.ts';

/** Locks that people hold for maintenance. */
export interface MaintenanceLocks {
  /** All held locks, by name, with the runs that wait for them. */
  locks(): Promise<LockInfo[]>;
  /**
   * Takes a maintenance lock until the same person unlocks it; a repeated interaction does not take it again. Throws
   * BusyError naming the holder.
   */
  lock(lock: string, why: { person: Person; reason: string; interaction: string }): Promise<LockInfo>;
  /**
   * Releases this person's maintenance lock; a repeated interaction releases no newer one. Throws BusyError when a run
   * or somebody else holds it.
   */
  unlock(lock: string, person: Person, interaction: string): Promise<void>;
}

/** `warn` is called when a waiting run can't be woken. */
export function openMaintenanceLocks(
  { store, queues }: { store: LogStore; queues: Pick<Queues, 'enqueue'> },
  warn: (what: string, error: unknown) => void,
): MaintenanceLocks {
  const locks = openLocks(store.redis, store.prefix);
  const auditLog = openAuditLog(store);
  const idempotency = openIdempotencyKeys(store);
  const enter = (body: AuditLogBody) => auditLog.enter(() => Promise.resolve({ body }));
  const findHolder = async (lock: string) => (await locks.list()).find((holder) => holder.lock === lock);
  const withQueue = async (holder: Holder): Promise<LockInfo> => ({ ...holder, queue: await locks.queue(holder.lock) });
  return {
    async locks() {
      const held = await Promise.all((await locks.list()).map(withQueue));
      return held.sort((a, b) => (a.lock < b.lock ? -1 : 1));
    },
    async lock(lock, { person, reason, interaction }) {
      const isHeld = (await findHolder(lock)) !== undefined;
      const holder = await locks.acquireForPerson(lock, {
        ownerId: person.id,
        owner: person.name,
        reason,
        interaction,
      });
      if (holder === undefined) throw staleInteraction();
      if (holder.run !== '' || holder.ownerId !== person.id) throw heldBySomeoneElse(holder);
      if (!isHeld) await enter({ type: 'lock.held', person, lock, reason });
      return withQueue(holder);
    },
    async unlock(lock, person, interaction) {
      const holder = await findHolder(lock);
      if (holder === undefined) return idempotency.remember(interaction);
      if (holder.run !== '' || holder.ownerId !== person.id) {
        await idempotency.remember(interaction);
        throw heldBySomeoneElse(holder);
      }
      const waiting = await locks.releaseHolder(holder, interaction);
      if (waiting === undefined) {
        if ((await findHolder(lock)) !== undefined) throw staleInteraction();
        return;
      }
      await enter({ type: 'lock.dropped', person, lock });
      for (const runId of waiting) {
        await queues.enqueue(runId).catch((error: unknown) => warn('could not queue a run', error));
      }
    },
  };
}
