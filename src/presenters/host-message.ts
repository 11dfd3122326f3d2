import { formatBytes, listNames, withoutFullStop } from '../core/text.ts';
import { groupChecks } from '../jobs/run/results.ts';
import type { HostState, RunState } from '../jobs/run/state.ts';
import { BACKUP } from '../modules/backup/index.ts';
import { isPassing, ONE_PRIMARY, type HostService, type Vitals } from '../modules/contract/checks.ts';
import { isDown, SERVICES_MODULE, toStopped } from '../modules/contract/services.ts';
import { describeLastBackup } from './backups-message.ts';
import type { Action } from './message/actions.ts';
import { paragraph, type Fact, type Message, type Part } from './message/message.ts';
import { bold, mark, quoted, say, type Text } from './message/rich-text.ts';
import { ANSWER_MARKS } from './run/checklist-message.ts';
import { findChecked, findDiskResult, listOwnResults, listServed, type Served } from './run/host-checks.ts';
import { worstOfRun } from './run/results.ts';
import type { RunView } from './run/view.ts';
import { listRunning, serviceActions, serviceAdvice } from './services-message.ts';
import { assessStatus, consequence, isUnreachable, stateTitle } from './status-message.ts';

const MEMORY_WARN_PERCENT = 95;
const ROLE_NOUNS: Readonly<Record<string, string>> = { proxies: 'proxy', workers: 'worker' };

/** The role that the host has now. It is only called a replica if the roles of all nodes are known. */
function nameRole(host: string, { role, step }: Served): string {
  const election = step.checks.find(({ check }) => check === ONE_PRIMARY);
  if (role !== 'servers' || election === undefined) return ROLE_NOUNS[role] ?? 'node';
  if (election.value.split(',').includes(host)) return 'primary';
  const isStopped = step.checks.some(({ stopped = [] }) => stopped.some((one) => one.host === host));
  return election.answer === 'pass' && !isStopped ? 'replica' : 'node';
}

function listRoles(state: RunState): Fact[] {
  const roles = listServed(state).map((served) => `${served.module.title} ${nameRole(state.plan.subject, served)}`);
  return roles.length === 0 ? [] : [{ label: 'Role', value: [roles.join(', ')] }];
}

function listVitals({ disk, memory, securityUpdates }: Vitals): Fact[] {
  const values = {
    Disk: disk && `${disk.path} is ${disk.percent}% full`,
    Memory: memory && `${memory.percent}% of ${formatBytes(memory.totalBytes)} used`,
    'Security updates': securityUpdates === undefined ? undefined : `${securityUpdates || 'none'} pending`,
  };
  return Object.entries(values).map(([label, value = 'unknown']) => ({ label, value: [value] }));
}

function warnOfMemory({ memory }: Vitals): Text[] {
  return (memory?.percent ?? 0) > MEMORY_WARN_PERCENT ? [say`${mark(ANSWER_MARKS.warn)} Memory is almost used up`] : [];
}

/** The fact "Last backup". It is left out if the host is backed up, but the run has not checked the backups. */
function listBackup(state: RunState): Fact[] {
  const label = 'Last backup';
  const source = state.plan.membership?.source;
  if (source === undefined) return [{ label, value: ['not backed up'] }];
  const step = findChecked(state, BACKUP);
  return step === undefined ? [] : [{ label, value: describeLastBackup(step, source) }];
}

/**
 * Lists the host's roles, then `facts`, then its last backup. A paragraph with the state of each of the host's modules
 * follows.
 */
function describeHost(state: RunState, facts: readonly Fact[]): Part[] {
  const modules = listServed(state).flatMap(({ module, step }): Text[] => {
    const health = assessStatus(module, step);
    return [say`${mark(health.state)} ${stateTitle(module, health)}`, quoted(consequence(module, health))];
  });
  return [{ kind: 'facts', facts: [...listRoles(state), ...facts, ...listBackup(state)] }, ...paragraph(...modules)];
}

function listUnhealthy(state: RunState): Served[] {
  return listServed(state).filter(({ step }) => !step.isAbsent && step.checks.some(({ answer }) => !isPassing(answer)));
}

/** The button that checks one of the host's modules. An unhealthy module is preferred. */
function offerModule(state: RunState): Action[] {
  const [first] = [...listUnhealthy(state), ...listServed(state)];
  return first === undefined ? [] : [{ id: 'status', value: first.module.name, label: `Check ${first.module.title}` }];
}

