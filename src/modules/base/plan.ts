import { listLoadBalancers, select, sshPortOf, type Host, type Inventory } from '../../inventory/index.ts';
import type { PlanRequest, Probe, Role, ScriptHash } from '../contract/module.ts';
import type { ChecksStep, Inputs, ScriptStep, Step } from '../contract/plan.ts';
import { probesOn, workOn } from '../shared/inputs.ts';
import { batchesOf } from './batches.ts';
import { CHECKS } from './checks.ts';
import { firewallRulesOf, listSshSources } from './firewall-rules.ts';

interface BaseOptions {
  /** Of the modules that run on the hosts. */
  roles: readonly Role[];
  rollbackSeconds: number;
}

const DEPLOY = 'base/deploy-host.sh';
const CONFIRM = 'base/confirm-host.sh';

/** Checks that a deploy can't make pass, or not at once. They run after it, but need not pass. */
const NOT_REQUIRED = ['clock', 'reboot', 'disk', 'updates'];

/** Try a host for this much longer than it waits before it reverts: then we can connect again, and learn that it did. */
const CONFIRM_GRACE_SECONDS = 60;

/** The steps of a verb. */
export function planBase({ verb, inventory }: PlanRequest, hashOf: ScriptHash, options: BaseOptions): Step[] {
  if (verb === 'status') return [checksStep([], 0)];
  const must = CHECKS.map(({ id }) => id).filter((id) => !NOT_REQUIRED.includes(id));
  const batches = batchesOf(inventory, options.roles);
  const steps = batches.map((hosts, index) =>
    batchStep(hosts, { index, of: batches.length, inventory }, hashOf, options),
  );
  return [...steps, checksStep(must, 120)];
}

function checksStep(must: readonly string[], deadlineSeconds: number): ChecksStep {
  const title = 'Check all hosts';
  return { kind: 'checks', id: 'checks', title, risk: 'none', must: [...must], deadlineSeconds };
}

/**
 * In the first batch one host goes first, as a trial of everything including sshd and firewall. The script succeeds only when
 * its changes are in effect. There is no gate of checks: one that fails on a broken host would keep Resume from repairing it.
 */
function batchStep(
  hosts: readonly Host[],
  { index, of, inventory }: { index: number; of: number; inventory: Inventory },
  hashOf: ScriptHash,
  options: BaseOptions,
): ScriptStep {
  const what = hosts.length === 1 ? (hosts[0]?.name ?? '') : `${hosts.length} hosts`;
  return {
    kind: 'script',
    id: `host-${index + 1}`,
    title: `Set up ${what} (batch ${index + 1} of ${of})`,
    risk: 'disruptive',
    effect: 'The firewall blocks ports that no rule allows',
    mode: 'change',
    script: DEPLOY,
    scriptHash: hashOf(DEPLOY),
    order: index === 0 ? 'first-then-rest' : 'together',
    work: hosts.flatMap((host) => workOn([host], hostInputs(host, inventory, options))),
    timeoutSeconds: 900,
    gateSeconds: 0,
    confirm: {
      script: CONFIRM,
      scriptHash: hashOf(CONFIRM),
      timeoutSeconds: options.rollbackSeconds + CONFIRM_GRACE_SECONDS,
    },
  };
}

/** The inputs of deploy-host.sh and status-host.sh. Only RULES differs from host to host. */
function hostInputs(host: Host, inventory: Inventory, { roles, rollbackSeconds }: BaseOptions): Inputs {
  const { platform } = inventory;
  const [orchestrator = host] = select(inventory, { role: 'orchestrator' });
  const pairs = (values: Readonly<Record<string, string>>) =>
    Object.entries(values).map(([key, value]) => `${key}=${value}`);
  return {
    DOMAIN: platform.domain,
    TIME_ZONE: platform.hosts.timeZone,
    RESOLVERS: platform.hosts.resolvers,
    SYSCTL: pairs(platform.hosts.sysctl),
    SSHD: pairs(platform.hosts.sshd),
    SSH_PORT: String(sshPortOf(inventory)),
    SSH_SOURCES: listSshSources(inventory),
    ORCHESTRATOR_ADDRESS: orchestrator.privateIp,
    PLATFORM_ADDRESSES: [
      ...inventory.hosts.map(({ privateIp }) => privateIp),
      ...listLoadBalancers(platform).map(({ address }) => address),
    ],
    ROLLBACK_SECONDS: String(rollbackSeconds),
    RULES: firewallRulesOf(host, inventory, roles).map(
      ({ name, protocol, port, from }) => `${name} ${protocol} ${port} ${from}`,
    ),
  };
}

export function probesOf(inventory: Inventory, options: BaseOptions): Probe[] {
  return inventory.hosts.flatMap((host) =>
    probesOn([host], hostInputs(host, inventory, options), 'base/status-host.sh', 45),
  );
}
