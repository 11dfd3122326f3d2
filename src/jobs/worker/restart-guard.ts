import { setTimeout as delay } from 'node:timers/promises';
import { RefusedError } from '../../core/errors.ts';
import { select } from '../../inventory/index.ts';
import { requireRepair, withAdopted } from '../../modules/contract/adopted.ts';
import { findCausal, findOutages, listGating, ONE_PRIMARY, type CheckResult } from '../../modules/contract/checks.ts';
import type { Module } from '../../modules/contract/module.ts';
import { adviseOn } from '../../modules/contract/remedy.ts';
import { roleServing } from '../../modules/contract/services.ts';
import {
  askChecks,
  askUntilPassing,
  notPassing,
  sentenceOfChecks,
  type Answers,
  type Checker,
} from '../steps/checks.ts';
import type { WorkerContext } from '../steps/worker-context.ts';
import { readAdopted } from '../store/adopted.ts';
import { readManagement } from '../store/managed-modules.ts';
import { refuseFutile } from './futile-guard.ts';

const code = 'KEYBUZZ_RESTART_UNSAFE';

/** How long a proxy may take to notice that a node has left, ms. With HAProxy's defaults it takes 6 s. */
const REROUTING_MS = 30_000;
const ASK_AGAIN_MS = 1_000;

interface Service {
  host: string;
  ports: readonly number[];
}

/** The refusal for failed checks. A cause among all results explains more than they do, and its advice replaces `fix`. */
function explainRefusal(
  module: Module,
  results: readonly CheckResult[],
  failing: readonly CheckResult[],
  fix: string,
): RefusedError {
  const causal = findCausal(results);
  if (causal === undefined)
    return new RefusedError(sentenceOfChecks(failing), { code, fix: adviseOn(module, failing) ?? fix });
  // The cause may have nothing to do with the obstacle.
  const obstacle = failing.some(({ cause }) => cause === causal.cause)
    ? ''
    : `${sentenceOfChecks(failing.slice(0, 1))} `;
  return new RefusedError(`${obstacle}${causal.cause}.`, { code, fix: adviseOn(module, [causal]) ?? fix });
}

function requirePeers(module: Module, host: string, peers: readonly string[], { results, hosts }: Answers): void {
  const stopped = results.flatMap((result) => result.stopped ?? []);
  // Nothing is left to protect, and nodes that all hang could never be restarted.
  const isOut = findOutages(module.checks, results).some(({ answer }) => answer === 'fail');
  if (isOut && stopped.some((one) => one.host === host)) return;
  const down = stopped.find((one) => peers.includes(one.host));
  if (down !== undefined) {
    const fix = `Start that first: type \`services ${down.host}\`.`;
    throw new RefusedError(`${down.service} is down on ${down.host}.`, { code, fix });
  }
  const unknown = hosts.find((one) => peers.includes(one.host) && one.outcome !== 'ok');
  if (unknown === undefined) return;
  const fix = `Type \`status ${module.name}\` to see what is wrong.`;
  throw new RefusedError(`Can't check the other nodes of ${module.title}: ${unknown.reason}`, { code, fix });
}

/** Refuses to stop the last host of its role that works. If this one is faulty too, there is nothing to lose. */
function requireWorkingPeer({ name }: Module, host: string, peers: readonly string[], { results }: Answers): void {
  const failing = results.filter(
    ({ faulty }) => faulty !== undefined && !faulty.includes(host) && peers.every((peer) => faulty.includes(peer)),
  );
  if (failing.length === 0) return;
  const fix = `No other host could take over from ${host}. Type \`status ${name}\` to see what is wrong.`;
  throw new RefusedError(sentenceOfChecks(failing), { code, fix });
}

/** A peer whose disk takes no writes may still serve, but not for long. */
function requireWritablePeers(module: Module, host: string, peers: readonly string[], { results }: Answers): void {
  const causes = module.checks.filter(({ isCause }) => isCause).map(({ id }) => id);
  const failing = results.filter(
    ({ check, faulty = [] }) =>
      causes.includes(check) && !faulty.includes(host) && faulty.some((name) => peers.includes(name)),
  );
  if (failing.length === 0 || areCausedBy(results, host)) return;
  throw new RefusedError(sentenceOfChecks(failing), { code, fix: adviseOn(module, failing) ?? '' });
}

/** A node that hangs makes the checks fail that would keep it from being restarted. */
function areCausedBy(failing: readonly CheckResult[], host: string): boolean {
  return failing.some(({ stopped = [] }) => stopped.some((one) => one.host === host));
}

async function requireRepaired(
  { store }: WorkerContext,
  module: Module,
  { host }: Service,
  { results }: Answers,
): Promise<void> {
  // The defect is there before the adoption, too.
  const must = requireRepair({ ...module, isAdopted: true }).flatMap((step) => step.must);
  const failing = notPassing(results, must);
  if (failing.length === 0 || areCausedBy(failing, host)) return;
  const repair = `\`deploy ${module.name}\` to repair this first.`;
  throw (await readManagement(store, module.name)) === 'unmanaged'
    ? new RefusedError(sentenceOfChecks(failing), { code, fix: `Type \`adopt ${module.name}\`, then ${repair}` })
    : explainRefusal(module, results, failing, `Type ${repair}`);
}

