import { DAY_MS } from '../../core/clock.ts';
import { isFromAlertmanager, type SubjectState } from './state.ts';
import { endChecks } from './feed.ts';
import type { AlertStore } from './store.ts';
import { KEPT_DAYS } from '../../jobs/run/expiry.ts';
import type { LogStore } from '../../jobs/store/append.ts';

/**
 * Deletes a subject unless it has changed meanwhile. The subject stays while its newest alert is stored, because the numbers of a
 * deleted subject's alerts start again at 1.
 * KEYS: subjects, versions, the subject's newest alert. ARGV: subject, expected version.
 */
const DELETE = `
if redis.call('HGET', KEYS[2], ARGV[1]) ~= ARGV[2] or redis.call('EXISTS', KEYS[3]) == 1 then return end
redis.call('HDEL', KEYS[1], ARGV[1])
redis.call('HDEL', KEYS[2], ARGV[1])`;

/** The passing checks that no source has reported for a long time, such as Alertmanager's alert about a deleted pod. */
function listStale({ watches }: SubjectState, nowMs: number): string[] {
  return Object.entries(watches)
    .filter(([, { answer, isAlarming }]) => answer === 'pass' && !isAlarming)
    .filter(([, { countedAt }]) => nowMs - Date.parse(countedAt) > KEPT_DAYS * DAY_MS)
    .map(([key]) => key);
}

function isEmpty({ alert, silence, watches }: SubjectState): boolean {
  return alert === undefined && silence === undefined && Object.keys(watches).length === 0;
}

/** Deletes what was resolved long ago. KeyBuzz's own subjects are few and stay, so that their alerts keep counting up. */
export async function pruneAlerts({ redis, keys, clock }: LogStore, alerts: AlertStore): Promise<void> {
  // The versions are read before the states, so that each state is at least as new as its version.
  const versions = await redis.hgetall(keys.alertVersions);
  for (const state of await alerts.subjects()) {
    const { subject, opened } = state;
    const stale = listStale(state, clock.nowMs());
    if (stale.length > 0) {
      await endChecks(alerts, state, (key) => stale.includes(key));
    } else if (isFromAlertmanager(subject) && isEmpty(state)) {
      const touched = [keys.alertSubjects, keys.alertVersions, keys.alert(`${subject}-${opened}`)];
      await redis.eval(DELETE, 3, ...touched, subject, versions[subject] ?? '');
    }
  }
  for (const id of await redis.hkeys(keys.alertOutbox)) {
    const isExpired = (await redis.exists(keys.alert(id))) === 0;
    if (isExpired) await redis.hdel(keys.alertOutbox, id);
  }
}
