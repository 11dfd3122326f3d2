import { expect } from '@jest/globals';
import { pino } from 'pino';
import { createSite, type Site } from '../../sandbox/demo/site.ts';
import { startFleet, type Fleet } from '../../sandbox/fleet/index.ts';
import type { HetznerSandbox } from '../../sandbox/hetzner/index.ts';
import { toBotUrl } from '../../sandbox/redis.ts';
import { startSlackSandbox, type Message, type SlackSandbox } from '../../sandbox/slack/index.ts';
import { startBot } from '../../src/bot/app.ts';
import { buildThread } from '../../src/bot/reporters/run-thread.ts';
import { createExecute } from '../../src/commands/index.ts';
import { parsePolicy } from '../../src/commands/policy/schema.ts';
import { answerRequest, createRemoteExecute } from '../../src/commands/remote.ts';
import { POLICY_VERBS } from '../../src/commands/verbs/index.ts';
import { findApprovers } from '../../src/commands/visibility.ts';
import { parseRedisUrl } from '../../src/config/redis-url.ts';
import { Secret } from '../../src/core/secret.ts';
import { loadInventory } from '../../src/inventory/index.ts';
import type { Closer, RunState } from '../../src/jobs/index.ts';
import { STEP_KINDS } from '../../src/modules/step-kinds.ts';
import { openMonitoredEngine, type MonitoredEngine } from '../../src/monitoring/index.ts';
import { startMonitoringWorker, type MonitoringWorkerSettings } from '../../src/monitoring/worker.ts';
import { openCommandClient, serveRequests } from '../../src/jobs/store/command-channel.ts';
import type { Module } from '../../src/modules/contract/module.ts';
import { assembleScript } from '../../src/modules/index.ts';
import type { JsonReply } from '../../src/terminal/json.ts';
import { runTerminal } from '../../src/terminal/main.ts';
import type { Style } from '../../src/terminal/text.ts';
import { freshPrefix, startRedis } from './redis.ts';
import { buildBotConfig, NO_LIMITS } from './bot-settings.ts';
import { replyKeys, findRootMessages } from './slack/messages.ts';
import { followRuns, isOver, type SlackRuns } from './slack/runs.ts';

const POLICY = `
people:
  olga: { name: Olga Operator, slack: [U0OPERATOR], logins: [olga] }
  anne: { name: Anne Approver, slack: [U0APPROVER], logins: [anne] }
  aldo: { name: Aldo Approver, slack: [U0APPROVER2] }
rules: [{ who: [everyone], verbs: ['*'] }]
approvals:
  disruptive: { approvals: 1, by: [everyone] }
  destructive: { approvals: 2, by: [everyone] }
breakGlass: { by: [everyone] }
`;

const logger = pino({ level: 'silent' });
const PLAIN: Style = { columns: 100, isColour: false, timeZone: 'Europe/Paris' };
const hashScript = (script: string) => assembleScript(script).hash;

/** A file whose upload was lost is searched for during 15 s before it is uploaded again, ms. */
const TIMEOUT_MS = 90_000;

const TOTP_KEY = new Secret('KEYBUZZ_TOTP_KEY', 'of these tests alone, and of nothing else');
/** Short intervals for tests. */
const PARTS = { sweepMs: 200, warn: () => undefined, totpKey: TOTP_KEY };

/** The result of a command in the terminal: its exit code, and the document that `--json` prints. */
export interface Typed {
  exit: number;
  runId: string;
  error: string | undefined;
  reply:
    | (Pick<Extract<JsonReply['reply'], { kind: 'started' }>, 'checklist'> & { state?: RunState; secret?: string })
    | undefined;
}

/** A workspace, an engine and a worker, on a platform that several setups share. */
export interface Setup extends SlackRuns {
  slack: SlackSandbox;
  engine: MonitoredEngine;
  /** Starts a bot with its own engine, as in its own process. */
  openBot(): Promise<Closer>;
  /** Types a command in install-01's terminal. */
  type(login: string, ...args: string[]): Promise<Typed>;
  /** Stops the worker wherever it is, and starts another one. */
  replaceWorker(): Promise<void>;
  /** Waits until the run has ended and all of its messages are there, once each; resolves to the run's own. */
  reportedInFull(runId: string): Promise<Message>;
  close: Closer;
}

/** A Redis, and simulations of all the platform's hosts. */
export interface Platform {
  fleet: Fleet;
  inventoryFile: string;
  site: Site;
  /** With `hetzner`, the worker gets the project's token. */
  openSetup(hetzner?: HetznerSandbox, monitor?: MonitoringWorkerSettings['monitor']): Promise<Setup>;
  close: Closer;
}

