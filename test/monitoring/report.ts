import type { Alerts } from '../../src/monitoring/alerts/alerts.ts';
import type { Observation } from '../../src/monitoring/index.ts';
import { alertmanagerSource } from '../../src/monitoring/sources/alertmanager.ts';

/** Reports observations of any subject as Alertmanager does: a failure opens the alert at once. */
export async function report(alerts: Alerts, subject: string, observations: readonly Observation[]): Promise<void> {
  await alerts.feed(alertmanagerSource(subject), observations);
}
