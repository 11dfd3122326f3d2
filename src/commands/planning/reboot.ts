import { CommandError } from '../../core/errors.ts';
import { findOrchestrator, hostNamed, select, type Host } from '../../inventory/index.ts';
import { listGating } from '../../modules/contract/checks.ts';
import type { Module, Restarted } from '../../modules/contract/module.ts';
import type { Plan, Step } from '../../modules/contract/plan.ts';
import { BOOT_SCRIPT, checksStep, expandTask, type ScriptTask, hetznerStep } from '../../modules/shared/steps.ts';
import { locksOn, modulesOn } from './locks.ts';
import type { PlanSources } from './stages.ts';

/** How long the host may take to stop its services, and Hetzner to carry out the request. */
const POWER_TIMEOUT_SECONDS = 600;

/** How long the host's modules may take to recover once the host responds again. */
const RECOVERY_SECONDS = 300;

/**
 * Tells approvers what is affected if a host goes down. It returns a line for each module on the host, and a line for
 * the locks.
 */
export function describeMembership(host: string, modules: readonly Module[], locks: readonly string[]): string[] {
  return [...modules.map(({ name, title }) => `${host} is part of ${name} (${title})`), `locks: ${locks.join(', ')}`];
}

/**
 * Returns the steps that check a module before and after the work. A module whose checks assess each host on its own is
 * only checked on this host.
 */
export function checksAround(module: Module, host: Pick<Host, 'name'>, work: string): { before: Step; after: Step } {
  const { name } = module;
  const scope = { of: name, ...(module.isPerHost === true ? { hosts: [host.name] } : {}) };
  const before = { ...checksStep(`before-${name}`, `Check ${name} before the ${work}`, [], 0), ...scope };
  const title = `Wait until ${name} has recovered`;
  return {
    before,
    after: { ...checksStep(`after-${name}`, title, [], RECOVERY_SECONDS), ...scope, asBefore: before.id },
  };
}

/**
 * Wraps the work of a restart or reboot. Before the work, the host's nodes leave their clusters. Afterwards, they
 * rejoin and catch up.
 */
export function withLifeCycle(work: Step[], restarted: Restarted, sources: PlanSources): Step[] {
  const clusters = modulesOn({ name: restarted.host }, sources).filter((module) => module.cloud === undefined);
  // The host must leave its load balancers even if the inventory lacks the hosts of another load balancer, so
  // `modulesOn` is not used here.
  const balancers = sources.modules.filter((module) => module.cloud !== undefined);
  const listSteps = (part: 'leave' | 'rejoin' | 'catchUp', modules: readonly Module[]) =>
    modules.flatMap((module) =>
      (module[part]?.(sources.inventory, restarted) ?? []).map((step) => ({ ...step, onlyFor: module.name })),
    );
  // ProxySQL moves its clients before MariaDB stops.
  const dependentsFirst = clusters.toReversed();
  return [
    ...listSteps('leave', [...balancers, ...dependentsFirst]),
    ...work,
    ...listSteps('rejoin', [...dependentsFirst, ...balancers]),
    ...listSteps('catchUp', clusters),
  ];
}

/**
 * Returns the preflight checks for the reboot of an adopted cluster's node. They refuse the reboot if the cluster would
 * not survive it, or would not get the node back.
 */
export function rebootRequirement({ name, roles, checks, isAdopted }: Module, host: Host): Step[] {
  const isServer = roles?.servers !== undefined && select({ hosts: [host] }, roles.servers.hosts).length > 0;
  const must = listGating(checks, 'reboot');
  if (isAdopted !== true || !isServer || must.length === 0) return [];
  const step = checksStep(`requires-${name}`, `Check that ${name} survives a reboot`, must, 0);
  return [{ ...step, of: name, isRequirement: true, isStrict: true }];
}

/**
 * Returns the steps of a reboot over SSH. Waiting for the boot is a clean-up step, so that a resumed run keeps waiting
 * and doesn't reboot again.
 */
export function rebootSteps(host: Host): Step[] {
  const { name } = host;
  const base = { name: 'base', inputs: { REBOOT_FILE: '/run/keybuzz-reboot' } };
  const task = { on: [host], of: base.name, timeoutSeconds: POWER_TIMEOUT_SECONDS };
  const reset = `\`reboot ${name} --hard\``;
  const work: ScriptTask[] = [
    {
      ...task,
      id: 'reboot',
      title: `Reboot ${name}`,
      effect: 'All of its services stop',
      script: 'reboot-host.sh',
      unreachableFix: `If it hangs or is off, use ${reset}.`,
    },
    {
      ...task,
      id: 'boot',
      title: `Wait until ${name} has booted`,
      script: 'status-boot.sh',
      mode: 'read',
      risk: 'none',
      isRepeated: true,
      always: true,
      unreachableFix: `If the host comes back, resume the run. If it hangs, abandon the run and use ${reset}.`,
    },
  ];
  return work.map((one) => expandTask(one, base));
}

/** Resets the server at Hetzner, whatever runs on it. */
function resetSteps({ name, privateIp }: Host, modules: readonly Module[], sources: PlanSources): Step[] {
  const partOf = describeMembership(name, modules, locksOn(modules));
  const reset = hetznerStep({
    id: 'power',
    title: `Hard-reset ${name}`,
    effect: `Cuts the power of ${name}: data that is not on its disk yet is lost`,
    risk: 'destructive',
    work: [{ do: 'power', host: name, address: privateIp, partOf, bootScript: BOOT_SCRIPT }],
    timeoutSeconds: POWER_TIMEOUT_SECONDS,
  });
  return [reset, ...modules.flatMap((module) => module.catchUp?.(sources.inventory, { host: name }) ?? [])];
}

/**
 * Plans a reboot. With `isHard`, it plans a reset, which also helps if the host hangs or is off. All checks that passed
 * before must pass again afterwards. The run holds the locks of the host's clusters. Throws CommandError for the host
 * on which KeyBuzz runs.
 */
export function planReboot(
  { host: name, isHard }: { host: string; isHard: boolean },
  sources: PlanSources,
): { plan: Plan } {
  const { inventory } = sources;
  const host = hostNamed(inventory, name);
  if (host === undefined || findOrchestrator(inventory)?.name === name) {
    throw new CommandError(`Can't reboot ${name}: KeyBuzz runs on it.`, {
      code: 'KEYBUZZ_POWER_OWN_HOST',
      fix: "Reboot it in Hetzner's console. Runs continue afterwards.",
    });
  }
  const modules = modulesOn(host, sources);
  const locks = locksOn(modules);
  const checks = modules.map((module) => checksAround(module, host, 'reboot'));
  const required = isHard ? [] : modules.flatMap((module) => rebootRequirement(module, host));
  const steps = [
    ...required,
    ...checks.map(({ before }) => before),
    ...(isHard ? resetSteps(host, modules, sources) : withLifeCycle(rebootSteps(host), { host: name }, sources)),
    ...checks.map(({ after }) => after),
  ];
  const flag = isHard ? ' --hard' : '';
  const verb = `reboot${flag}`;
  const plan: Plan = {
    title: `reboot ${name}${flag}`,
    verb,
    subject: name,
    module: '',
    steps,
    locks,
    host: { name, goesDown: true },
    isRefusable: true,
  };
  return { plan };
}