/** Short intervals, because the simulated project is fast. */
function buildHcloudSettings({ token, endpoint }: HetznerSandbox) {
  const pace = { retryMs: 20, pollMs: 10, apiTimeoutMs: 20_000 };
  return { token: new Secret('HCLOUD_TOKEN', token), endpoint, pace };
}

/** Bot, worker, terminal and Redis are real, in this process; only the Slack workspace and the hosts are simulated. */
export async function openPlatform(modules: readonly Module[], morePolicy = ''): Promise<Platform> {
  const site = createSite();
  const inventory = loadInventory(site.inventoryFile);
  const known = {
    modules: modules.map(({ name }) => name),
    hosts: inventory.hosts.map(({ name }) => name),
    verbs: POLICY_VERBS,
  };
  const policy = parsePolicy(POLICY + morePolicy, 'policy.yaml', known);
  const redis = await startRedis();
  const hosts = site.hosts.map((host) => ({ ...host, pace: 0 }));
  const fleet = await startFleet({ hosts, authorizedKey: site.publicKey });
  site.pinHosts(fleet.knownHosts);
  const endpoint = parseRedisUrl(redis.url);
  const approvers = (state: RunState) => findApprovers(policy, state);

  async function openSetup(hetzner?: HetznerSandbox, monitor?: MonitoringWorkerSettings['monitor']): Promise<Setup> {
    const closers: Closer[] = [];
    const prefix = freshPrefix();
    const slack = await startSlackSandbox();
    closers.push(() => slack.close());
    const engine = openMonitoredEngine({ endpoint, prefix, ...PARTS });
    closers.push(() => engine.close());
    const open = () =>
      startMonitoringWorker({
        endpoint,
        prefix,
        inventory,
        modules,
        stepKinds: STEP_KINDS,
        assemble: assembleScript,
        ...PARTS,
        ssh: { keyFile: site.keyFile, agentSocket: undefined, port: fleet.port },
        knownHostsFile: site.knownHostsFile,
        credentialsDirectory: site.credentialsDirectory,
        importDirectory: site.importDirectory,
        leaseMs: 1000,
        unreachableMs: 5000,
        ...(monitor && { monitor }),
        ...(hetzner === undefined ? {} : { hcloud: buildHcloudSettings(hetzner) }),
      });
    let worker = await open();
    closers.push(() => worker.close());
    const execute = createExecute({ engine, inventory, policy: () => policy, modules, hashScript });
    closers.push(serveRequests({ endpoint, prefix, ...PARTS }, (request) => answerRequest(execute, logger, request)));
    let typed = 0;
    const runs = followRuns({ slack, engine, defaultTimeoutMs: TIMEOUT_MS });
    return {
      ...runs,
      slack,
      engine,
      async openBot() {
        const asBot = { endpoint: parseRedisUrl(toBotUrl(redis.url)), prefix };
        const botEngine = openMonitoredEngine({ ...asBot, ...PARTS });
        const workers = openCommandClient(asBot);
        const stop = await startBot({
          config: buildBotConfig(slack),
          engine: botEngine,
          execute: createRemoteExecute(workers),
          findApprovers: approvers,
          logger,
          limits: NO_LIMITS,
        });
        const close = async () => {
          await stop();
          workers.close();
          await botEngine.close();
        };
        closers.push(close);
        return close;
      },
      async type(login, ...args) {
        const written: string[] = [];
        const interaction = `${prefix}-${(typed += 1)}`;
        const exit = await runTerminal([...args, '--json'], {
          execute: (text) => execute(text, { identity: { via: 'terminal', login }, channel: '', interaction }),
          engine,
          findApprovers: approvers,
          write: (text) => written.push(text),
          writeError: (text) => written.push(text),
          style: PLAIN,
          signal: new AbortController().signal,
        });
        const { reply, error } = JSON.parse(written.join('')) as { reply?: Typed['reply']; error?: { code: string } };
        return { exit, runId: reply?.state?.runId ?? '', error: error?.code, reply };
      },
      async replaceWorker() {
        await worker.close();
        worker = await open();
      },
      async reportedInFull(runId) {
        await runs.when({ runId }, isOver);
        const replies = buildThread(runId, await engine.events(runId), approvers);
        expect(replyKeys(slack, runId, replies)).toEqual(replies.map(({ key }) => key));
        const [root, ...others] = findRootMessages(slack, runId);
        if (root === undefined || others.length > 0) throw new Error(`${others.length} other messages of run ${runId}`);
        return root;
      },
      async close() {
        for (const close of closers.splice(0).reverse()) await close();
      },
    };
  }

  return {
    fleet,
    inventoryFile: site.inventoryFile,
    site,
    openSetup,
    async close() {
      await fleet.close();
      await redis.stop();
      site.remove();
    },
  };
}
