import { isIP } from 'node:net';
import { redactText } from '../core/secret-shapes.ts';
import type { Redact } from '../core/secret.ts';
import { count, safeText, wellFormedText } from '../core/text.ts';
import { alarming, type Alert } from '../monitoring/alerts/state.ts';
import { findModule } from '../modules/index.ts';
import { causeOfAlert } from './alert-messages.ts';
import { age } from './platform.ts';

const PAGE_BYTES_MAX = 1000;
/** With this limit, one alert fits in a page even if each character takes three bytes. */
const HEADLINE_CHARS_MAX = 200;

/** A page leaves the platform, so its headline about a module omits the cause, which may quote a host's log. */
function chooseHeadline(alert: Alert): string {
  const { mark, headline } = causeOfAlert(alert);
  const module = findModule(alert.subject);
  if (module !== undefined && !module.monitoring?.listsServices) {
    if (mark !== 'down' && alert.downSince !== undefined) return `${module.title} may be down`;
    return `${module.title} ${module.isPlural ? 'are' : 'is'} ${mark === 'down' ? 'down' : 'degraded'}`;
  }
  const impacts = new Set(alarming(alert).flatMap(([, { impact = [] }]) => impact));
  return [...impacts, headline].join(' ');
}

function hideAddresses(text: string): string {
  return text
    .replace(/\w+:\/\/\S+|\d{1,3}(?:\.\d{1,3}){3}/g, '[address]')
    .replace(/[\da-f:]+[\da-f]/gi, (word) => (isIP(word) === 0 ? word : '[address]'));
}

/**
 * Formats one page for all due alerts, without secrets and addresses. `link` is the URL of the alert's message in
 * Slack, or empty.
 */
export function formatPage(due: readonly { alert: Alert; link: string }[], nowMs: number, redact: Redact): string {
  const entries = due.map(({ alert, link }) => {
    const headline = safeText(hideAddresses(redactText(redact(chooseHeadline(alert)))).replace(/\s+/g, ' '));
    const lasted = age(alert.openedAt, new Date(nowMs).toISOString());
    const summary = `${wellFormedText(headline.slice(0, HEADLINE_CHARS_MAX))} (for ${lasted})`;
    return `${summary}\nkeybuzz ack ${alert.id}\n${link}`.trim();
  });
  for (let shown = entries.length; ; shown -= 1) {
    const rest = shown < entries.length ? [`and ${count(entries.length - shown, 'more alert')}`] : [];
    const text = [...entries.slice(0, shown), ...rest].join('\n\n');
    if (Buffer.byteLength(text) <= PAGE_BYTES_MAX) return text;
  }
}
