import { RefusedError } from '../core/errors.ts';
import type { DesiredBalancer, ProjectWork } from '../modules/contract/cloud.ts';
import type { ApiSession } from './client.ts';
import { listHealthyPorts, toBalancer, readProject, type CurrentBalancer, type Project } from './current-state.ts';
import { describe, type CloudChange } from './describe-changes.ts';
import { HetznerError, isTransient } from './errors.ts';
import { portsServedOnlyBy, reconcile, portsWithoutPeer, type Action } from './reconcile.ts';
import { request } from './requests.ts';
import { resolve, type Resolved } from './resolve-ids.ts';
import { BalancerResponse } from './schemas.ts';

export interface Preconditions {
  isApproved: (change: CloudChange) => Promise<boolean>;
  /** Give up when nothing has changed for this long. */
  timeoutMs: number;
}

/** Hetzner forgets the health of a target that is removed, so the caller remembers it until the target is back. */
export interface BalancerPreconditions extends Preconditions {
  /** Called before a target is taken out, with the listen ports on which it is healthy. */
  saveHealthyPorts?: (ports: readonly number[]) => Promise<void>;
  /** The noted ports of a target that is put back. The work is done when these ports are healthy again. */
  healthyBefore?: readonly number[];
}

type BalancerWork = Exclude<ProjectWork, { do: 'records' }>;

const PAUSE_MS_MAX = 5_000;

/** The pause after one of this length, while polling. */
export const backOff = (pauseMs: number): number => Math.min(1.5 * pauseMs, PAUSE_MS_MAX);

/** The error for work at Hetzner that must not or did not happen. */
export function refuse(reason: string, fix: string): RefusedError {
  return new RefusedError(reason, { code: 'KEYBUZZ_HETZNER_REFUSED', fix });
}

/** Like `resolve`, but throws RefusedError with the first obstacle. */
export function resolveOrThrow(desired: DesiredBalancer, project: Project): Resolved {
  const resolved = resolve(desired, project);
  if (!Array.isArray(resolved)) return resolved;
  const [first] = resolved;
  throw refuse(`${desired.name}: ${first?.reason ?? ''}.`, first?.fix ?? '');
}

/** The next action for a load balancer, and why it has to wait, if it does. Undefined: nothing left to do. */
type Decision = { action: Action; wait?: string } | { wait: string } | undefined;

type Decide = (current: CurrentBalancer | undefined, project: Project) => Decision;

/** The change that a drain or restore makes, for people. */
export function describeTargetChange(work: Extract<BalancerWork, { target: string }>): CloudChange {
  const detail =
    work.do === 'drain' || work.do === 'leave' ? 'target removed: its connections drop' : 'target added again';
  return { kind: 'target', target: work.target, detail };
}

function findServerId({ balancer, target }: { balancer: DesiredBalancer; target: string }, project: Project): number {
  const { targets } = resolveOrThrow(balancer, project);
  const found = targets.find(({ host }) => host === target);
  if (found !== undefined) return found.serverId;
  throw refuse(`${target} is not a target of ${balancer.name}.`, 'Type `status lb` to see its targets.');
}

function decideReconcile(work: Extract<BalancerWork, { do: 'reconcile' }>): Decide {
  return (current, project) => {
    const resolved = resolveOrThrow(work.balancer, project);
    const [action] = reconcile(work.balancer, current, { resolved, prune: work.prune }).actions;
    if (action?.do !== 'remove-target' || current === undefined) return action && { action };
    // We don't read the health of a label selector's servers, so they may serve any port.
    const listPorts = action.target.kind === 'label_selector' ? portsWithoutPeer : portsServedOnlyBy;
    const ports = listPorts(current, action.target.key);
    if (ports.length === 0) return { action };
    return { action, wait: `${action.target.name} is the only healthy target for port ${ports.join(', ')}` };
  };
}

/** Why a target can't be removed now; empty if it can. */
export function whyNotDrain(how: 'drain' | 'leave', current: CurrentBalancer | undefined, serverId: number): string {
  if (current === undefined) return 'it does not exist';
  const listPorts = how === 'drain' ? portsWithoutPeer : portsServedOnlyBy;
  const ports = listPorts(current, `server ${serverId}`);
  return ports.length === 0 ? '' : `there is no other healthy target for port ${ports.join(', ')}`;
}

function decideDrain(work: Extract<BalancerWork, { do: 'drain' | 'leave' }>): Decide {
  return (current, project) => {
    const serverId = findServerId(work, project);
    const target = current?.targets.find((one) => one.serverId === serverId);
    if (current !== undefined && target === undefined) return undefined;
    const reason = whyNotDrain(work.do, current, serverId);
    if (reason !== '' || target === undefined) {
      throw refuse(
        `Can't remove ${work.target} from ${work.balancer.name}: ${reason}.`,
        'Fix the other targets first. `status lb` shows them.',
      );
    }
    return { action: { do: 'remove-target', target, why: 'not-ours' } };
  };
}