const canReboot = ({ plan }: RunState): boolean => plan.membership?.isOrchestrator !== true;

/**
 * The answer for a host that we can't log in to. A host that refuses the login has a `fix`. A reset is only offered for
 * a host that doesn't respond at all.
 */
function unreachableMessage(state: RunState, { host, reason, fix }: HostState): Message {
  const title = [bold(withoutFullStop(reason))];
  if (findChecked(state, 'base')?.isUnenrolled === true) {
    const enroll: Action = { id: 'retry', value: `enroll ${host}`, label: 'Enroll', style: 'primary' };
    return { mark: 'unknown', title, parts: describeHost(state, []), actions: [enroll] };
  }
  const next: Action =
    fix === '' && canReboot(state)
      ? { id: 'retry', value: `reboot ${host} --hard`, label: 'Plan reset' }
      : { id: 'retry', value: state.command, label: 'Check again' };
  return {
    mark: fix === '' ? 'down' : 'unknown',
    title,
    lines: [quoted(fix || 'Check power and network.')],
    parts: describeHost(state, []),
    actions: [next, ...offerModule(state)],
  };
}

/** Returns a failed attempt to reach the host. Returns undefined if any step has reached the host. */
function findUnreachable({ plan, steps }: RunState): HostState | undefined {
  const tries = steps.flatMap(({ hosts }) => hosts).filter(({ host }) => host === plan.subject);
  if (tries.some(({ status }) => status === 'ok')) return undefined;
  return tries.find(isUnreachable);
}

function describeVerdict(state: RunView): Pick<Message, 'mark' | 'title'> {
  const { subject: host } = state.plan;
  const worst = worstOfRun(state);
  if (isPassing(worst)) return { mark: 'healthy', title: [bold(`${host} is healthy`)] };
  const isOwnFault = listOwnResults(state).some(({ answer }) => answer === worst);
  const names = isOwnFault ? ['it'] : listUnhealthy(state).map(({ module }) => module.title);
  const problem = worst === 'fail' ? `${names.length === 1 ? 'needs' : 'need'} attention` : "couldn't be fully checked";
  return {
    mark: worst === 'fail' ? 'degraded' : 'unknown',
    title: [bold(`${host} is reachable, but ${listNames(names)} ${problem}`)],
  };
}

/**
 * The most useful buttons for a host. A service that is down comes first, then pending security updates, then the
 * host's logs.
 */
function offerNext(host: string, services: readonly HostService[], { disk, securityUpdates = 0 }: Vitals): Action[] {
  const down = services.find((service) => isDown(service) && !service.isStale);
  if (down !== undefined) return serviceActions(toStopped(down));
  const list: Action = { id: 'retry', value: `services ${host}`, label: 'Logs and restart' };
  const update: Action = { id: 'retry', value: `update ${host}`, label: 'Plan update' };
  return securityUpdates === 0 || disk?.isFailing === true ? [list] : [update, { ...list, isMinor: true }];
}

/** The answer to `status redis-01`. */
export function hostMessage(state: RunView): Message {
  const unreachable = findUnreachable(state);
  if (unreachable !== undefined) return unreachableMessage(state, unreachable);

  const { subject: host } = state.plan;
  const vitals = findDiskResult(state)?.vitals?.[host] ?? {};
  const services = findChecked(state, SERVICES_MODULE)?.checks[0]?.services?.[host];
  const running = services === undefined ? [] : [{ label: 'Running', value: [listRunning(services)] }];
  const problems = groupChecks(listOwnResults(state)).filter(({ answer }) => answer !== 'pass');
  const reboot: Action = { id: 'retry', value: `reboot ${host}`, label: 'Plan reboot', isMinor: true };
  return {
    ...describeVerdict(state),
    lines: [
      ...problems.map(({ answer, text }) => say`${mark(ANSWER_MARKS[answer])} ${text}`),
      ...serviceAdvice(services ?? []),
      ...warnOfMemory(vitals),
    ],
    parts: describeHost(state, [...running, ...listVitals(vitals)]),
    actions: [
      ...(services === undefined ? [] : offerNext(host, services, vitals)),
      ...offerModule(state),
      ...(canReboot(state) ? [reboot] : []),
    ],
  };
}
