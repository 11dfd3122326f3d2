import { RefusedError } from '../../core/errors.ts';
import { select } from '../../inventory/index.ts';
import type { CheckResult } from '../../modules/contract/checks.ts';
import { hostsOfModule, type Module } from '../../modules/contract/module.ts';
import { findRemedy } from '../../modules/contract/remedy.ts';
import { roleServing } from '../../modules/contract/services.ts';
import { FUTILE } from '../run/preview.ts';
import { askChecks, type Checker } from '../steps/checks.ts';
import type { WorkerContext } from '../steps/worker-context.ts';

/** Throws RefusedError, with what would help, when a check that forbids this verb has found a cause. */
export function refuseFutile(module: Module, verb: 'deploy' | 'restart', results: readonly CheckResult[]): void {
  const forbidding = module.checks.filter(({ forbids }) => forbids?.includes(verb)).map(({ id }) => id);
  const found = results.find(({ check, cause }) => cause !== undefined && forbidding.includes(check));
  if (found === undefined) return;
  const { command = `status ${module.name}`, fix = `Type \`${command}\`.` } = findRemedy(module, [found]);
  throw new RefusedError(`${found.cause}.`, { code: FUTILE, fix });
}

function refuseBeforeRepair(module: Module, results: readonly CheckResult[]): void {
  const found = results.find(({ cause, repair }) => cause !== undefined && repair !== undefined);
  if (found === undefined) return;
  throw new RefusedError(`${found.cause}.`, { code: FUTILE, fix: `Type \`${findRemedy(module, [found]).command}\`.` });
}

function refuseDanger(module: Module, host: string, results: readonly CheckResult[], program?: string): void {
  const found = results
    .flatMap(({ stopped = [] }) => stopped)
    .filter(({ service, isSafeWithNode }) => (program === undefined ? !isSafeWithNode : service === program))
    .find((one) => one.host === host && one.danger !== undefined);
  if (found === undefined) return;
  const { command = `status ${module.name}`, fix = `Type \`${command}\`.` } = findRemedy(module, results);
  throw new RefusedError(`${found.danger}.`, { code: FUTILE, fix });
}

function refuseStart(module: Module, host: string, results: readonly CheckResult[]): void {
  refuseFutile(module, 'restart', results);
  const outages = results.filter(({ isOutage, repair }) => isOutage && repair?.target === undefined);
  refuseBeforeRepair(module, outages);
  refuseDanger(module, host, results);
}

/** Like `refuseFutile`, for a deploy whose script has found its node out of service. One that needs a repair would not start either. */
export async function guardDeploy(context: WorkerContext, module: Module, signal: AbortSignal): Promise<void> {
  const { results } = await askChecks(context, { module }, signal);
  refuseFutile(module, 'deploy', results);
  refuseBeforeRepair(module, results);
}

/**
 * The same for the start of a node that will listen on these ports. With `program`, it is not the node that starts but
 * a program beside it, such as Sentinel. A repair may need that, so only its own danger counts.
 */
export async function guardStart(
  { modules, inventory }: Pick<WorkerContext, 'modules' | 'inventory'>,
  service: { host: string; ports: readonly number[]; program: string | undefined },
  check: Checker,
): Promise<void> {
  for (const module of modules) {
    const role = roleServing(module, inventory, service)?.role;
    // A proxy may use the same port.
    if (role === undefined || role !== module.roles?.servers) continue;
    const { results } = await check(module);
    if (service.program === undefined) refuseStart(module, service.host, results);
    else refuseDanger(module, service.host, results, service.program);
  }
}

/** The same for a reboot. It also starts nodes that are stopped or starting, and so have no open port yet. */
export async function guardReboot(
  { modules, inventory }: Pick<WorkerContext, 'modules' | 'inventory'>,
  host: string,
  check: Checker,
): Promise<void> {
  for (const module of modules) {
    const role = module.roles?.servers;
    const isNode = role !== undefined && select(inventory, role.hosts).some(({ name }) => name === host);
    if (!isNode || !hostsOfModule(module, inventory).includes(host)) continue;
    const { results, unmounted } = await check(module);
    // A reboot is how such a node gets its data back, without which the repair may be refused.
    if (!unmounted.includes(host)) refuseStart(module, host, results);
  }
}
