import type { Logger } from 'pino';
import type { BotConfig } from '../../config/index.ts';
import type { Redact, Secret } from '../../core/secret.ts';
import {
  isRecent,
  listDueAlerts,
  pagerSource,
  type Alert,
  type AlertRules,
  type MonitoredEngine,
} from '../../monitoring/index.ts';
import { formatPage } from '../../presenters/page.ts';
import { linkTo } from '../reporters/links.ts';
import { postText } from './post.ts';

const PAGE_EVERY_MS = 5 * 60_000;
const RETRY_MS = 30_000;

export interface PagerParts {
  engine: Pick<MonitoredEngine, 'alerts' | 'throttle' | 'nowMs'>;
  paging: BotConfig['paging'];
  rules: () => AlertRules;
  /** Returns the URL of the Slack workspace. It is empty until the bot has reached Slack. */
  workspaceUrl: () => string;
  redact: Redact;
  logger: Logger;
  /** A clock that never jumps. */
  monotonicMs: () => number;
}

/**
 * Returns a function that posts to the URL. All bots together post at most once in each interval, but a failed post is
 * retried sooner.
 */
function createSender(parts: PagerParts, url: Secret, everyMs: number): (text: string) => Promise<void> {
  const { engine, logger, monotonicMs } = parts;
  const { name: variable } = url;
  let retryAtMs: number | undefined;
  return async (text) => {
    const isRetry = retryAtMs !== undefined;
    if (monotonicMs() < (retryAtMs ?? 0)) return;
    const waitMs = await engine.throttle(variable, { max: 1, perMs: everyMs });
    if (waitMs > 0 && !isRetry) return;

    const { failure, isRefused } = await postText(url, text);
    retryAtMs = failure === '' ? undefined : monotonicMs() + RETRY_MS;
    if (failure !== '' && !isRetry) logger.warn({ variable, failure }, 'could not post to a paging URL');
    await engine.alerts.pager.record(variable, failure);
    if (isRefused || failure === '') await engine.alerts.feed(pagerSource, { variable, refusal: failure });
  };
}

/**
 * True if every monitored module has recent results. It is false if nothing is monitored, because that is how an
 * emptied Redis without a worker looks.
 */
async function isMonitoring({ engine }: PagerParts): Promise<boolean> {
  const [monitored, latestResults] = await Promise.all([engine.alerts.monitored(), engine.alerts.latestResults()]);
  return monitored.length > 0 && monitored.every((one) => isRecent(one, latestResults, engine.nowMs()));
}

async function buildPage({ engine, workspaceUrl, redact }: PagerParts, due: readonly Alert[]): Promise<string> {
  const linked = due.map(async (alert) => ({
    alert,
    link: await linkTo(engine.alerts.messageRefs, workspaceUrl(), alert.id),
  }));
  return formatPage(await Promise.all(linked), engine.nowMs(), redact);
}

/**
 * Returns a function that sends a page while an alert is due, and otherwise a heartbeat while monitoring works. If a
 * page is lost, the missing heartbeat still wakes somebody. The function throws ExternalError if Redis is unreachable.
 */
export function createPager(parts: PagerParts): () => Promise<void> {
  const { engine, rules } = parts;
  const { alerts } = engine;
  const { pageUrl, heartbeatUrl, heartbeatMs } = parts.paging;
  const variables = [pageUrl, heartbeatUrl].flatMap((url) => url?.name ?? []);
  const sendPage = pageUrl && createSender(parts, pageUrl, PAGE_EVERY_MS);
  const sendHeartbeat = heartbeatUrl && createSender(parts, heartbeatUrl, heartbeatMs);
  return async () => {
    for (const variable of await alerts.pager.register(variables))
      await alerts.feed(pagerSource, { variable, refusal: '' });
    if (variables.length === 0) return;
    const due = listDueAlerts({ subjects: await alerts.subjects(), rules: rules(), nowMs: engine.nowMs() });
    if (due.length > 0) await sendPage?.(await buildPage(parts, due));
    else if (await isMonitoring(parts)) await sendHeartbeat?.('');
  };
}
