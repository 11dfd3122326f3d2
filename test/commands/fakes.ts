import { join } from 'node:path';
import { parsePolicy, type Policy } from '../../src/commands/policy/schema.ts';
import { POLICY_VERBS } from '../../src/commands/verbs/index.ts';
import { CommandError, RefusedError } from '../../src/core/errors.ts';
import { loadInventory, select } from '../../src/inventory/index.ts';
import { newSubject, type SubjectState } from '../../src/monitoring/alerts/state.ts';
import { notFrozen } from '../../src/jobs/approvals/change-freeze.ts';
import type { Decision } from '../../src/jobs/approvals/decisions.ts';
import type { MonitoredEngine } from '../../src/monitoring/index.ts';
import type { LockInfo } from '../../src/jobs/locks/locks.ts';
import type { StartRequest, RunEvent } from '../../src/jobs/run/events.ts';
import { applyEvent } from '../../src/jobs/run/reduce.ts';
import type { RunState } from '../../src/jobs/run/state.ts';
import type { Module, Operation } from '../../src/modules/contract/module.ts';

export const inventory = loadInventory(join(import.meta.dirname, '..', '..', 'inventory', 'servers.tsv'));

/** Contains the script's name, so that a test sees it in the plan. */
export const hashScript = (script: string) => `hash of ${script}`;

function module(name: string, number: number, stack: string, verbs: readonly string[]): Module {
  const hosts: Module['hosts'] = (of) => select(of, { stack });
  const operation =
    (verb: string): Operation =>
    (of) => [
      {
        kind: 'script',
        id: 'install',
        title: `Install ${name}`,
        risk: 'disruptive',
        mode: 'change',
        script: `${name}/${verb}.sh`,
        scriptHash: '',
        order: 'one-by-one',
        work: hosts(of).map((host) => ({ host: host.name, inputs: {} })),
        timeoutSeconds: 60,
        gateSeconds: 0,
      },
    ];
  return {
    name,
    number,
    title: `The ${name} module`,
    requires: [],
    operations: Object.fromEntries(verbs.map((verb) => [verb, operation(verb)])),
    locks: [name, 'haproxy', name],
    credentials: [],
    hosts,
    probes: () => [],
    guard: () => Promise.resolve(),
    assess: () => [],
    checks: [
      {
        id: 'alive',
        title: 'It responds',
        failure: 'It does not respond',
        criterion: 'PING gives PONG',
      },
    ],
  };
}

export const redis = module('redis', 4, 'redis-sentinel', ['deploy', 'failover', 'drill', 'validate', 'remove']);
export const postgresql = module('postgresql', 3, 'patroni-node', ['deploy']);
export const modules = [postgresql, redis];
export const known = {
  modules: modules.map(({ name }) => name),
  hosts: inventory.hosts.map(({ name }) => name),
  verbs: POLICY_VERBS,
};

export const POLICY = `
roles:
  admin: {}
  operator: { summary: daily work }
  reader: {}
people:
  olga: { name: Olga Petit, slack: [U0OLGA], logins: [olga], roles: [operator] }
  andre: { name: André Roy, slack: [U0ANDRE], logins: [andre], roles: [operator, admin] }
  ada: { name: Ada Blanc, slack: [U0ADA], roles: [admin] }
  rita: { name: Rita Brun, slack: [U0RITA], roles: [reader] }
  rob: { name: Rob Noir, slack: [U0ROB] }
rules:
  - { who: [reader, operator, admin], verbs: [status, inventory, plan, runs, logs] }
  - { who: [operator], verbs: [deploy, validate, failover, lock, unlock], modules: [redis] }
  - { who: [admin], verbs: [deploy, enroll, drill, unlock --force, lock, ack] }
  - { who: [rob], verbs: [status, enroll, deploy], modules: [redis], hosts: [redis-*] }
approvals:
  disruptive: { approvals: 1, by: [admin, olga], expiresAfter: 30m }
  destructive: { approvals: 2, by: [admin] }
  overrides:
    - { risk: disruptive, modules: [postgresql], approvals: 2, by: [admin] }
`;

export const policy: Policy = parsePolicy(POLICY, 'policy.yaml', known);

/** An engine in memory, without Redis, with what commands/ needs. */
export interface FakeEngine extends MonitoredEngine {
  started: StartRequest[];
  requestApproval(runId: string): void;
  pause(runId: string): void;
  decisions: { what: string; decision: Decision & { reason?: string } }[];
}

const IDS = ['lusab-babad', 'gutih-tugad', 'mabif-hivob', 'kivop-zarun'];

/** The alerts as commands/ uses them: none is open, and silences are stored. */
function fakeAlerts(): MonitoredEngine['alerts'] {
  const subjects = new Map<string, SubjectState>();
  const unused = () => {
    throw new Error('commands/ does not use this');
  };
  const of = (name: string) => subjects.get(name) ?? newSubject(name);
  return {
    open: () => Promise.resolve([...subjects.values()]),
    subject: (name) => Promise.resolve(of(name)),
    alert: unused,
    events: unused,
    tick: unused,
    consume: unused,
    subjects: unused,
    feed: ({ subject }) => Promise.resolve(newSubject(subject)),
    poll: unused,
    acknowledge: (name) =>
      Promise.reject(new CommandError(`Nothing alerts under ${name}.`, { code: 'KEYBUZZ_ALERT_UNKNOWN', fix: '' })),
    silence(name, { person, seconds, reason, mayBeQuiet }) {
      if (!mayBeQuiet) return Promise.reject(new CommandError('No.', { code: 'KEYBUZZ_ALERT_UNKNOWN', fix: '' }));
      const [at, until] = [0, seconds * 1000].map((ms) => new Date(ms).toISOString());
      const subject = { ...of(name), silence: { person, at: at ?? '', until: until ?? '', reason } };
      subjects.set(name, subject);
      return Promise.resolve(subject);
    },
    unsilence(name) {
      subjects.delete(name);
      return Promise.resolve(newSubject(name));
    },
    latestResults: () => Promise.resolve([]),
    pager: { register: unused, record: unused, warning: () => Promise.resolve('') },
    checkWritable: unused,
    monitored: () => Promise.resolve([{ module: 'redis', everyMs: 30_000 }]),
    messageRefs: { load: unused, save: unused },
  };
}

