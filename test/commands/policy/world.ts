import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecuteDeps, Identity } from '../../../src/commands/index.ts';
import { hashPlan, type ModuleRequest } from '../../../src/commands/planning/plan.ts';
import { gateFor } from '../../../src/commands/policy/rules.ts';
import { parsePolicy, type Policy } from '../../../src/commands/policy/schema.ts';
import { POLICY_VERBS } from '../../../src/commands/verbs/index.ts';
import { CommandError } from '../../../src/core/errors.ts';
import { loadInventory } from '../../../src/inventory/index.ts';
import { notFrozen } from '../../../src/jobs/approvals/change-freeze.ts';
import {
  abandonEvent,
  approvalEvent,
  cancelEvent,
  rejectionEvent,
  resumeEvent,
  reviewEvent,
  type Decision,
} from '../../../src/jobs/approvals/decisions.ts';
import type { MonitoredEngine } from '../../../src/monitoring/index.ts';
import { heldBySomeoneElse, type LockInfo } from '../../../src/jobs/locks/locks.ts';
import type { EventBody, Person } from '../../../src/jobs/run/events.ts';
import { reduce } from '../../../src/jobs/run/reduce.ts';
import type { RunState } from '../../../src/jobs/run/state.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { planRequest } from '../plans.ts';
import { buildLog } from '../../helpers/runs.ts';
import { fakeEngine, hashScript } from '../fakes.ts';

const ROOT = join(import.meta.dirname, '../..', '..', 'inventory');
const HOME = 'T0KEYBUZZ';
const START = Date.UTC(2026, 0, 1);

export const inventory = loadInventory(join(ROOT, 'servers.tsv'));
const known = {
  modules: MODULES.map(({ name }) => name),
  hosts: inventory.hosts.map(({ name }) => name),
  verbs: POLICY_VERBS,
};

/** The policy that ships. */
export const policy: Policy = parsePolicy(readFileSync(join(ROOT, 'policy.yaml'), 'utf8'), 'policy.yaml', known);

/** Somebody in Slack or at the terminal. */
export interface Visitor {
  name: string;
  identity: Identity;
  /** The person that the bot should recognise. */
  person: Person;
}

const slackVisitor = (name: string, userId: string, teamId = HOME): Visitor => {
  const id = Object.entries(policy.people).find(([, one]) => teamId === HOME && one.slack.includes(userId))?.[0];
  const person = { id: id ?? `slack:${userId}`, name: id ?? userId, slack: userId };
  return { name, identity: { via: 'slack', userId, teamId, homeTeam: HOME }, person };
};

/** Everybody in the policy, and some who aren't. */
export const VISITORS: readonly Visitor[] = [
  ...Object.entries(policy.people).flatMap(([id, { slack, logins }]): Visitor[] => [
    ...slack.map((userId) => slackVisitor(id, userId)),
    ...logins.map((login): Visitor => {
      const identity = { via: 'terminal' as const, login };
      return { name: `${id} (terminal)`, identity, person: { id, name: id, slack: slack[0] ?? '' } };
    }),
  ]),
  slackVisitor('stranger', 'U0STRANGE'),
  slackVisitor("olga's id, other workspace", 'U0OLGA0001', 'T0ELSEWHERE'),
  {
    name: 'root (terminal)',
    identity: { via: 'terminal', login: 'root' },
    person: { id: 'login:root', name: 'root' },
  },
];

/** The state of the run that a decision is about. */
export interface RunFixture {
  command: ModuleRequest;
  /** Requested by the visitor themselves; else by Marc. */
  isOwn?: boolean;
  is: 'pending' | 'expired' | 'paused' | 'ended';
  /** It was started with `--break-glass`. */
  isBreakGlass?: boolean;
}

const MARC: Person = { id: 'marc', name: 'Marc Lefèvre', slack: 'U0MARC0001' };
export const RUN = 'lusab-babad';

const states = new Map<string, RunState>();

/** Cached: a run's state is needed often, and planning takes time. */
function stateFor(fixture: RunFixture, visitor: Visitor): RunState {
  const key = JSON.stringify([fixture, fixture.isOwn === true ? visitor : '']);
  const state = states.get(key) ?? buildState(fixture, visitor);
  states.set(key, state);
  return state;
}

