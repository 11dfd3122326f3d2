import type { Change, EventBody, Person, RunEvent } from '../../src/jobs/run/events.ts';
import { applyEvent } from '../../src/jobs/run/reduce.ts';
import type { RunState } from '../../src/jobs/run/state.ts';
import type { Plan } from '../../src/modules/contract/plan.ts';
import { changeStep, buildLog } from '../helpers/runs.ts';

export const RUN = 'gomaz-zihos';
export const OLGA: Person = { id: 'olga', name: 'Olga', slack: 'U0OLGA0001' };
export const MARC: Person = { id: 'marc', name: 'Marc', slack: 'U0MARC0001' };
const REDIS = ['redis-01', 'redis-02', 'redis-03'];
const PROXIES = ['haproxy-01', 'haproxy-02'];

const PLAN: Plan = {
  title: 'deploy redis',
  subject: 'redis',
  verb: 'deploy',
  module: 'redis',
  locks: ['redis'],
  steps: [
    {
      kind: 'checks',
      id: 'base',
      title: 'Check base on 5 hosts',
      risk: 'none',
      deadlineSeconds: 0,
      of: 'base',
      isRequirement: true,
      must: ['services'],
    },
    changeStep('servers', REDIS, { title: 'Install Redis and Sentinel' }),
    changeStep('proxies', PROXIES, { title: 'Route port 6379 to the primary', effect: 'HAProxy reloads' }),
    { kind: 'checks', id: 'checks', title: 'Verify', risk: 'none', must: [], deadlineSeconds: 60 },
  ],
};

const change = (step: string, host: string) => (kind: string, target: string, detail: string) => ({
  host,
  step,
  kind,
  target,
  detail,
});

function listChanges(host: string): Change[] {
  const [server, proxy] = [change('servers', host), change('proxies', host)];
  if (PROXIES.includes(host)) {
    return [
      proxy('package', 'haproxy', '3.0.11'),
      proxy('file', '/etc/haproxy/conf.d/40-redis.cfg', 'sha256:1'),
      proxy('service', 'haproxy', 'start'),
      proxy('service', 'redis-update-master', 'start'),
    ];
  }
  return [
    server('package', 'redis-server', '8.0.2'),
    server('package', 'redis-sentinel', '8.0.2'),
    server('directory', '/opt/keybuzz/redis/data', '0750 redis:redis'),
    ...['redis.conf', 'keybuzz.conf', 'sentinel.conf'].map((file) => server('file', `/etc/redis/${file}`, 'sha256:1')),
    server('service', 'redis-server', 'start'),
    server('service', 'redis-sentinel', 'start'),
  ];
}

const CHANGES = [...REDIS, ...PROXIES].flatMap(listChanges);

const DIFF = [
  '--- /etc/redis/redis.conf',
  '+++ /etc/redis/redis.conf',
  ...Array.from({ length: 30 }, (_, at) => `+line ${at}`),
];

export const preview: EventBody = {
  type: 'preview.taken',
  attempt: 1,
  locked: false,
  hash: 'a1b2',
  changes: CHANGES,
  problems: [],
  diffs: [{ host: 'redis-01', target: '/etc/redis/redis.conf', text: DIFF.join('\n') }],
};

export const buildRequest = (more: Partial<Extract<EventBody, { type: 'run.requested' }>> = {}): EventBody => ({
  type: 'run.requested',
  command: 'deploy redis',
  plan: PLAN,
  planHash: 'p',
  person: OLGA,
  gate: { approvals: 1, risk: 'disruptive', expiresAfterSeconds: 3600 },
  previewOnly: false,
  origin: { via: 'slack', channel: 'C0OPS' },
  interaction: 't1',
  ...more,
});

const passed = { answer: 'pass' as const, value: '', text: '' };

/** `deploy redis` by Olga, up to the request for an approval. */
export const ASKED: readonly EventBody[] = [
  buildRequest(),
  { type: 'step.started', step: 'base', attempt: 1 },
  {
    type: 'checks.answered',
    step: 'base',
    hosts: [],
    results: Array.from({ length: 10 }, (_, at) => ({ check: `base-${at}`, ...passed })),
  },
  { type: 'step.finished', step: 'base', outcome: 'ok', reason: '', fix: '' },
  preview,
  { type: 'approval.requested', approval: '1', previewHash: 'a1b2', expiresAt: '2026-12-01T11:37:00Z' },
];

const host = (step: string, name: string) => ({ step, host: name, attempt: 1 });
export const started = (step: string, name: string): EventBody => ({
  type: 'host.started',
  ...host(step, name),
  work: 1,
});
export const finished = (
  step: string,
  name: string,
  more: Partial<Extract<EventBody, { type: 'host.finished' }>> = {},
): EventBody => ({
  type: 'host.finished',
  ...host(step, name),
  outcome: 'ok',
  exitCode: 0,
  tail: [],
  outputBytes: 9,
  outputHash: 'h',
  reason: '',
  fix: '',
  changes: listChanges(name),
  ...more,
});

/** Approved by Marc; two hosts are done, and the third is starting Redis. */
export const WORKING: readonly EventBody[] = [
  ...ASKED,
  { type: 'approval.given', approval: '1', person: MARC, via: 'slack', interaction: 't2' },
  { type: 'locks.taken', fences: [{ lock: 'redis', number: 1 }] },
  { type: 'step.started', step: 'servers', attempt: 1 },
  ...['redis-01', 'redis-02'].flatMap((name) => [started('servers', name), finished('servers', name)]),
  started('servers', 'redis-03'),
  { type: 'host.progress', ...host('servers', 'redis-03'), done: 3, total: 4, text: 'starting Redis' },
];

/** All of it, healthy. */
export const DONE: readonly EventBody[] = [
  ...WORKING,
  finished('servers', 'redis-03'),
  { type: 'step.finished', step: 'servers', outcome: 'ok', reason: '', fix: '' },
  { type: 'step.started', step: 'proxies', attempt: 1 },
  ...PROXIES.flatMap((name) => [started('proxies', name), finished('proxies', name)]),
  { type: 'step.finished', step: 'proxies', outcome: 'ok', reason: '', fix: '' },
  { type: 'step.started', step: 'checks', attempt: 1 },
  { type: 'checks.answered', step: 'checks', results: [{ check: 'one-primary', ...passed }], hosts: [] },
  { type: 'step.finished', step: 'checks', outcome: 'ok', reason: '', fix: '' },
  { type: 'locks.released' },
  { type: 'run.ended', ending: 'ok', reason: '', fix: '' },
];

/** The state after these events. */
export function stateAfter(bodies: readonly EventBody[]): RunState {
  const state = buildLog([...bodies]).reduce<RunState | undefined>(
    (last, event) => applyEvent(RUN, last, event),
    undefined,
  );
  if (state === undefined) throw new Error('no events');
  return state;
}

export const buildEvents = (bodies: readonly EventBody[]): RunEvent[] => buildLog([...bodies]);
