import { Redis } from 'ioredis';
import { loadInventory } from '../../src/inventory/index.ts';
import { openQuietStore } from '../../src/jobs/store/append.ts';
import { markDeployed } from '../../src/jobs/store/managed-modules.ts';
import { createKeys } from '../../src/jobs/store/keys.ts';
import { startHetznerSandbox, type HetznerSandbox } from '../hetzner/index.ts';
import { startPrivateRedis, toBotUrl, type PrivateRedis } from '../redis.ts';
import { startSlackSandbox, type SlackSandbox } from '../slack/index.ts';
import { openHosts, PREINSTALLED, type DemoHosts } from './hosts.ts';
import { openPhone } from './phone.ts';
import { startProgram, startRestartable, type Restartable } from './program.ts';
import { createSite, type Site } from './site.ts';

/** Everything behind the demo's page. */
export interface Stage {
  slack: SlackSandbox;
  hosts: DemoHosts;
  redis: PrivateRedis;
  worker: Restartable;
  site: Site;
  hetzner: HetznerSandbox;
  /** The environment of both bot and worker, which `doctor` checks. */
  variables: Record<string, string>;
  /** Rejects when the bot or worker exits unexpectedly. */
  failed: Promise<never>;
  /** Stops everything in reverse order and removes all files. */
  close: () => Promise<void>;
}

/** Shorter than in production, so that nobody has to wait for a sweep. */
const SWEEP_MS = '500';

/** Shorter than the usual two minutes, so that an unreachable host shows soon. */
const UNREACHABLE_MS = '15000';

/** Often enough that alerts open and resolve without a noticeable delay. */
const MONITOR_MS = '2000';

/** Slow enough to see an action run and a target become healthy. */
const HETZNER_PACE = { actionMs: 600, healthMs: 2_500 };

/** Requests an hour: the demo's monitor checks 15 times as often as a real one. */
const HETZNER_LIMIT = 15 * 3600;

/** A simulated Hetzner project with the inventory's servers and no load balancers yet. */
function openProject({ inventoryFile }: Site, { onPower }: DemoHosts): Promise<HetznerSandbox> {
  const servers = loadInventory(inventoryFile).hosts.map(({ name, privateIp }) => ({ name, privateIp }));
  return startHetznerSandbox({ servers, zones: ['keybuzz.io'], ...HETZNER_PACE, limit: HETZNER_LIMIT, onPower });
}

/** Whoever started the demo is Olga in a terminal, too. policy.yaml only accepts plain login names. */
const LOGINS = [...new Set([process.env.SUDO_USER ?? '', process.env.USER ?? '', 'root'])].filter((name) =>
  /^[a-z_][a-z0-9_-]{0,31}$/.test(name),
);

/** Sources of backups that the demo starts without. */
const NOT_DEPLOYED = ['redis', 'minio', 'mariadb'];

const PREFIX = 'demo';

/** Only deployed modules alert, and no run has deployed those that the hosts start with. */
async function markPreinstalled({ url }: PrivateRedis): Promise<void> {
  const redis = new Redis(url);
  try {
    await markDeployed(openQuietStore(redis, PREFIX), 'base', ...PREINSTALLED);
    await redis.sadd(createKeys(PREFIX).adopted, 'apps');
  } finally {
    redis.disconnect();
  }
}

/** Environment variables that bot, worker and terminal share. */
function sharedVariables({ redis, site }: Pick<Stage, 'redis' | 'site'>): Record<string, string> {
  return {
    REDIS_URL: redis.url,
    KEYBUZZ_REDIS_PREFIX: PREFIX,
    KEYBUZZ_INVENTORY: site.inventoryFile,
    KEYBUZZ_POLICY: site.policyFile,
    KEYBUZZ_SWEEP_MS: SWEEP_MS,
  };
}

function botVariables({ apiUrl, botToken, appToken }: Stage['slack']): Record<string, string> {
  return { KEYBUZZ_OPS_CHANNEL: 'C0OPS', SLACK_API_URL: apiUrl, SLACK_BOT_TOKEN: botToken, SLACK_APP_TOKEN: appToken };
}

/** Starts hosts, Redis, Slack, bot and worker. `log` gets a line about each slow step, and pages. `isRunning`: see Options. */
export async function setStage(log: (line: string) => void, isRunning = false): Promise<Stage> {
  const closers: (() => Promise<void> | void)[] = [];
  const close = async () => {
    for (const closer of closers.splice(0).reverse()) await closer();
  };
  try {
    const site = createSite(LOGINS, isRunning ? [] : NOT_DEPLOYED);
    closers.push(site.remove);
    const redis = await startPrivateRedis(log);
    closers.push(() => redis.stop());
    const slack = await startSlackSandbox();
    closers.push(slack.close);
    // The bot posts alerts in #ops, too.
    slack.admin.archive('#ops-alerts');
    const hosts = await openHosts(site, isRunning);
    closers.push(hosts.close);
    site.pinHosts(isRunning ? '' : hosts.knownHosts);
    if (!isRunning) await markPreinstalled(redis);
    const hetzner = await openProject(site, hosts);
    closers.push(hetzner.close);
    const phone = await openPhone(log);
    closers.push(phone.close);

    const shared = sharedVariables({ redis, site });
    const ofBot = { ...botVariables(slack), ...phone.variables };
    const ofWorker = {
      KEYBUZZ_KNOWN_HOSTS: site.knownHostsFile,
      KEYBUZZ_SSH_KEY: site.keyFile,
      KEYBUZZ_SSH_PORT: String(hosts.port),
      KEYBUZZ_UNREACHABLE_MS: UNREACHABLE_MS,
      KEYBUZZ_MONITOR_MS: MONITOR_MS,
      KEYBUZZ_CREDENTIALS: site.credentialsDirectory,
      KEYBUZZ_IMPORT: site.importDirectory,
      HCLOUD_TOKEN: hetzner.token,
      HCLOUD_ENDPOINT: hetzner.endpoint,
    };
    const startingBot = startProgram({
      name: 'bot',
      logFile: site.logFile('bot'),
      environment: { ...shared, ...ofBot, REDIS_URL: toBotUrl(redis.url) },
    });
    const startingWorker = startRestartable({
      name: 'worker',
      logFile: site.logFile('worker'),
      environment: { ...shared, ...ofWorker },
    });
    closers.push(async () => {
      const started = await Promise.allSettled([startingBot, startingWorker]);
      for (const result of started) if (result.status === 'fulfilled') await result.value.stop();
    });
    const [bot, worker] = await Promise.all([startingBot, startingWorker]);
    const failed = Promise.race([bot.failed, worker.failed]);
    failed.catch(() => undefined);
    return {
      slack,
      hosts,
      redis,
      worker,
      site,
      hetzner,
      variables: { ...shared, ...ofBot, ...ofWorker },
      failed,
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}