function buildState({ command, is, isOwn, isBreakGlass }: RunFixture, visitor: Visitor): RunState {
  const { plan } = planRequest(command, { inventory, modules: MODULES });
  const person = isOwn === true ? visitor.person : MARC;
  const gate = gateFor(policy, plan);
  const approval = { approval: `${RUN}-2`, previewHash: 'p', expiresAt: new Date(START + 3_600_000).toISOString() };
  const first = plan.steps[0]?.id ?? '';
  const change = { host: 'redis-01', step: first, kind: 'file', target: '/etc/x', detail: 'y' };
  const bodies: EventBody[] = [
    {
      type: 'run.requested',
      command: plan.title,
      plan,
      planHash: hashPlan(plan),
      gate,
      person,
      origin: { via: 'slack', channel: 'C0OPS' },
      interaction: 'asked',
      previewOnly: false,
      ...(isBreakGlass === true ? { breakGlass: { reason: 'it is night' } } : {}),
    },
    { type: 'preview.taken', attempt: 1, locked: false, hash: 'p', changes: [change], diffs: [], problems: [] },
    { type: 'approval.requested', ...approval },
    ...(is === 'paused' ? [{ type: 'run.paused' as const, reason: 'a host is away', fix: '' }] : []),
    ...(is === 'ended' ? [{ type: 'run.ended' as const, ending: 'ok' as const, reason: '', fix: '' }] : []),
  ];
  const state = reduce(RUN, buildLog(bodies, START));
  if (state === undefined) throw new Error('no state');
  return state;
}

/** The situation in which somebody gives a command. */
export interface Circumstances {
  name: string;
  lock?: Pick<LockInfo, 'run' | 'ownerId' | 'owner'>;
  run?: RunFixture;
  /** Changes are frozen by command, or by a window of the policy. */
  frozenBy?: 'command' | 'window';
}

/** The policy in these circumstances. */
export function policyIn({ frozenBy }: Pick<Circumstances, 'frozenBy'>): Policy {
  const window = { name: 'Christmas', from: '2025-12-20T00:00', to: '2026-01-06T08:00' };
  return frozenBy === 'window' ? { ...policy, freeze: { zone: 'Europe/Paris', weekly: [], dated: [window] } } : policy;
}

const SINCE = new Date(START).toISOString();

/** The dependencies of a command, for one visitor in these circumstances. */
export function buildDependencies(visitor: Visitor, { lock, run, frozenBy }: Circumstances): ExecuteDeps {
  const base = fakeEngine();
  const held: LockInfo[] =
    lock === undefined ? [] : [{ ...lock, lock: 'redis', reason: 'disk', since: SINCE, fence: 1, queue: [] }];
  const holder = (name: string, id: string) => {
    const found = held.find((one) => one.lock === name);
    if (found !== undefined && (found.run !== '' || found.ownerId !== id)) throw heldBySomeoneElse(found);
  };
  const freeze = frozenBy === 'command' ? { person: MARC, reason: 'the site is dark', at: SINCE } : undefined;
  const nowMs = START + (run?.is === 'expired' ? 7_200_000 : 60_000);
  const state = run === undefined ? undefined : stateFor(run, visitor);
  const findRun = (runId: string): RunState => {
    if (state?.runId === runId) return state;
    throw new CommandError(`There is no run ${runId}.`, { code: 'KEYBUZZ_RUN_UNKNOWN', fix: '' });
  };
  const deciding = (event: (state: RunState, decision: Decision & { reason: string }) => unknown) => {
    return (decision: Decision) =>
      new Promise<RunState>((resolve) => {
        event(findRun(decision.runId), { reason: '', ...decision });
        resolve(findRun(decision.runId));
      });
  };
  const engine: MonitoredEngine = {
    ...base,
    nowMs: () => nowMs,
    frozen: () => Promise.resolve(freeze),
    unfreeze: () => (freeze === undefined ? Promise.reject(notFrozen()) : Promise.resolve()),
    review: deciding((at, decision) => reviewEvent(at, { note: '', ...decision })),
    run: (runId) => new Promise((resolve) => resolve(findRun(runId))),
    runs: () => Promise.resolve(state === undefined ? [] : [state]),
    output: () => Promise.resolve(''),
    locks: () => Promise.resolve(held),
    lock: (name, why) =>
      new Promise((resolve) => {
        holder(name, why.person.id);
        resolve(base.lock(name, why));
      }),
    unlock: (name, person) =>
      new Promise((resolve) => {
        holder(name, person.id);
        resolve();
      }),
    approve: deciding((at, decision) => approvalEvent(at, decision, nowMs)),
    reject: deciding((at, decision) => rejectionEvent(at, decision, nowMs)),
    cancel: deciding(cancelEvent),
    resume: deciding(resumeEvent),
    abandon: deciding(abandonEvent),
  };
  return {
    engine,
    inventory,
    policy: () => policyIn(frozenBy === undefined ? {} : { frozenBy }),
    modules: MODULES,
    hashScript,
  };
}
