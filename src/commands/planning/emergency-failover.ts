import { CommandError } from '../../core/errors.ts';
import { hostNamed } from '../../inventory/index.ts';
import type { Module } from '../../modules/contract/module.ts';
import type { HetznerStep, Plan } from '../../modules/contract/plan.ts';
import type { AccessRequest } from '../policy/rules.ts';
import { BOOT_SCRIPT, locksOn, modulesOn } from './power.ts';
import type { PlanSources } from './stages.ts';

/** How long Hetzner may take to turn a server off. */
const FENCE_SECONDS = 300;

function notOffered(module: Module, lost: string): CommandError {
  const code = 'KEYBUZZ_EMERGENCY_NOT_OFFERED';
  const { name } = module;
  return module.promotion === undefined
    ? new CommandError(`\`failover ${name}\` doesn't support \`--emergency\`.`, { code, fix: 'Leave the flag out.' })
    : new CommandError(`\`${lost}\` can't be the primary of ${name}.`, {
        code,
        fix: `Type \`status ${name}\` to see its nodes.`,
      });
}

/**
 * Plans a forced promotion after a primary's host was lost. Another node is promoted only once that host is certainly
 * off. The run holds the locks of all clusters on that host. Throws CommandError when the module doesn't offer it.
 */
export function planEmergency(
  module: Module,
  lost: string,
  sources: PlanSources,
): { plan: Plan; requests: AccessRequest[] } {
  const { inventory, hashOf } = sources;
  const host = hostNamed(inventory, lost);
  const promotion = module.promotion?.(inventory, lost, hashOf);
  if (host === undefined || promotion === undefined) throw notOffered(module, lost);
  if (module.isAdopted === true) {
    throw new CommandError(`Can't use \`--emergency\` on ${module.name}: it is not tested on adopted modules.`, {
      code: 'KEYBUZZ_EMERGENCY_NOT_OFFERED',
      fix: `If \`status ${module.name}\` shows no primary, power off ${lost} in Hetzner's console, then promote a replica by hand.`,
    });
  }
  const affected = modulesOn(host, sources);
  const locks = [...new Set([...locksOn(affected), ...module.locks])].sort();
  const partOf = affected.map(({ name, title }) => `${lost} is part of ${name} (${title})`);
  const fence: HetznerStep = {
    kind: 'hetzner',
    id: 'fence',
    risk: 'destructive',
    timeoutSeconds: FENCE_SECONDS,
    title: 'Power off the lost primary',
    work: [
      {
        do: 'fence',
        host: lost,
        address: host.privateIp,
        ports: promotion.ports,
        partOf: [...partOf, `locks: ${locks.join(', ')}`],
        bootScript: { script: BOOT_SCRIPT, scriptHash: hashOf(BOOT_SCRIPT) },
        instead: `Fail over without --emergency: failover ${module.name}`,
      },
    ],
  };
  const plan: Plan = {
    title: `failover ${module.name} --emergency ${lost}`,
    verb: 'failover',
    module: module.name,
    locks,
    steps: [fence, ...promotion.steps],
  };
  const targets = module.hosts(inventory).map(({ name }) => name);
  return {
    plan,
    requests: [{ verb: 'failover', module: module.name, targets: [...new Set([lost, ...targets])].sort() }],
  };
}
