import {
  alarming,
  checkOfKey,
  HETZNER_SUBJECT,
  isFromAlertmanager,
  type Alert,
  type AlertCheck,
} from '../monitoring/alerts/state.ts';
import { BACKUP } from '../modules/backup/index.ts';
import { APPS_MODULE } from '../modules/contract/apps.ts';
import { pickExplanation, type CheckResult } from '../modules/contract/checks.ts';
import { SERVICES_MODULE } from '../modules/contract/services.ts';

/** The modules whose checks cover many independent services or apps. Their failures have no common cause. */
export const COLLECTIONS = [SERVICES_MODULE, APPS_MODULE];

/** True if the alert's message lists each of its failures, instead of naming one common cause. */
export const isList = ({ subject }: Alert) => isFromAlertmanager(subject) || subject === HETZNER_SUBJECT;

/** The sort key that puts critical checks first. */
export const rank = ({ severity }: Pick<AlertCheck, 'severity'>) => (severity === 'critical' ? 0 : 1);

/**
 * Merges the results of all backup sources into one result for each check, as `status` shows them. The sources are
 * monitored separately, but they often fail for the same reason.
 */
function mergeSources(results: readonly CheckResult[]): CheckResult[] {
  const listOf = (key: string) => results.filter(({ check }) => checkOfKey(check) === checkOfKey(key));
  return results
    .filter((result) => listOf(result.check)[0] === result)
    .map((first) => {
      const check = checkOfKey(first.check);
      const texts = new Set(listOf(check).map(({ text }) => text));
      return { ...first, check, text: [...texts].join('; '), cause: check === first.check ? first.cause : undefined };
    });
}

/**
 * Lists the checks that an alert's message shows. These are the checks that fail now, or else the checks that are still
 * recovering. A resolved alert shows all of its checks.
 */
export function listAlarmingChecks(alert: Alert): CheckResult[] {
  const open = alarming(alert);
  const failing = open.filter(([, { isRecovering }]) => !isRecovering);
  const shown = [failing, open].find(({ length }) => length > 0) ?? Object.entries(alert.checks);
  // The newest failure comes first, so that an old failure doesn't hide it.
  if (COLLECTIONS.includes(alert.subject)) shown.sort(([, a], [, b]) => b.since.localeCompare(a.since));
  if (isList(alert)) shown.sort(([, a], [, b]) => rank(a) - rank(b));
  const results = shown.map(([check, { answer, value, text, ...rest }]) => ({
    check,
    answer,
    value,
    text,
    ...pickExplanation(rest),
  }));
  return alert.subject === BACKUP ? mergeSources(results) : results;
}
