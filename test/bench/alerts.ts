import { setTimeout as sleep } from 'node:timers/promises';
import type { LiveDeployment } from '../fleet/deployment.ts';
import { until } from '../fleet/host/process.ts';
import { findMessages, readable } from '../helpers/slack/messages.ts';
import type { Bench } from './bench.ts';
import { attachVolumes, DISTURBANCES } from './failover/disturbances.ts';
import { TUNED_ENGINES, type TunedEngine } from './failover/engines.ts';
import { setUp, untilReady } from './failover/kill.ts';
import { computeSpread } from './stats.ts';

/** The default of KEYBUZZ_MONITOR_MS. */
const INTERVAL_MS = 30_000;
const KILLS = 10;
const DISTURBED_MINUTES = 12;
const TIMEOUT_MS = 300_000;

const readAlert = async (real: LiveDeployment, subject: string) => (await real.alerts.subject(subject)).alert;

/** Starts the monitor without its memory, since a node that is killed ten times would count as flapping. Waits for a round. */
async function startMonitor(real: LiveDeployment, { module }: TunedEngine) {
  await (await real.start('worker', { KEYBUZZ_MONITOR: 'off' })).end('SIGTERM');
  const since = new Date().toISOString();
  const worker = await real.start('worker', { KEYBUZZ_MONITOR: module });
  await until('a round of the monitor', TIMEOUT_MS, async () =>
    (await real.alerts.latestResults()).find(({ at }) => at > since),
  );
  return worker;
}

/** Kills the primary this long after a round. Returns the seconds until the alert is in Slack. */
async function measureKill(real: LiveDeployment, engine: TunedEngine, delayMs: number): Promise<number> {
  const host = await engine.nextHost(real);
  const monitor = await startMonitor(real, engine);
  await sleep(delayMs);
  if ((await readAlert(real, engine.module)) !== undefined) throw new Error('An alert is open before the kill.');
  const start = performance.now();
  await real.fleet.killUnit(host, engine.unit);
  const { id } = await until('an alert', TIMEOUT_MS, () => readAlert(real, engine.module));
  await real.slack.waitFor(() => findMessages(real.slack, id).length > 0, TIMEOUT_MS, id);
  const seconds = (performance.now() - start) / 1000;
  await monitor.end('SIGTERM');
  await real.fleet.reviveUnit(host, engine.unit);
  await untilReady(real, engine);
  return seconds;
}

/** The texts of the alerts in Slack during all disturbances at once, each edit on its own. */
async function collectAlerts(real: LiveDeployment, engine: TunedEngine, ms: number): Promise<string[]> {
  await startMonitor(real, engine);
  const texts = new Set<string>();
  const end = performance.now() + ms;
  const watching = until(
    'the end of the disturbances',
    2 * ms,
    async () => {
      for (const subject of [engine.module, 'hosts']) {
        const alert = await readAlert(real, subject);
        const [message] = alert === undefined ? [] : findMessages(real.slack, alert.id);
        if (message !== undefined) texts.add(readable(message));
      }
      return performance.now() > end || undefined;
    },
    500,
  );
  await Promise.all([DISTURBANCES['all at once']?.(real.fleet, engine.servers, ms), watching]);
  return [...texts];
}

const defineBench = (engine: TunedEngine): Bench => ({
  name: `alerts-${engine.name}`,
  hosts: engine.hosts,
  async run({ isFull, rounds, directory, progress }) {
    const [kills, minutes] = isFull ? [KILLS, DISTURBED_MINUTES] : [rounds, rounds];
    const real = await engine.open();
    try {
      await attachVolumes(real.fleet, engine.servers, directory);
      await setUp(real, engine);
      const seconds: number[] = [];
      for (let kill = 0; kill < kills; kill += 1) {
        seconds.push(await measureKill(real, engine, ((kill + 0.5) / kills) * INTERVAL_MS));
        progress(`kill ${kill + 1}: ${seconds.at(-1)?.toFixed(1)} s`);
      }
      const alerts = await collectAlerts(real, engine, minutes * 60_000);
      for (const text of alerts) progress(text);
      const down = alerts.filter((text) => /\b(?:down|unreachable)\b/.test(text.replace('slows down', '')));
      return [
        { what: 'from the kill to the alert in Slack', unit: 's', target: 25, ...computeSpread(seconds) },
        { what: 'disturbed: alerts that say "down"', unit: '', target: 0, ...computeSpread([down.length]) },
        { what: 'disturbed: other alerts and edits', unit: '', ...computeSpread([alerts.length - down.length]) },
      ];
    } finally {
      await real.close();
    }
  },
});

/** Each measures how soon a killed node alerts, and that a disturbed one doesn't: `alerts-redis` and so on. */
export const ALERT_BENCHES: readonly Bench[] = TUNED_ENGINES.filter(({ name }) => name !== 'postgresql-etcd').map(
  defineBench,
);
