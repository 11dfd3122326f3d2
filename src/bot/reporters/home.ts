import { LRUCache } from 'lru-cache';
import type { Logger } from 'pino';
import type { Rights, SlackUser } from '../../commands/visibility.ts';
import type { Clock } from '../../core/clock.ts';
import { hashJson } from '../../core/hash.ts';
import type { Closer, RunState } from '../../jobs/index.ts';
import type { MonitoredEngine } from '../../monitoring/index.ts';
import { appliesChanges } from '../../modules/contract/plan.ts';
import { MODULES } from '../../modules/index.ts';
import { summarizePlatform } from '../../presenters/platform.ts';
import type { SlackClients } from '../connection/clients.ts';
import { resolveTeam, type Workspace } from '../connection/self-check.ts';
import { classifySlackError } from '../connection/slack-errors.ts';
import { homeView, type Home, type LinkedRun } from '../views/home.ts';
import { linkTo } from './links.ts';

export interface HomeParts {
  engine: Pick<MonitoredEngine, 'alerts' | 'runs' | 'messageRefs' | 'throttle'>;
  clients: SlackClients;
  clock: Clock;
  logger: Logger;
  workspace: Workspace;
  /** Returns a Slack user's rights. Without this function, nobody may read anything. */
  findRights: ((who: SlackUser) => Rights) | undefined;
  /** How often open tabs are updated, ms. */
  everyMs?: number;
}

/** The home tabs of people who opened theirs recently. */
export interface Homes {
  /** Publishes the person's tab, and keeps it up to date for a while. */
  opened(userId: string, teamId: string): Promise<void>;
  close: Closer;
}

const EVERY_MS = 30_000;
/** How long a tab is updated after it was opened. Slack doesn't report when a tab is closed. */
const VIEWED_MS = 15 * 60_000;
const VIEWERS_MAX = 200;
/** All bots share this limit. Slack allows the whole app 100 calls of views.publish a minute (tier 4). */
const PUBLISH_LIMIT = { max: 60, perMs: 60_000 };
const RUNS_READ_MAX = 50;

/** Reads the data that all tabs share. It is called once for each round of updates. */
async function readShared({ engine, clock, workspace }: HomeParts) {
  const [latestResults, monitored, alerts, open, newest] = await Promise.all([
    engine.alerts.latestResults(),
    engine.alerts.monitored(),
    engine.alerts.open(),
    engine.runs({ limit: RUNS_READ_MAX, openOnly: true }),
    engine.runs({ limit: RUNS_READ_MAX, openOnly: false, changesOnly: true }),
  ]);
  const change = newest.find((run) => run.status === 'ended' && appliesChanges(run));
  const linked = async (run: RunState): Promise<LinkedRun> => ({
    run,
    link: await linkTo(engine.messageRefs, workspace.url, run.runId),
  });
  const now = new Date(clock.nowMs()).toISOString();
  const isWaiting = ({ status }: RunState) => status === 'waiting-approval' || status === 'paused';
  return {
    services: summarizePlatform({
      now,
      latestResults,
      monitored,
      modules: MODULES.map((one) => ({ ...one, hosts: [] })),
    }).modules,
    alerts: alerts.filter(({ alert, silence }) => alert !== undefined && !alert.acknowledged && !silence),
    waiting: await Promise.all(open.filter(isWaiting).map(linked)),
    lastChange: change === undefined ? undefined : await linked(change),
  };
}

interface Viewer {
  teamId: string;
  /** Hash of the published view. */
  shown: string;
}

/** One person's tab: what they may read, and what waits for them. */
function homeFor(
  { findRights, workspace }: HomeParts,
  viewer: { userId: string; teamId: string },
  { services, alerts, waiting, lastChange }: Awaited<ReturnType<typeof readShared>>,
): Home {
  const who = { ...viewer, teamId: resolveTeam(workspace, viewer.teamId), homeTeam: workspace.team };
  const rights = findRights?.(who);
  const modules = rights?.listModules() ?? [];
  const mayUse = (command: string) => rights?.mayUse(command) === true;
  return {
    waiting: waiting.filter(({ run }) => (run.status === 'paused' ? rights?.maySeeRun(run) : rights?.mayDecide(run))),
    alerts: alerts.filter(({ subject }) => rights?.maySeeAlert(subject)),
    services: services.filter(({ module }) => modules.includes(module)),
    lastChange: lastChange && rights?.maySeeRun(lastChange.run) ? lastChange : undefined,
    may: { deploy: mayUse('deploy'), failover: mayUse('failover'), acknowledge: mayUse('ack') },
    howToBeMapped: rights?.howToBeMapped,
  };
}

/** Keeps the home tabs up to date. A tab that can't be published now is published in the next round. No command waits for a tab. */
export function createHomes(parts: HomeParts): Homes {
  const { engine, clients, clock, logger, everyMs = EVERY_MS } = parts;
  const perf = { now: () => clock.nowMs() };
  const viewers = new LRUCache<string, Viewer>({ max: VIEWERS_MAX, ttl: VIEWED_MS, ttlResolution: 0, perf });

  async function publish(userId: string, viewer: Viewer, shared: Awaited<ReturnType<typeof readShared>>) {
    const home = homeFor(parts, { userId, teamId: viewer.teamId }, shared);
    const view = homeView(home);
    const shown = hashJson(view);
    if (shown === viewer.shown || (await engine.throttle('home', PUBLISH_LIMIT)) > 0) return;
    try {
      await clients.background.views.publish({ user_id: userId, view });
      viewer.shown = shown;
    } catch (error) {
      const failure = classifySlackError(error);
      logger.warn({ err: error, user: userId }, 'home tab not drawn');
      if (failure.kind === 'refused') viewers.delete(userId);
    }
  }

  async function drawAll(userIds: readonly string[]): Promise<void> {
    if (!userIds.some((userId) => viewers.has(userId))) return;
    const shared = await readShared(parts);
    for (const userId of userIds) {
      const viewer = viewers.get(userId);
      if (viewer !== undefined) await publish(userId, viewer, shared);
    }
  }

  let drawing: Promise<void> | undefined;
  const timer = setInterval(() => {
    drawing ??= drawAll([...viewers.keys()])
      .catch((error: unknown) => logger.warn({ err: error }, 'home tabs not drawn'))
      .finally(() => {
        drawing = undefined;
      });
  }, everyMs);
  // A bot that never connected to Slack doesn't call `close`, and must still be able to exit.
  timer.unref();

  return {
    async opened(userId, teamId) {
      viewers.set(userId, { teamId, shown: '' });
      await drawAll([userId]).catch((error: unknown) =>
        logger.warn({ err: error, user: userId }, 'home tab not drawn'),
      );
    },
    async close() {
      clearInterval(timer);
      await drawing;
    },
  };
}
