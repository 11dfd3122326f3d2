import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { toBotUrl } from '../../sandbox/redis.ts';
import { startSlackSandbox, type SlackSandbox } from '../../sandbox/slack/index.ts';
import { parseRedisUrl } from '../../src/config/redis-url.ts';
import type { RunState } from '../../src/jobs/index.ts';
import { openMonitoredEngine, type MonitoredEngine } from '../../src/monitoring/index.ts';
import type { EventBody } from '../../src/jobs/run/events.ts';
import { startRedis, type PrivateRedis } from './redis.ts';
import { followRuns, type SlackRuns } from './slack/runs.ts';

const ROOT = join(import.meta.dirname, '../..');
/** Anything that takes longer is stuck, even on a busy machine. */
const TIMEOUT_MS = 600_000;

/** Permissions of the sandbox workspace's people: one operator, two approvers, one reader. */
export const POLICY = `
roles: { operator: {}, approver: {}, reader: {} }
people:
  olga: { name: Olga Operator, slack: [U0OPERATOR], logins: [olga], roles: [operator] }
  anne: { name: Anne Approver, slack: [U0APPROVER], roles: [approver] }
  aldo: { name: Aldo Approver, slack: [U0APPROVER2], roles: [approver] }
  victor: { name: Victor Viewer, slack: [U0VIEWER], roles: [reader] }
rules:
  - { who: [everyone], verbs: [status, inventory, plan, runs, logs, services] }
  - { who: [operator], verbs: [deploy, validate, enroll] }
approvals:
  disruptive: { approvals: 1, by: [approver, operator] }
  destructive: { approvals: 2, by: [approver] }
`;

export interface DeploymentOptions {
  inventoryFile: string;
  knownHostsFile: string;
  sshKeyFile: string;
  sshPort?: number;
  /** Imported credentials: file name in the credentials directory -> its text. */
  credentials?: Record<string, string>;
  /** Additional environment of both processes, for example short leases. */
  environment?: Record<string, string>;
  /** Runs instead of the built `keybuzz worker`, with the same environment. */
  workerCommand?: string[];
  /** Default: a single server. */
  openRedis?: () => Promise<PrivateRedis>;
}

/** A bot or worker process of the built program. */
export interface Started {
  kind: 'bot' | 'worker';
  pid: number;
  /** Its output so far, stdout and stderr. */
  output(): string;
  /** Sends the signal; resolves to the exit code (null: killed) when the process has ended. */
  end(signal: NodeJS.Signals): Promise<number | null>;
}

/** A sandbox workspace, a private Redis, and real bot and worker processes. */
export interface Deployment extends SlackRuns {
  slack: SlackSandbox;
  redis: PrivateRedis;
  alerts: MonitoredEngine['alerts'];
  directory: string;
  credentialsDirectory: string;
  knownHostsFile: string;
  buildEnvironment(kind: 'bot' | 'worker'): Record<string, string>;
  /** Resolves when the process is ready. `more` is additional environment for this process. */
  start(kind: 'bot' | 'worker', more?: Record<string, string>): Promise<Started>;
  /** The output of all processes. */
  logs(): string;
  /** What has happened in a run so far. */
  events(run: Pick<RunState, 'runId'>): Promise<EventBody[]>;
  close(): Promise<void>;
}

function launch(kind: Started['kind'], command: string[], environment: Record<string, string>) {
  const [program = '', ...args] = command;
  const child = spawn(program, args, { env: environment, stdio: ['ignore', 'pipe', 'pipe'] });
  const written: string[] = [];
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => written.push(chunk.toString()));
  const exited = once(child, 'exit') as Promise<[number | null, NodeJS.Signals | null]>;
  const started: Started = {
    kind,
    pid: child.pid ?? 0,
    output: () => written.join(''),
    async end(signal) {
      if (child.exitCode === null && child.signalCode === null) child.kill(signal);
      const [code] = await exited;
      return code;
    },
  };
  return { child, started, exited };
}

