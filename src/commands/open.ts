import type { SharedConfig } from '../config/index.ts';
import type { Secret } from '../core/secret.ts';
import { listedHosts, type Inventory } from '../inventory/index.ts';
import type { MonitoredEngine } from '../monitoring/index.ts';
import type { RunState } from '../jobs/run/state.ts';
import type { Closer } from '../jobs/store/types.ts';
import { assembleScript, MODULES } from '../modules/index.ts';
import type { Digest } from '../presenters/digest.ts';
import type { Text } from '../presenters/message/rich-text.ts';
import type { Approvers } from '../presenters/run/plan.ts';
import { gatherDigest } from './digest.ts';
import { createExecute, listGrantedVerbs, type Execute, type Identity } from './index.ts';
import { findOnCall } from './on-call.ts';
import { pollPolicyAndFreeze } from './policy/watch.ts';
import { openPolicy, type PolicyFile } from './policy/file.ts';
import type { AlertPolicy, KnownNames } from './policy/schema.ts';
import { POLICY_VERBS } from './verbs/index.ts';
import { findApprovers, findRights, type Rights, type SlackUser } from './visibility.ts';

/** The engine and the command executor, and what the policy lets people see. The bot executes nothing itself. */
export interface Commands {
  engine: MonitoredEngine;
  execute: Execute;
  /** The names of the commands that the policy grants this person. */
  listVerbs: (identity: Identity) => string[];
  policy: PolicyFile['current'];
  /** Who is asked to approve a run. */
  findApprovers: (state: RunState) => Approvers;
  /** What happens to unacknowledged alerts. */
  alertPolicy: () => AlertPolicy;
  /** Whom an unacknowledged alert of this subject mentions. */
  findOnCall: (subject: string) => Text;
  /** The current digest. Throws ExternalError when Redis is unreachable. */
  gatherDigest: () => Promise<Digest>;
  /**
   * Raises an alert while policy.yaml on this machine is invalid, or while changes are frozen. The returned function
   * stops that.
   */
  watch: (machine: string) => Closer;
  findRights: (who: SlackUser) => Rights;
}

export interface OpenOptions {
  config: SharedConfig & { totpKey?: Secret | undefined };
  /** Called for every failure that is retried later. */
  warn: (what: string, error: unknown) => void;
}

/** The modules, hosts and commands that policy.yaml may name. */
export function listPolicyNames(inventory: Inventory): KnownNames {
  const names = (named: readonly { name: string }[]) => named.map(({ name }) => name);
  return { modules: names(MODULES), hosts: names(listedHosts(inventory)), verbs: POLICY_VERBS };
}

/** Opens policy.yaml. Throws ConfigError. */
export function openConfiguredPolicy({
  policyFile,
  inventory,
}: Pick<SharedConfig, 'policyFile' | 'inventory'>): PolicyFile {
  return openPolicy(policyFile, listPolicyNames(inventory));
}

/** Reads the policy and connects to Redis; throws ConfigError. */
export async function openCommands({ config, warn }: OpenOptions): Promise<Commands> {
  const { redis: endpoint, redisPrefix: prefix, sweepMs, inventory } = config;
  const policyFile = openConfiguredPolicy(config);
  const policy = policyFile.current;
  // The engine is imported late, because `--help` and `completion` need no Redis.
  const { openMonitoredEngine } = await import('../monitoring/monitored-engine.ts');
  const engine = openMonitoredEngine({ endpoint, prefix, sweepMs, warn, totpKey: config.totpKey });
  const hashScript = (script: string) => assembleScript(script).hash;
  const deps = { engine, inventory, policy, modules: MODULES, hashScript };
  return {
    engine,
    policy,
    execute: createExecute(deps),
    listVerbs: (identity) => listGrantedVerbs(deps, identity),
    findApprovers: (state) => findApprovers(policy(), state),
    alertPolicy: () => policy().alerts,
    findOnCall: (subject) => findOnCall(policy(), subject, deps),
    gatherDigest: () => gatherDigest(engine, deps),
    watch: (machine) => pollPolicyAndFreeze(engine, policyFile, machine),
    findRights: (who) => findRights(policy(), who, deps),
  };
}
