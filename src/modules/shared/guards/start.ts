import { RefusedError } from '../../../core/errors.ts';
import { select } from '../../../inventory/index.ts';
import type { CheckResult } from '../../contract/checks.ts';
import { FUTILE } from '../../contract/findings.ts';
import { hostsOfModule, type Inspector, type Module } from '../../contract/module.ts';
import { findRemedy } from '../../contract/remedy.ts';
import { roleServing } from '../../contract/services.ts';

// These guards refuse to start a node when the start would hang, or would put the cluster's data at risk.

/** Returns a refusal with this reason. Its fix is the remedy for the failed checks in `results`. */
function refusal(module: Module, reason: string, results: readonly CheckResult[]): RefusedError {
  const { command = `status ${module.name}`, fix = `Type \`${command}\`.` } = findRemedy(module, results);
  return new RefusedError(`${reason}.`, { code: FUTILE, fix });
}

/** Throws RefusedError if a check that forbids this kind of work has found a cause. */
export function refuseFutile(module: Module, work: 'deploy' | 'restart', results: readonly CheckResult[]): void {
  const forbidding = module.checks.filter(({ forbids }) => forbids?.includes(work)).map(({ id }) => id);
  const found = results.find(({ check, cause }) => cause !== undefined && forbidding.includes(check));
  if (found?.cause !== undefined) throw refusal(module, found.cause, [found]);
}

function refuseBeforeRepair(module: Module, results: readonly CheckResult[]): void {
  const found = results.find(({ cause, repair }) => cause !== undefined && repair !== undefined);
  if (found === undefined) return;
  throw new RefusedError(`${found.cause}.`, { code: FUTILE, fix: `Type \`${findRemedy(module, [found]).command}\`.` });
}

function refuseDanger(module: Module, host: string, results: readonly CheckResult[]): void {
  const found = results
    .flatMap(({ stopped = [] }) => stopped)
    .find((one) => one.host === host && one.danger !== undefined);
  if (found?.danger !== undefined) throw refusal(module, found.danger, results);
}

function refuseStart(module: Module, host: string, results: readonly CheckResult[]): void {
  refuseFutile(module, 'restart', results);
  const outages = results.filter(({ isOutage, repair }) => isOutage && repair?.target === undefined);
  refuseBeforeRepair(module, outages);
  refuseDanger(module, host, results);
}

/** Throws RefusedError if a deploy can't bring back a node that is out of service, for example because it needs a repair. */
export async function guardDeploy(module: Module, inspector: Inspector): Promise<void> {
  const { results } = await inspector.runChecks(module);
  refuseFutile(module, 'deploy', results);
  refuseBeforeRepair(module, results);
}

/** Throws RefusedError if the node that will listen on these ports must not start. */
export async function guardStart(
  module: Module,
  service: { host: string; ports: readonly number[] },
  inspector: Inspector,
): Promise<void> {
  const role = roleServing(module, inspector.inventory, service)?.role;
  // A proxy may use the same port as the nodes.
  if (role === undefined || role !== module.roles?.servers) return;
  const { results } = await inspector.runChecks(module);
  refuseStart(module, service.host, results);
}

/**
 * Throws RefusedError if the host has a node that must not start. A reboot also starts a node that is stopped, and such a
 * node has no open port by which `guardStart` could find it.
 */
export async function guardReboot(module: Module, host: string, inspector: Inspector): Promise<void> {
  const { inventory } = inspector;
  const role = module.roles?.servers;
  const isNode = role !== undefined && select(inventory, role.hosts).some(({ name }) => name === host);
  if (!isNode || !hostsOfModule(module, inventory).includes(host)) return;
  const { results, unmounted } = await inspector.runChecks(module);
  // A reboot mounts the missing volume again, and without that volume the repair may be refused.
  if (!unmounted.includes(host)) refuseStart(module, host, results);
}