/** Resolves when the process prints {"msg":"ready"}; rejects with its output if it ends first or takes too long. */
async function untilReady(child: ChildProcess, started: Started): Promise<void> {
  if (child.stdout === null) throw new Error('no stdout');
  const lines = createInterface({ input: child.stdout });
  const ready = new Promise<'ready'>((resolve) => {
    lines.on('line', (line) => {
      if (line.includes('"msg":"ready"')) resolve('ready');
    });
  });
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<'late'>((resolve) => {
    timer = setTimeout(() => resolve('late'), TIMEOUT_MS);
  });
  const first = await Promise.race([ready, late, once(child, 'exit').then(() => 'ended' as const)]);
  clearTimeout(timer);
  if (first !== 'ready') throw new Error(`${started.kind} did not get ready (${first}):\n${started.output()}`);
}

/** Opens a deployment. `start` starts its processes. */
export async function openDeployment(options: DeploymentOptions): Promise<Deployment> {
  const directory = await mkdtemp(join(tmpdir(), 'keybuzz-deployment-'));
  const policyFile = join(directory, 'policy.yaml');
  await writeFile(policyFile, POLICY);
  const credentialsDirectory = join(directory, 'credentials');
  await mkdir(credentialsDirectory, { mode: 0o700 });
  for (const [name, text] of Object.entries(options.credentials ?? {})) {
    await writeFile(join(credentialsDirectory, name), text, { mode: 0o600 });
  }
  const redis = await (options.openRedis ?? startRedis)();
  const slack = await startSlackSandbox();
  const endpoint = parseRedisUrl(redis.url);
  const engine = openMonitoredEngine({ endpoint, prefix: 'keybuzz', sweepMs: 500, warn: () => undefined });
  const temporary = join(directory, 'tmp');
  await mkdir(temporary);
  const processes: Started[] = [];
  const shared: Record<string, string> = {
    PATH: process.env.PATH ?? '',
    TMPDIR: temporary,
    KEYBUZZ_INVENTORY: options.inventoryFile,
    KEYBUZZ_POLICY: policyFile,
    KEYBUZZ_SSH_PORT: `${options.sshPort ?? 22}`,
    KEYBUZZ_LEASE_MS: '1000',
    KEYBUZZ_SWEEP_MS: '500',
    // Its alerts would appear between the messages that tests look for.
    KEYBUZZ_MONITOR: 'off',
    KEYBUZZ_OPS_CHANNEL: 'C0OPS',
    ...options.environment,
  };
  const own = {
    bot: {
      REDIS_URL: toBotUrl(redis.url),
      SLACK_BOT_TOKEN: slack.botToken,
      SLACK_APP_TOKEN: slack.appToken,
      SLACK_API_URL: slack.apiUrl,
    },
    worker: {
      REDIS_URL: redis.url,
      KEYBUZZ_SSH_KEY: options.sshKeyFile,
      KEYBUZZ_KNOWN_HOSTS: options.knownHostsFile,
      KEYBUZZ_CREDENTIALS: credentialsDirectory,
    },
  };
  const buildEnvironment = (kind: Started['kind']) => ({ ...shared, ...own[kind] });
  const program = (kind: Started['kind']) => [process.execPath, join(ROOT, 'dist/cli.js'), kind];

  return {
    slack,
    redis,
    alerts: engine.alerts,
    directory,
    credentialsDirectory,
    knownHostsFile: options.knownHostsFile,
    buildEnvironment,
    async start(kind, more = {}) {
      const command = kind === 'worker' && options.workerCommand !== undefined ? options.workerCommand : program(kind);
      const { child, started } = launch(kind, command, { ...buildEnvironment(kind), ...more });
      processes.push(started);
      await untilReady(child, started);
      return started;
    },
    logs: () => processes.map((one) => one.output()).join(''),
    ...followRuns({ slack, engine, defaultTimeoutMs: TIMEOUT_MS }),
    async events({ runId }) {
      return (await engine.events(runId)).map(({ body }) => body);
    },
    async close() {
      await Promise.all(processes.map((one) => one.end('SIGKILL')));
      await engine.close();
      await slack.close();
      await redis.stop();
      await rm(directory, { recursive: true, force: true });
    },
  };
}