function decideRestore(
  work: Extract<BalancerWork, { do: 'restore' | 'rejoin' }>,
  healthyBefore: readonly number[],
): Decide {
  return (current, project) => {
    const serverId = findServerId(work, project);
    const target = current?.targets.find((one) => one.serverId === serverId);
    if (current === undefined)
      throw refuse(`${work.balancer.name} no longer exists.`, 'Type `deploy lb` to create it.');
    if (target === undefined) return { action: { do: 'add-target', host: work.target, serverId } };
    const unhealthy = current.services.filter(
      ({ listenPort }) => healthyBefore.includes(listenPort) && target.health.get(listenPort) !== 'healthy',
    );
    if (unhealthy.length === 0) return undefined;
    const ports = unhealthy.map(({ listenPort }) => `${listenPort} is ${target.health.get(listenPort) ?? 'unknown'}`);
    return { wait: `${work.target} is back in ${work.balancer.name}, but port ${ports.join(', ')}` };
  };
}

function deciderFor(work: BalancerWork, healthyBefore: readonly number[]): Decide {
  if (work.do === 'reconcile') return decideReconcile(work);
  return work.do === 'drain' || work.do === 'leave' ? decideDrain(work) : decideRestore(work, healthyBefore);
}

/**
 * Reads the current state and takes one action, until nothing is left to do. So a lost response, a crashed worker, a
 * second worker or somebody else's change need no special handling, and nothing is created twice. Returns the changes
 * made. Throws RefusedError before a change that was not approved, HetznerError if it makes no progress within the
 * timeout.
 */
export async function applyToBalancer(
  api: ApiSession,
  work: BalancerWork,
  { isApproved, timeoutMs, saveHealthyPorts, healthyBefore = [] }: BalancerPreconditions,
  retryMs: number,
): Promise<CloudChange[]> {
  const decide = deciderFor(work, healthyBefore);
  const project = await readProject(api);
  const done = new Map<string, CloudChange>();
  let { balancers } = project;
  let last = { text: '', sinceMs: performance.now() };
  let problem: HetznerError | undefined;
  // Checked before each attempt: if this process is paused during a request, it still gets one more attempt.
  let isLast = false;
  for (let pauseMs = retryMs; ; pauseMs = backOff(pauseMs)) {
    const current = balancers.find(({ name }) => name === work.balancer.name);
    const decision = decide(current, { ...project, balancers });
    if (decision === undefined) return [...done.values()];
    const change = 'action' in decision ? describeAction(work, decision.action) : undefined;
    const text = decision.wait ?? JSON.stringify(change);
    const isRepeated = text === last.text;
    // An error of the step before says nothing about this one.
    if (!isRepeated) [last, pauseMs, problem] = [{ text, sinceMs: performance.now() }, retryMs, undefined];
    else if (isLast) {
      throw (
        problem ??
        refuse(
          `${decision.wait ?? `Hetzner did not apply the change to ${work.balancer.name}`}.`,
          'Type `status lb` to find the cause.',
        )
      );
    }
    isLast = performance.now() - last.sinceMs > timeoutMs;
    if ('action' in decision && decision.wait === undefined && change !== undefined) {
      if (!(await isApproved(change))) throw unapproved(work.balancer.name, change);
      done.set(text, change);
      const { action } = decision;
      if (action.do === 'remove-target' && work.do !== 'reconcile')
        await saveHealthyPorts?.(listHealthyPorts(action.target));
      problem = await catchTransient(() => request(api, current, action), isRepeated);
    }
    if (decision.wait !== undefined || problem !== undefined || isRepeated) await api.pause(pauseMs);
    balancers = await readBalancers(api, project);
  }
}

async function readBalancers(api: ApiSession, { servers }: Project): Promise<CurrentBalancer[]> {
  const answers = await api.list('/load_balancers', 'load_balancers', BalancerResponse);
  return answers.map((answer) => toBalancer(answer, servers));
}

function describeAction(work: BalancerWork, action: Action): CloudChange {
  return work.do === 'reconcile' ? describe(action) : describeTargetChange(work);
}

/**
 * Makes a request; returns a transient error and throws all others. A reached limit only counts if the request is repeated:
 * another worker may just have made the same change, which took the last free place.
 */
export async function catchTransient(
  request: () => Promise<void>,
  isRepeated = true,
): Promise<HetznerError | undefined> {
  try {
    await request();
    return undefined;
  } catch (error) {
    if (!(error instanceof HetznerError)) throw error;
    if (isTransient(error) || (error.reason === 'resource_limit_exceeded' && !isRepeated)) return error;
    throw error;
  }
}

/** The error for a change that the approved plan did not show. */
export function unapproved(name: string, { target, detail }: CloudChange): RefusedError {
  return refuse(
    `${name} has changed since the approval, which does not cover this: ${target}, ${detail}.`,
    'Resume the run to get a new plan, and approve that.',
  );
}
