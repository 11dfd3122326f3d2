import { pino } from 'pino';
import { defaultUsers } from '../../sandbox/slack/defaults.ts';
import { startSlackSandbox, type Message, type SandboxOptions } from '../../sandbox/slack/index.ts';
import type { LimitMode } from '../../sandbox/slack/limits.ts';
import { startBot, type BotParts } from '../../src/bot/app.ts';
import { SLACK_LIMITS } from '../../src/bot/connection/rate-limits.ts';
import { createExecute } from '../../src/commands/index.ts';
import { findOnCall } from '../../src/commands/on-call.ts';
import { parsePolicy, type AlertPolicy } from '../../src/commands/policy/schema.ts';
import { POLICY_VERBS } from '../../src/commands/verbs/index.ts';
import { findApprovers, findRights } from '../../src/commands/visibility.ts';
import { gatherDigest } from '../../src/commands/digest.ts';
import { parseRedisUrl } from '../../src/config/redis-url.ts';
import { openAlerts } from '../../src/monitoring/alerts/alerts.ts';
import { CHECK_RULE, type Observation } from '../../src/monitoring/alerts/alarm-rules.ts';
import { openBase } from '../../src/jobs/engine.ts';
import {
  openMonitoredEngine,
  type MonitoredEngine,
  startBotMonitoring,
  type DigestTime,
} from '../../src/monitoring/index.ts';
import { assembleScript, MODULES } from '../../src/modules/index.ts';
import { inventory } from '../commands/fakes.ts';
import { until as untilGiven } from '../fleet/host/process.ts';
import { freshPrefix, type PrivateRedis } from '../helpers/redis.ts';
import { buildBotConfig, NO_LIMITS } from '../helpers/bot-settings.ts';
import { keyIn, readable } from '../helpers/slack/messages.ts';

const POLICY = `
roles: { operator: {}, reader: {} }
people:
  olga: { name: Olga Operator, slack: [U0OPERATOR], roles: [operator] }
  anne: { name: Anne Approver, slack: [U0APPROVER], roles: [operator] }
  victor: { name: Victor Viewer, slack: [U0VIEWER], roles: [reader] }
  aldo: { name: Aldo Approver, slack: [U0APPROVER2] }
rules:
  - { who: [operator, reader], verbs: [status, plan, runs, alerts] }
  - { who: [aldo], verbs: [status], modules: [redis] }
  - { who: [operator], verbs: [deploy, failover, ack, silence, unsilence] }
approvals:
  disruptive: { approvals: 1, by: [operator] }
  destructive: { approvals: 2, by: [operator] }
`;

/** In the workspace, but not in the policy. */
const STRANGER = { id: 'U0STRANGER', name: 'stranger', real_name: 'Sam Stranger' };

/** Polls `ask` until it returns something. */
export async function until<T>(ask: () => Promise<T | undefined | false>, what: string): Promise<T> {
  const given = async () => {
    const found = await ask();
    return found === false ? undefined : found;
  };
  return untilGiven(what, 30_000, given, 20);
}

type Answer = Observation['answer'];

/** A workspace and a bot in it; the test itself plays the monitor. */
export async function openAlertBench(
  redis: PrivateRedis,
  {
    alertRules,
    digest,
    limits = 'off',
    workspace = {},
    engineParts = {},
    ...given
  }: Partial<
    Pick<BotParts, 'clock'> & {
      /** In place of the policy's own. */
      alertRules: Partial<AlertPolicy>;
      digest: DigestTime;
      limits: LimitMode;
      workspace: SandboxOptions;
      /** In place of the engine's own. */
      engineParts: Partial<MonitoredEngine>;
    }
  > = {},
) {
  const closers: (() => Promise<void>)[] = [];
  const parts = {
    endpoint: parseRedisUrl(redis.url),
    prefix: freshPrefix(),
    sweepMs: 200,
    warn: () => undefined,
  };
  const slack = await startSlackSandbox({ limits, users: [...defaultUsers(), STRANGER], ...workspace });
  closers.push(() => slack.close());
  const names = {
    modules: MODULES.map(({ name }) => name),
    hosts: inventory.hosts.map(({ name }) => name),
    verbs: POLICY_VERBS,
  };
  const policy = parsePolicy(POLICY, 'policy.yaml', names);
  Object.assign(policy.alerts, alertRules);
  const base = openBase(parts);
  closers.push(base.close);
  await base.store.clock.sync();
  const store = openAlerts(base.store, base.queues, parts.warn);
  const log: string[] = [];
  const logger = pino({ level: 'warn' }, { write: (line: string) => void log.push(line) });

  const startOne = async () => {
    const engine = { ...openMonitoredEngine(parts), ...engineParts };
    const hashScript = (script: string) => assembleScript(script).hash;
    const stop = await startBot({
      config: { ...buildBotConfig(slack), digest },
      engine,
      execute: createExecute({ engine, inventory, policy: () => policy, modules: MODULES, hashScript }),
      findApprovers: (state) => findApprovers(policy, state),
      findOnCall: (subject) => findOnCall(policy, subject, { modules: MODULES, inventory }),
      logger,
      limits: limits === 'off' ? NO_LIMITS : SLACK_LIMITS,
      findRights: (who) => findRights(policy, who, { modules: MODULES, inventory }),
      ...(digest === undefined ? {} : { gatherDigest: () => gatherDigest(engine, { modules: MODULES, inventory }) }),
      ...given,
    });
    const unwatch = startBotMonitoring({
      engine,
      warn: (what, err) => logger.warn({ err }, what),
      rules: () => policy.alerts,
      everyMs: 100,
    });
    const close = async () => {
      await unwatch();
      await stop();
      await engine.close();
    };
    closers.push(close);
    return { engine, close };
  };
  const { engine, close: closeBot } = await startOne();

  const nowIso = () => new Date(base.store.clock.nowMs()).toISOString();
  /** One round of results of a module's checks. */
  const answer = async (
    subject: string,
    answers: Record<string, Answer>,
    rest: Partial<{ unreachable: string[]; suppressedBy: string }> = {},
  ) => {
    const observations = Object.entries(answers).map(([key, one]): Observation => ({
      key,
      answer: one,
      value: '3',
      text: `${key} says ${one}`,
      severity: 'critical',
    }));
    const input = { unreachable: [], suppressedBy: '', ...rest, observations, isWhole: true, rule: CHECK_RULE };
    await store.apply(subject, { type: 'observed', at: nowIso(), ...input });
  };
  const repeatedly = async (times: number, ...args: Parameters<typeof answer>) => {
    for (let round = 0; round < times; round += 1) await answer(...args);
  };
  const alertMessages = () => slack.messages('#ops').filter((one) => keyIn(one).key.startsWith('alert-'));
  /** The one message of an alert, once it shows this. */
  const message = (id: string, holds: (text: string) => boolean = () => true, timeoutMs = 20_000) =>
    slack.waitFor(
      () => alertMessages().find((one) => keyIn(one).run === id && holds(readable(one))),
      timeoutMs,
      `alert ${id}`,
    );
  return {
    logs: base.store,
    slack,
    engine,
    store,
    prefix: parts.prefix,
    log,
    startOne,
    closeBot,
    answer,
    repeatedly,
    message,
    alertMessages,
    thread: (root: Message) => slack.thread('#ops', root.ts).slice(1),
    async close() {
      for (const close of closers.splice(0).reverse()) await close();
    },
  };
}
