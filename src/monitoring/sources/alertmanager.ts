import * as z from 'zod';
import { redactText } from '../../core/secret-shapes.ts';
import type { Secret } from '../../core/secret.ts';
import { WebhookRefusal, type Webhook } from '../../process/webhook.ts';
import type { Alerts } from '../alerts/alerts.ts';
import { REPORTED_RULE, type Observation } from '../alerts/alarm-rules.ts';
import type { AlertSource } from '../alerts/source.ts';
import { ALERTMANAGER_PREFIX, ALERTMANAGER_SUBJECT } from '../alerts/state.ts';

const text = (charsMax: number) => z.string().transform((value) => redactText(value).slice(0, charsMax));
const labels = z.record(z.string().max(200), text(500)).default({});

/** What Alertmanager posts (webhook_config, version 4), as far as we read it. */
const Payload = z.object({
  version: z.literal('4'),
  alerts: z
    .array(
      z.object({
        status: z.enum(['firing', 'resolved']),
        labels,
        annotations: labels,
        fingerprint: z.string().regex(/^[0-9a-f]{1,64}$/),
      }),
    )
    .max(10_000),
});

interface ReportedAlerts {
  subject: string;
  observations: Observation[];
}

/** The labels by which Alertmanager's alerts are grouped into subjects. Of these labels, the first one that an alert has counts. */
const GROUP_LABELS = ['module', 'service', 'job'];
/** The first of these labels that is set says where an alert fires. In Kubernetes, `instance` is only the exporter. */
const PLACE_LABELS = ['node', 'host', 'instance', ...GROUP_LABELS];
/** The first of these labels that is set tells the alerts of one place apart. */
const DETAIL_LABELS = ['mountpoint', 'device', 'queue', 'datname', 'name', 'pod'];

function pickFirst(given: Record<string, string>, names: readonly string[]): string {
  return names.map((name) => given[name] ?? '').find((value) => value !== '') ?? '';
}

function chooseSubject(given: Record<string, string>): string {
  const name = pickFirst(given, GROUP_LABELS)
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^-+|-+$/g, '')
    .slice(0, 30)
    .replace(/-+$/, '');
  return name === '' ? ALERTMANAGER_SUBJECT : ALERTMANAGER_PREFIX + name;
}

function toObservation(alert: z.infer<typeof Payload>['alerts'][number]): Observation {
  const { alertname = 'alert', instance = '', severity = '' } = alert.labels;
  const place = pickFirst(alert.labels, PLACE_LABELS);
  const detail = pickFirst(alert.labels, DETAIL_LABELS);
  const name = [alertname, place && `on ${place}`, detail && `(${detail})`].filter(Boolean).join(' ');
  const summary = pickFirst(alert.annotations, ['summary', 'description', 'message']);
  const isFiring = alert.status === 'firing';
  return {
    key: `${alertname.slice(0, 60)} ${instance.slice(0, 60)} ${alert.fingerprint.slice(0, 16)}`.replace(/\s+/g, ' '),
    answer: isFiring ? 'fail' : 'pass',
    value: severity.slice(0, 40),
    text: (summary === '' ? name : `${name}: ${summary}`).replace(/\s+/g, ' ').trim(),
    severity: ['critical', 'page', 'error', 'emergency'].includes(severity.toLowerCase()) ? 'critical' : 'warning',
  };
}

/** Parses an Alertmanager webhook into observations by subject. Throws WebhookRefusal when it is invalid. */
export function readAlertmanager(body: unknown): ReportedAlerts[] {
  const parsed = Payload.safeParse(body);
  if (!parsed.success) {
    const [issue] = parsed.error.issues;
    const what = `${issue?.path.join('.') ?? ''} ${issue?.message ?? ''}`;
    const fix = 'Use a `webhook_config` of Alertmanager (payload version 4).';
    throw new WebhookRefusal(`This is not an Alertmanager webhook: ${what}. ${fix}`);
  }
  const bySubject = new Map<string, Observation[]>();
  for (const alert of parsed.data.alerts) {
    // This alert always fires, to show that Alertmanager works.
    if (alert.labels.alertname === 'Watchdog') continue;
    const subject = chooseSubject(alert.labels);
    bySubject.set(subject, [...(bySubject.get(subject) ?? []), toObservation(alert)]);
  }
  return [...bySubject].map(([subject, observations]) => ({ subject, observations }));
}

/** The source of one of Alertmanager's subjects. A webhook lists only some alerts, so the others keep their state. */
export function alertmanagerSource(subject: string): AlertSource<readonly Observation[]> {
  return {
    subject,
    pages: 'critical',
    observe: (observations) => [{ observations, rule: REPORTED_RULE, covers: 'listed' }],
  };
}

/** The webhook for Alertmanager. It responds when the alerts are durable. `alerts` is undefined until the bot has started. */
export function alertmanagerWebhook(token: Secret, alerts: () => Pick<Alerts, 'feed'> | undefined): Webhook {
  return {
    path: '/webhooks/alertmanager',
    token,
    async take(body) {
      const reports = readAlertmanager(body);
      const target = alerts();
      if (target === undefined) throw new Error('not started');
      for (const { subject, observations } of reports) await target.feed(alertmanagerSource(subject), observations);
    },
  };
}
