import type { BotConfig } from '../../config/index.ts';
import { systemClock } from '../../core/clock.ts';
import { repeat } from '../../core/repeat.ts';
import { createRedact } from '../../core/secret.ts';
import type { Closer } from '../../jobs/index.ts';
import { startBotMonitoring } from '../../monitoring/index.ts';
import type { Message } from '../../presenters/message/message.ts';
import { secretsIn } from '../../process/lifecycle.ts';
import { boltLogger, createClients } from '../connection/clients.ts';
import { deliverNow } from '../delivery/deliver.ts';
import { createDatabaseWatch } from './database.ts';
import { createPager, type PagerParts } from './pager.ts';

const EVERY_MS = 5_000;

interface WatchdogParts extends Pick<PagerParts, 'engine' | 'rules' | 'workspaceUrl' | 'logger'> {
  config: BotConfig;
}

/** Posts in the ops channel without using Redis. */
async function postDirectly({ config, logger }: WatchdogParts, message: Message): Promise<void> {
  const { slack, opsChannel: channel } = config;
  if (channel === undefined) return;
  const clients = createClients({ token: slack.botToken, apiUrl: slack.apiUrl, logger: boltLogger(logger) });
  await deliverNow({ clients, logger, clock: systemClock }, [{ kind: 'shared', channel }], message);
}

/** Watches the monitor and Redis, and sends pages and heartbeats. None of these waits for another, or for Slack. */
export function startWatchdog(parts: WatchdogParts): Closer {
  const { config, engine, logger, rules } = parts;
  const monotonicMs = () => performance.now();
  const page = createPager({ ...parts, paging: config.paging, redact: createRedact(secretsIn(config)), monotonicMs });
  const watchDatabase = createDatabaseWatch({
    probe: () => engine.alerts.checkWritable(),
    post: (message) => postDirectly(parts, message),
    monotonicMs,
  });
  const closers = [
    startBotMonitoring({ engine, rules, everyMs: EVERY_MS, warn: (what, err) => logger.warn({ err }, what) }),
    repeat(EVERY_MS, page, (err) => logger.warn({ err }, 'could not send a page or heartbeat')),
    repeat(EVERY_MS, watchDatabase, (err) => logger.warn({ err }, 'could not post the state of Redis')),
  ];
  return async () => {
    await Promise.all(closers.map((close) => close()));
  };
}
