import type { Message } from '../../../sandbox/slack/index.ts';
import { parseRedisUrl } from '../../../src/config/redis-url.ts';
import { CHECK_RULE } from '../../../src/monitoring/alerts/alarm-rules.ts';
import {
  openMonitoredEngine,
  type Alert,
  type AlertEvent,
  type MonitoredEngine,
} from '../../../src/monitoring/index.ts';
import type { Module } from '../../../src/modules/contract/module.ts';
import type { Started } from '../../helpers/deployment.ts';
import { keyIn, readable, findRootMessages } from '../../helpers/slack/messages.ts';
import type { LiveDeployment } from '../deployment.ts';

/** The monitor's interval for each module, ms. */
const EVERY_MS = 3_000;
const MONITOR = { KEYBUZZ_MONITOR: 'postgresql,redis', KEYBUZZ_MONITOR_MS: String(EVERY_MS) };

/** Time from the failed check to the post: a wake-up, and Slack's limit of one post a second. */
const REPORT_MS = 3_000;

/** Timeout for what has no promised time, such as a recovery or a run. */
const TIMEOUT_MS = 120_000;

/** An alert as it was opened. */
export interface Opened {
  id: string;
  message: Message;
  /** Time from the fault to the post. */
  tookMs: number;
  /** Duration of one round of the module's checks during the fault. */
  roundMs: number;
}

/** Two deployed modules, and a monitor that starts on demand. */
export interface Watched extends LiveDeployment {
  engine: MonitoredEngine;
  /** Kills the process and starts another of its kind; the new worker monitors the modules. */
  restart(kind: 'bot' | 'worker'): Promise<void>;
  /** Injects a fault and waits for the subject's next alert in the channel. Also times a round of `module`'s checks. */
  injectFault(subject: string, module: Module, make: () => Promise<unknown>): Promise<Opened>;
  /** Waits until the alert's message has this text or button. */
  untilShown(opened: Opened, what: string | RegExp): Promise<Message>;
  /** Waits until its message shows it as resolved, and returns the alert. */
  untilResolved(opened: Opened): Promise<Alert>;
  /** IDs of the alerts in the channel, in order, once for each message. */
  posted(): string[];
  /** Changes of these kinds, of all alerts so far. */
  changes(...types: AlertEvent['type'][]): Promise<AlertEvent[]>;
}

/** The longest time for `rounds` rounds of checks: one starts each interval, or when the previous one ends. */
function roundsMs(rounds: number, roundMs: number): number {
  return rounds * Math.max(EVERY_MS, roundMs);
}

/** The deadline for an alert's post: N intervals, and one round of checks. */
export function dueMs({ roundMs }: Opened): number {
  return roundsMs(CHECK_RULE.bad, roundMs) + roundMs + REPORT_MS;
}

/** The deadline for an alert to resolve, which takes several passing rounds in a row. */
export function recoveredMs({ roundMs }: Opened): number {
  return roundsMs(CHECK_RULE.bad, roundMs) + roundMs;
}

function watchMonitor(
  real: LiveDeployment,
  engine: MonitoredEngine,
): Pick<Watched, 'injectFault' | 'untilShown' | 'untilResolved' | 'posted' | 'changes'> {
  const { slack } = real;
  const ofAlerts = () => slack.messages('#ops').filter((message) => keyIn(message).key.startsWith('alert-'));

  async function timeRound(module: Module): Promise<number> {
    const start = performance.now();
    await real.ask(module);
    return performance.now() - start;
  }
  const untilShown: Watched['untilShown'] = ({ id }, what) => {
    const holds = (text: string) => (typeof what === 'string' ? text.includes(what) : what.test(text));
    const find = () => findRootMessages(slack, id).find((one) => holds(readable(one)));
    return slack.waitFor(find, TIMEOUT_MS, `${id}: ${what.toString()}`);
  };
  return {
    async injectFault(subject, module, make) {
      const id = `${subject}-${(await engine.alerts.subject(subject)).opened + 1}`;
      // A lost connection takes longer to notice than a refused one.
      await real.ask(module);
      await make();
      const atMs = Date.now();
      const [message, roundMs] = await Promise.all([
        slack.waitFor(() => ofAlerts().find((one) => keyIn(one).run === id), TIMEOUT_MS, `the alert ${id}`),
        timeRound(module),
      ]);
      return { id, message, tookMs: Number(message.ts) * 1000 - atMs, roundMs };
    },
    untilShown,
    async untilResolved(opened) {
      await untilShown(opened, 'Resolved after');
      return engine.alerts.alert(opened.id);
    },
    posted: () => ofAlerts().map((message) => keyIn(message).run),
    async changes(...types) {
      return (await engine.alerts.events(10_000)).filter(({ type }) => types.includes(type));
    },
  };
}

/** Adds to a deployment what follows its monitor. Nothing is monitored before the worker is restarted. */
export function watchDeployment(real: LiveDeployment): Watched {
  const endpoint = parseRedisUrl(real.redis.url);
  const engine = openMonitoredEngine({ endpoint, prefix: 'keybuzz', sweepMs: 500, warn: () => undefined });
  const running: Record<'bot' | 'worker', Started> = { bot: real.bot, worker: real.worker };
  return {
    ...real,
    ...watchMonitor(real, engine),
    engine,
    async restart(kind) {
      await running[kind].end('SIGKILL');
      running[kind] = await real.start(kind, kind === 'worker' ? MONITOR : {});
    },
    async close() {
      await engine.close();
      await real.close();
    },
  };
}