function requireRedundancy(module: Module, { host }: Service, { results }: Answers): void {
  const gates = notPassing(results, listGating(module.checks, 'restart'));
  const failing = gates.filter(({ faulty = [] }) => !faulty.includes(host));
  const isOtherFaulty = failing.some(({ faulty }) => faulty !== undefined);
  if (failing.length === 0 || (areCausedBy(gates, host) && !isOtherFaulty)) return;
  const fix = 'The cluster may need this node. If you are sure that it does not, do it on the host.';
  throw explainRefusal(module, results, failing, fix);
}

/** Throws RefusedError when the answers of a module's checks show that it can't spare this node or proxy. */
export async function requireSpare(
  context: WorkerContext,
  module: Module,
  service: Service,
  answers: Answers,
): Promise<void> {
  const { role, peers = [] } = roleServing(module, context.inventory, service) ?? {};
  refuseFutile(module, 'restart', answers.results);
  const stopped = answers.results.flatMap((result) => result.stopped ?? []);
  if (stopped.some(({ host, hasLeft }) => hasLeft && host === service.host)) return;
  if (role !== undefined && peers.length + 1 < role.count) {
    const fix = 'If you accept the outage, do it on the host.';
    throw new RefusedError(`${module.title} has too few hosts to do without ${service.host}.`, { code, fix });
  }
  requirePeers(module, service.host, peers, answers);
  requireWorkingPeer(module, service.host, peers, answers);
  // Proxies and workers hold no data and have no vote.
  if (role !== module.roles?.servers) return;
  requireWritablePeers(module, service.host, peers, answers);
  await requireRepaired(context, module, service, answers);
  requireRedundancy(module, service, answers);
}

/** Throws RefusedError when what a restart or reboot would stop on these ports is a node that its cluster can't spare now. */
export async function guardRestart(context: WorkerContext, service: Service, check: Checker): Promise<void> {
  for (const module of context.modules) {
    if (roleServing(module, context.inventory, service) === undefined) continue;
    await requireSpare(context, module, service, await check(module));
  }
}

/** Throws RefusedError when a restart or reboot would move this module's primary although a failover would be refused. */
export async function guardHandover(
  context: WorkerContext,
  deployed: Module,
  host: string,
  check: Checker,
): Promise<void> {
  const [module = deployed] = withAdopted([deployed], await readAdopted(context.store));
  const answers = await check(module);
  // A node that is down explains all the rest, in the same words as guardRestart.
  const servers = module.roles?.servers === undefined ? [] : select(context.inventory, module.roles.servers.hosts);
  const peers = servers.map(({ name }) => name).filter((name) => name !== host);
  requirePeers(module, host, peers, answers);
  const failing = notPassing(answers.results, listGating(module.checks, 'failover'));
  if (failing.length === 0) return;
  const fix = `${module.title} would have to fail over first. Type \`status ${module.name}\` to see what is wrong.`;
  throw explainRefusal(module, answers.results, failing, fix);
}

/** Throws RefusedError when a cluster is degraded. Unlike a restart, a rolling run is no repair, so it touches none of its hosts. */
export function requireHealthy(module: Module, { results }: Answers): void {
  const gates = notPassing(results, [
    ...listGating(module.checks, 'restart'),
    ...listGating(module.checks, 'failover'),
  ]);
  const stopped = results.filter((result) => result.stopped !== undefined);
  const failing = [...new Set([...stopped, ...gates])];
  if (failing.length === 0) return;
  throw explainRefusal(module, results, failing.slice(0, 1), `Type \`status ${module.name}\` to see what is wrong.`);
}

function findLostPeer(host: string, { results, hosts }: Answers): string | undefined {
  const down = results.flatMap((result) => result.stopped ?? []).find((one) => one.host !== host);
  if (down !== undefined) return `${down.service} is down on ${down.host}.`;
  return hosts.find((one) => one.host !== host && one.outcome !== 'ok')?.reason;
}

/** Runs the checks after a node has left. A proxy that still routes to it looks as if it hung, so it gets time to notice. */
async function askAfterRerouting(context: WorkerContext, module: Module, signal: AbortSignal): Promise<Answers> {
  const role = module.roles?.proxies;
  const proxies = role === undefined ? [] : select(context.inventory, role.hosts).map(({ name }) => name);
  const deadlineMs = performance.now() + REROUTING_MS;
  for (;;) {
    const answers = await askChecks(context, { module }, signal);
    const stopped = answers.results.flatMap((result) => result.stopped ?? []);
    const isRerouting = stopped.some(({ host, isHung }) => isHung && proxies.includes(host));
    if (!isRerouting || performance.now() > deadlineMs) return answers;
    await delay(ASK_AGAIN_MS, undefined, { signal });
  }
}

/** Why a host that has already left this module must not stop after all; undefined: it may. */
export async function findLateObstacle(
  context: WorkerContext,
  request: { module: Module; host: string; must: readonly string[]; deadlineSeconds: number },
  signal: AbortSignal,
): Promise<string | undefined> {
  const { module, host, must } = request;
  const first = await askAfterRerouting(context, module, signal);
  const lost = findLostPeer(host, first);
  if (lost !== undefined || areCausedBy(first.results, host)) return lost;
  const isPassing = notPassing(first.results, must).length === 0;
  const { results } = isPassing ? first : (await askUntilPassing(context, request, signal)).answers;
  if (results.some(({ check, value }) => check === ONE_PRIMARY && value === host)) {
    return `${host} has become the primary of ${module.title}.`;
  }
  return sentenceOfChecks(notPassing(results, must)) || undefined;
}
