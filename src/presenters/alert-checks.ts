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

/** The modules whose failures have nothing to do with each other. */
export const COLLECTIONS = [SERVICES_MODULE, APPS_MODULE];

/** Whether its message lists everything that has joined it. */
export const isList = ({ subject }: Alert) => isFromAlertmanager(subject) || subject === HETZNER_SUBJECT;

/** Critical ones first. */
export const rank = ({ severity }: Pick<AlertCheck, 'severity'>) => (severity === 'critical' ? 0 : 1);

/** One result for each check, as in `status`: the sources of backups are watched apart, but often fail for one cause. */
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

/** The checks that fail now; without any, those that still alarm, or all of them once the alert is resolved. */
export function listAlarmingChecks(alert: Alert): CheckResult[] {
  const open = alarming(alert);
  const failing = open.filter(([, { isRecovering }]) => !isRecovering);
  const shown = [failing, open].find(({ length }) => length > 0) ?? Object.entries(alert.checks);
  // The newest failure leads: an old one must not hide it.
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
