import { setTimeout as delay } from 'node:timers/promises';
import { until } from '../../fleet/host/process.ts';
import { isCollapsed, keyIn, findRootMessages } from '../../helpers/slack/messages.ts';
import type { Shard } from '../shard.ts';
import { duplicates } from '../verdict/evidence.ts';

const TIMEOUT_MS = 120_000;
/**
 * Slack accepts one post a second, and alerts take precedence over runs' thread messages. Each alert needs two posts,
 * so leave room for the rest.
 */
const EVERY_MS = 3_000;

/** The bots' webhooks. Each of two Alertmanagers sends an alert to all of them in turn until one accepts it. */
export interface Webhooks {
  ports: readonly number[];
  token: string;
}

async function isAccepted({ token }: Webhooks, port: number, body: object): Promise<boolean> {
  try {
    const answer = await fetch(`http://127.0.0.1:${port}/webhooks/alertmanager`, {
      method: 'POST',
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      body: JSON.stringify(body),
    });
    await answer.text();
    return answer.status === 200;
  } catch {
    return false;
  }
}

/** Sends a service's alert twice, like two independent Alertmanagers. */
async function sendAlert(webhooks: Webhooks, service: string, status: 'firing' | 'resolved'): Promise<void> {
  const alert = { status, labels: { alertname: 'Down', service, severity: 'page' }, fingerprint: 'c0ffee' };
  const body = { version: '4', alerts: [alert] };
  const sendRepeatedly = (first: number) => {
    let next = first;
    const attempt = async () => {
      next += 1;
      return (await isAccepted(webhooks, webhooks.ports[next % webhooks.ports.length] ?? 0, body)) || undefined;
    };
    return until(`${service} is ${status}`, TIMEOUT_MS, attempt);
  };
  await Promise.all([sendRepeatedly(0), sendRepeatedly(1)]);
}

/** Fires and resolves alerts until the signal. Returns the names of their services. */
export async function fireAlerts(webhooks: Webhooks, signal: AbortSignal): Promise<string[]> {
  const services: string[] = [];
  while (!signal.aborted) {
    const service = `concurrency-${services.length + 1}`;
    services.push(service);
    await sendAlert(webhooks, service, 'firing');
    await delay(EVERY_MS, undefined, { signal }).catch(() => undefined);
    await sendAlert(webhooks, service, 'resolved');
    await delay(EVERY_MS, undefined, { signal }).catch(() => undefined);
  }
  return services;
}

function checkAlert({ deployment }: Shard, service: string): string[] {
  const id = `am-${service}-1`;
  const roots = findRootMessages(deployment.slack, id);
  const [root] = roots;
  if (root === undefined) return [`${id} was never posted`];
  const violations = roots.length === 1 ? [] : [`${id} was posted ${roots.length} times`];
  if (!isCollapsed(root)) violations.push(`the message of ${id} does not say that it is over`);
  const notes = deployment.slack
    .thread('#ops', root.ts)
    .slice(1)
    .map((message) => keyIn(message).key);
  const twice = duplicates(notes).map((key) => `${id} has the note ${key} twice`);
  return [...violations, ...twice];
}

/** Waits until Slack shows all alerts, then returns what is wrong with them. */
export async function checkAlerts(shard: Shard, services: readonly string[]): Promise<string[]> {
  const violations = () => services.flatMap((service) => checkAlert(shard, service));
  await until('every alert is shown', TIMEOUT_MS, () => violations().length === 0 || undefined).catch(() => undefined);
  const events = await shard.engine.alerts.events(50_000);
  const opened = events.filter(({ type }) => type === 'opened').map(({ alert }) => alert);
  const wanted = services.map((service) => `am-${service}-1`);
  const odd = opened.filter((id) => !wanted.includes(id)).map((id) => `${id} was opened, but never sent`);
  return [...violations(), ...odd, ...duplicates(opened).map((id) => `${id} was opened twice`)];
}
