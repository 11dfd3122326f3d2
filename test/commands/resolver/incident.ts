import { createExecute, type Reply } from '../../../src/commands/index.ts';
import { parsePolicy } from '../../../src/commands/policy/schema.ts';
import { CommandError, KeybuzzError } from '../../../src/core/errors.ts';
import type { LatestResults } from '../../../src/monitoring/alerts/latest-results.ts';
import { newSubject, type Alert } from '../../../src/monitoring/alerts/state.ts';
import type { MonitoredEngine } from '../../../src/monitoring/index.ts';
import type { CheckResult, HostService } from '../../../src/modules/contract/checks.ts';
import { isChange } from '../../../src/modules/contract/plan.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { fakeEngine, hashScript, inventory, known } from '../fakes.ts';

const POLICY = parsePolicy(
  `
people:
  olga: { name: Olga, logins: [olga] }
  anne: { name: Anne, logins: [anne] }
  rob: { name: Rob, logins: [rob] }
rules:
  - { who: [olga, anne], verbs: ['*'] }
  - { who: [rob], verbs: [status, failover], modules: [postgresql] }
approvals:
  disruptive: { approvals: 1, by: [olga, anne] }
  destructive: { approvals: 1, by: [olga, anne] }`,
  'policy.yaml',
  known,
);

export const APPS = ['keybuzz/keybuzz-api', 'keybuzz/keybuzz-front', 'chatwoot/chatwoot', 'n8n/n8n'];

/** The port of each service, by the stack of its hosts. */
const PORTS: Record<string, Record<string, number>> = {
  'redis-sentinel': { 'cache-sentinel-1': 26379, 'cache-redis-1': 6379 },
  'patroni-node': { 'etcd.service': 2379, 'patroni.service': 5432, 'pgbouncer.service': 6432 },
  rabbitmq: { 'rabbitmq-server.service': 5672 },
  'mariadb-galera': { 'mariadb.service': 3306 },
  haproxy: { 'haproxy.service': 6379 },
  vault: { vault: 8200, 'x --break-glass now': 1 },
};

function listServices(host: string, stack: string): HostService[] {
  const usual = { host, runtime: 'systemd', state: 'running', isStale: false, image: '', restarts: 0 } as const;
  return Object.entries({ 'ssh.service': 22, ...PORTS[stack] }).map(([name, port]) => ({
    ...usual,
    name,
    ports: [port],
  }));
}

function checked(module: string, result: Partial<CheckResult>): LatestResults {
  const results = [{ check: '', answer: 'pass' as const, value: '', text: '', ...result }];
  return { module, at: '', results, unreachable: [], problem: '' };
}

const RESULTS = [
  checked('redis', { check: 'one-primary', value: 'redis-03' }),
  checked('postgresql', { check: 'one-primary', value: 'db-master-01' }),
  checked('mariadb', { answer: 'fail', stopped: [{ host: 'maria-02', service: 'MariaDB' }] }),
  checked('services', {
    services: Object.fromEntries(inventory.hosts.map(({ name, stack }) => [name, listServices(name, stack)])),
  }),
];

const ALERT = { ...newSubject('mariadb'), alert: { id: 'mariadb-3', checks: {} } as Alert };

/** What a text led to. */
interface Outcome {
  reply?: Reply;
  error?: KeybuzzError;
  /** The command of the run that it started. */
  started?: string;
  /** The commands behind its buttons. */
  offered: string[];
  /** What it has changed or asked to change. */
  changes: string[];
}

/** An engine that notes what it is asked to do, and stays as it is. */
function recording(engine: MonitoredEngine, outcome: Outcome): MonitoredEngine {
  const scratch = fakeEngine();
  const note =
    <Args extends unknown[], Result>(name: string, act: (...args: Args) => Result) =>
    (...args: Args) => {
      const result = act(...args);
      outcome.changes.push(name);
      return result;
    };
  const decide = note('decision', ({ runId }: { runId: string }) => engine.run(runId));
  const onAlert = note('alert', (name: string) => {
    if ([ALERT.alert.id, ...MODULES.map((module) => module.name)].includes(name)) return Promise.resolve(ALERT);
    throw new CommandError(`There is no open alert ${name}.`, { code: 'KEYBUZZ_ALERT_UNKNOWN', fix: '' });
  });
  return {
    ...engine,
    approve: decide,
    reject: decide,
    cancel: decide,
    resume: decide,
    abandon: decide,
    review: decide,
    lock: note('lock', scratch.lock.bind(scratch)),
    unlock: note('unlock', scratch.unlock.bind(scratch)),
    freeze: note('freeze', scratch.freeze.bind(scratch)),
    unfreeze: note('unfreeze', scratch.unfreeze.bind(scratch)),
    startRun(request) {
      outcome.started = request.command;
      if (!request.previewOnly && request.plan.steps.some(isChange)) outcome.changes.push('run');
      return scratch.startRun(request);
    },
    alerts: {
      ...engine.alerts,
      acknowledge: onAlert,
      silence: onAlert,
      unsilence: onAlert,
      feed({ pages }) {
        if (pages === 'at-once') outcome.changes.push('page');
        return Promise.resolve(ALERT);
      },
      open: () => Promise.resolve([ALERT]),
      latestResults: () => Promise.resolve(RESULTS),
    },
  };
}

function execute(engine: MonitoredEngine, text: string, login: string): Promise<Reply> {
  const deps = { engine, inventory, policy: () => POLICY, modules: MODULES, hashScript };
  return createExecute(deps)(text, { identity: { via: 'terminal', login }, channel: '', interaction: text });
}

/**
 * MariaDB is down on maria-02. Anne's run lusab-babad waits for approval, her gutih-tugad is paused, and Olga has just
 * started mabif-hivob. Each text is typed into this same state.
 */
export async function openIncident(): Promise<(text: string, login?: string) => Promise<Outcome>> {
  const engine = { ...fakeEngine(), nowMs: () => Date.UTC(2026, 0), knownNames: () => Promise.resolve(APPS) };
  await execute(engine, 'deploy minio', 'anne');
  engine.requestApproval('lusab-babad');
  await execute(engine, 'deploy rabbitmq', 'anne');
  engine.pause('gutih-tugad');
  await execute(engine, 'release keybuzz-api 1.14.1', 'olga');
  return async (text, login = 'olga') => {
    const outcome: Outcome = { offered: [], changes: [] };
    try {
      const reply = await execute(recording(engine, outcome), text, login);
      const { alternatives = [] } = reply.kind === 'started' ? reply.state.plan : {};
      return { ...outcome, reply, offered: alternatives.map(({ command }) => command) };
    } catch (error) {
      if (!(error instanceof KeybuzzError)) throw error;
      return { ...outcome, error, offered: error.choices.map(({ command }) => command) };
    }
  };
}
