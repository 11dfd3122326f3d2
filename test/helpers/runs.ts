import { hashJson } from '../../src/core/hash.ts';
import type { Body, EventBody, Gate, Person, RunEvent } from '../../src/jobs/run/events.ts';
import { RUN_FORMAT } from '../../src/jobs/run/format.ts';
import type { Plan, ScriptStep } from '../../src/modules/contract/plan.ts';

export const OLGA: Person = { id: 'olga', name: 'Olga', slack: 'UOPERATOR' };
export const ANDRE: Person = { id: 'andre', name: 'André', slack: 'UAPPROVER' };
export const ADA: Person = { id: 'ada', name: 'Ada', slack: 'UAPPROVER2' };

export function changeStep(id: string, hosts: string[], extra: Partial<ScriptStep> = {}): ScriptStep {
  return {
    kind: 'script',
    id,
    title: `Do ${id}`,
    risk: 'disruptive',
    mode: 'change',
    script: 'redis/deploy-server.sh',
    scriptHash: 'f'.repeat(64),
    order: 'together',
    work: hosts.map((host) => ({ host, inputs: {} })),
    timeoutSeconds: 60,
    gateSeconds: 0,
    ...extra,
  };
}

/** A plan of the redis module with these steps, followed by its checks. */
export function buildPlan(steps: ScriptStep[], extra: Partial<Plan> = {}): Plan {
  const checks = {
    kind: 'checks' as const,
    id: 'checks',
    title: 'Check the cluster',
    risk: 'none' as const,
    must: ['one-primary'],
    deadlineSeconds: 0,
  };
  return {
    title: 'deploy redis',
    subject: extra.module ?? 'redis',
    isInstallation: (extra.verb ?? 'deploy') === 'deploy',
    verb: 'deploy',
    module: 'redis',
    steps: [...steps, checks],
    locks: ['redis'],
    ...extra,
  };
}

export function requested(plan: Plan, gate: Partial<Gate> = {}): Body<'run.requested'> {
  return {
    type: 'run.requested',
    format: RUN_FORMAT,
    command: plan.title,
    plan,
    planHash: hashJson(plan),
    gate: { approvals: 1, risk: 'disruptive', expiresAfterSeconds: 3600, ...gate },
    person: OLGA,
    origin: { via: 'slack', channel: 'C1' },
    interaction: 'trigger-1',
    previewOnly: false,
  };
}

/** Builds a hash-chained log of events, one second apart. */
export function buildLog(bodies: EventBody[], startMs = Date.UTC(2026, 0, 1)): RunEvent[] {
  let previous = '';
  return bodies.map((body, index) => {
    const unhashed = { seq: index + 1, at: new Date(startMs + index * 1000).toISOString(), previous, body };
    previous = hashJson(unhashed);
    return { ...unhashed, hash: previous };
  });
}
