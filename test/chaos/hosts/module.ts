import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { sha256 } from '../../../src/core/hash.ts';
import { projectFile } from '../../../src/core/project-file.ts';
import type { Module } from '../../../src/modules/contract/module.ts';
import type { ChecksStep, Inputs, Plan, ScriptStep } from '../../../src/modules/contract/plan.ts';
import type { AssembledScript } from '../../../src/modules/index.ts';

/** Hosts of the step that runs on all hosts in parallel. */
export const SPREAD_HOSTS = ['redis-01', 'redis-02', 'redis-03', 'haproxy-01', 'haproxy-02'];
/** Hosts of the step that runs on one host after another. */
export const ROLL_HOSTS = ['redis-01', 'redis-02', 'redis-03'];
/** The file on every host that records when work began and ended. */
export const LEDGER = '/var/lib/keybuzz-chaos/ledger';

const PIECE_SECONDS = '0.1';

/** Loads a script of this folder by its name in a plan: `chaos/work.sh`. */
export function assembleChaos(script: string): AssembledScript {
  // Relative to the project's root, because this file may be part of a bundle.
  const text = readFileSync(projectFile(`test/chaos/hosts/${basename(script)}`), 'utf8');
  return { text, hash: sha256(text) };
}

/** A module that only exists to be disturbed. */
export const chaos: Module = {
  name: 'chaos',
  number: 0,
  title: 'Chaos',
  requires: [],
  operations: { deploy: () => [] },
  locks: ['chaos'],
  credentials: [{ name: 'CHAOS_SECRET', bytes: 16, files: [] }],
  checks: [
    {
      id: 'answers',
      title: 'Every host responds',
      failure: 'A host does not respond',
      criterion: 'all of them',
    },
  ],
  hosts: (inventory) => inventory.hosts.filter(({ name }) => SPREAD_HOSTS.includes(name)),
  probes: () => SPREAD_HOSTS.map((host) => ({ host, script: 'chaos/status.sh', inputs: {}, timeoutSeconds: 10 })),
  guard: () => Promise.resolve(),
  assess: (_inventory, answers) => {
    const unreachable = answers.filter(({ outcome }) => outcome !== 'ok').map(({ host }) => host);
    const answer = unreachable.length === 0 ? 'pass' : 'unknown';
    return [
      { check: 'answers', answer, value: `${answers.length - unreachable.length}`, text: unreachable.join(', ') },
    ];
  },
};

function step(id: string, hosts: readonly string[], extra: Partial<ScriptStep> & { inputs: Inputs }): ScriptStep {
  const { inputs, ...rest } = extra;
  return {
    kind: 'script',
    id,
    title: `Do ${id}`,
    risk: 'disruptive',
    mode: 'change',
    script: 'chaos/work.sh',
    scriptHash: assembleChaos('chaos/work.sh').hash,
    order: 'together',
    work: hosts.map((host) => ({ host, inputs })),
    timeoutSeconds: 60,
    gateSeconds: 0,
    ...rest,
  };
}

const CHECKS: ChecksStep = {
  kind: 'checks',
  id: 'checks',
  title: 'Check all hosts',
  risk: 'none',
  must: ['answers'],
  deadlineSeconds: 20,
};

/**
 * `rolling`: work on all hosts, then on one after another. `stopping`: the first step stops a service, and the last one
 * always starts it again.
 */
export const SHAPES = ['rolling', 'stopping'] as const;
export type Shape = (typeof SHAPES)[number];

/** The only host whose service may take long to stop. */
export const SLOW_HOST = 'redis-01';

/** Limit for the other hosts. */
const STOP_PIECES_MAX = 6;

/** The amount of work, in pieces of 100 ms per host. */
export interface Pieces {
  spread: number;
  roll: number;
  stop: number;
}

/** How often hosts start work in a plan of this shape, over all steps. */
export function countStarts(shape: Shape): number {
  const rolling = ROLL_HOSTS.length;
  return SPREAD_HOSTS.length + (shape === 'rolling' ? rolling : 2 * rolling);
}

/**
 * A plan of short work. `token` is unique to the run and names its mark files on the hosts. `lock` must not be shared
 * with other shards, because hosts remember the newest fencing token of each lock; the service to stop is named after
 * it.
 */
export function planOfChaos(token: string, lock: string, { shape, pieces }: { shape: Shape; pieces: Pieces }): Plan {
  const lasting = (count: number) => ({ PIECES: String(count), PIECE_SECONDS });
  const marking = (id: string, count: number) => ({ ...lasting(count), MARK: `${token}.${id}` });
  const acting = (action: string, count: number) => ({ ...lasting(count), SERVICE: nameService(lock), ACTION: action });
  const spread = step('spread', SPREAD_HOSTS, { inputs: marking('spread', pieces.spread) });
  const roll = step('roll', ROLL_HOSTS, { inputs: marking('roll', pieces.roll), order: 'one-by-one', gateSeconds: 20 });
  const stop = step('stop', ROLL_HOSTS, { inputs: acting('stop', Math.min(pieces.stop, STOP_PIECES_MAX)) });
  // The slow host has no limit: its step may time out and the clean-up start before its work ends.
  stop.work = stop.work.map((work) =>
    work.host === SLOW_HOST ? { ...work, inputs: acting('stop', pieces.stop) } : work,
  );
  const start = step('start', ROLL_HOSTS, { inputs: acting('start', 1), always: true });
  const steps = shape === 'rolling' ? [spread, roll, CHECKS] : [stop, spread, start, CHECKS];
  return {
    title: 'deploy chaos',
    verb: 'deploy',
    subject: 'chaos',
    isInstallation: true,
    module: 'chaos',
    steps,
    locks: [lock],
  };
}

/** The service that a shard's runs stop and start. */
export function nameService(lock: string): string {
  return `keybuzz-${lock}`;
}