export function fakeEngine(): FakeEngine {
  const logs = new Map<string, RunEvent[]>();
  const started: StartRequest[] = [];
  const decisions: FakeEngine['decisions'] = [];

  function getState(runId: string): RunState {
    const events = logs.get(runId);
    const state = events?.reduce<RunState | undefined>((so, event) => applyEvent(runId, so, event), undefined);
    if (state !== undefined) return state;
    throw new CommandError(`There is no run ${runId}.`, { code: 'KEYBUZZ_NO_RUN', fix: '' });
  }

  const decide = (what: string) => (decision: Decision & { reason?: string }) => {
    const state = getState(decision.runId);
    if ((what === 'approve' || what === 'reject') && state.person.id === decision.person.id) {
      throw new RefusedError('The requester does not count.', { code: 'KEYBUZZ_OWN_RUN', fix: '' });
    }
    decisions.push({ what, decision });
    return Promise.resolve(state);
  };
  const held = new Map<string, LockInfo>();
  const unused = () => {
    throw new Error('commands/ does not use this');
  };

  return {
    started,
    decisions,
    requestApproval(runId) {
      const body = { type: 'approval.requested', approval: `${runId}-1`, previewHash: '', expiresAt: '2999' } as const;
      logs.get(runId)?.push({ seq: 2, at: '2026-01-01T00:00:00.000Z', previous: 'h1', hash: 'h2', body });
    },
    pause(runId) {
      const body = { type: 'run.paused', reason: '', fix: '' } as const;
      logs.get(runId)?.push({ seq: 2, at: '2026-01-01T00:00:00.000Z', previous: 'h1', hash: 'h2', body });
    },
    startRun(request) {
      const earlier = started.findIndex(({ interaction }) => interaction === request.interaction);
      if (earlier >= 0) return Promise.resolve({ state: getState(IDS[earlier] ?? ''), duplicate: true });
      started.push(request);
      const runId = IDS[started.length - 1] ?? '';
      const body = { type: 'run.requested' as const, ...request };
      logs.set(runId, [{ seq: 1, at: '2026-01-01T00:00:00.000Z', previous: '', hash: 'h1', body }]);
      return Promise.resolve({ state: getState(runId), duplicate: false });
    },
    exclusively: (_, work) => work(),
    approve: decide('approve'),
    reject: decide('reject'),
    cancel: decide('cancel'),
    resume: decide('resume'),
    abandon: decide('abandon'),
    review: decide('review'),
    unreviewed: () => Promise.resolve([]),
    totp: {
      check: () => Promise.resolve(),
      enroll: () => Promise.resolve({ uri: 'otpauth://totp/KeyBuzz', secret: 'GEZDGNBV' }),
      confirm: () => Promise.resolve(),
      forget: () => Promise.resolve(),
      listLocked: unused,
    },
    record: () => Promise.resolve(),
    recordPolicy: () => Promise.resolve(),
    audit: {
      entries: () => Promise.resolve({ entries: [], more: 0 }),
      lines: () => Promise.resolve({ lines: [], isCut: false }),
      verify: unused,
    },
    frozen: () => Promise.resolve(undefined),
    freeze: (person, reason) => Promise.resolve({ person, reason, at: '2026-01-01T00:00:00.000Z' }),
    unfreeze: () => Promise.reject(notFrozen()),
    run: (runId) => new Promise((resolve) => resolve(getState(runId))),
    events: (runId) => Promise.resolve(logs.get(runId) ?? []),
    firstBrokenEvent: () => Promise.resolve(undefined),
    runs: ({ limit }) => Promise.resolve([...logs.keys()].map(getState).reverse().slice(0, limit)),
    adopted: () => Promise.resolve([]),
    management: () => Promise.resolve('adopted'),
    knownNames: () => Promise.resolve([]),
    sendHello: () => Promise.resolve(false),
    hasWorker: () => Promise.resolve(true),
    output: (runId, step, host) => Promise.resolve(`${runId} ${step} ${host}`),
    locks: () => Promise.resolve([...held.values()]),
    lock(lock, { person, reason }) {
      const since = '2026-01-01T00:00:00.000Z';
      const info: LockInfo = {
        lock,
        run: '',
        ownerId: person.id,
        owner: person.name,
        reason,
        since,
        fence: 1,
        queue: [],
      };
      held.set(lock, info);
      return Promise.resolve(info);
    },
    unlock(lock) {
      held.delete(lock);
      return Promise.resolve();
    },
    watch: unused,
    prepareInteractions: unused,
    persistInteraction: unused,
    throttle: () => Promise.resolve(0),
    consumeInteractions: unused,
    consumeReports: unused,
    messageRefs: { load: unused, save: unused },
    alerts: fakeAlerts(),
    digests: {
      proofs: () => Promise.resolve([]),
      consume: unused,
      messageRefs: { load: unused, save: unused },
    },
    nowMs: Date.now,
    ping: () => Promise.resolve(),
    close: () => Promise.resolve(),
  };
}
