import type { Inventory } from '../../inventory/index.ts';
import type { ScriptHash } from '../contract/module.ts';
import type { ScriptStep, Step } from '../contract/plan.ts';
import { checksStep, findProbeHost, probeSteps, scriptStep } from '../shared/steps.ts';
import type { Members } from './members.ts';
import { MEMBER_SECRETS, FAILOVER_CHECKS, namedMembers, probeTargets, storeStep } from './plan.ts';
import type { PostgresqlSettings } from './settings.ts';

/** Longest acceptable outage in seconds: HAProxy marks the primary down while its Patroni restarts. */
const OUTAGE_SECONDS = 10;

/** Checks that must pass first. They also pass after a migration that stopped half way, so it can be continued. */
const BEFORE = ['one-primary', 'replicas', 'replication-lag', 'write-entry', 'pooler'];

/** One node at a time, the primary first: from then on, only nodes in etcd may elect one (decision 0024). */
function swapSteps(members: Members, settings: PostgresqlSettings, hashOf: ScriptHash): ScriptStep[] {
  const { scope, major, network, synchronous } = settings;
  const swap = (part: 'primary' | 'replica', title: string, effect: string): ScriptStep =>
    scriptStep(hashOf, {
      id: `${part}-swap`,
      title,
      effect,
      script: 'postgresql/migrate-server.sh',
      order: 'one-by-one',
      work: members.servers.map(({ name }) => ({
        host: name,
        args: [part, name, scope, major, network, synchronous, ...namedMembers(members)],
      })),
      secrets: MEMBER_SECRETS,
      timeoutSeconds: 420,
      onlyChanged: true,
    });
  return [
    swap('primary', 'Move the primary to etcd', 'Connections drop, and writes pause for a few seconds'),
    swap('replica', 'Move the replicas to etcd', 'Reads reconnect to the other replica'),
  ];
}

/** Runs on every server, as the primary isn't known beforehand. */
function workOnMembers(members: Members): ScriptStep['work'] {
  return members.servers.map(({ name }) => ({ host: name, args: [name, ...namedMembers(members)] }));
}

/**
 * The steps of `migrate`, from RAFT to etcd3. Even after a failure, Patroni is resumed wherever that is safe, and
 * running `migrate` again continues with the remaining nodes. Throws ConfigError when the inventory has no host for
 * the write probe.
 */
export function planMigration(
  inventory: Inventory,
  members: Members,
  settings: PostgresqlSettings,
  hashOf: ScriptHash,
): Step[] {
  const probe = probeSteps({
    module: 'postgresql',
    hashOf,
    probeHost: findProbeHost('postgresql', inventory).name,
    ...probeTargets(members),
    outageSeconds: OUTAGE_SECONDS,
    secrets: { probe: ['APP_PASSWORD'] },
  });
  return [
    checksStep('before', 'Preflight checks', BEFORE, 0),
    storeStep(members, settings, hashOf),
    probe.start,
    scriptStep(hashOf, {
      id: 'pause',
      title: 'Pause Patroni',
      effect: 'No automatic failover while Patroni is paused',
      script: 'postgresql/migrate-pause.sh',
      work: workOnMembers(members),
      secrets: ['POSTGRES_PASSWORD', 'PATRONI_PASSWORD'],
      timeoutSeconds: 120,
      onlyChanged: true,
    }),
    ...swapSteps(members, settings, hashOf),
    scriptStep(hashOf, {
      id: 'resume',
      title: 'Resume Patroni',
      effect: 'Automatic failover works again',
      script: 'postgresql/migrate-resume.sh',
      work: workOnMembers(members),
      secrets: ['PATRONI_PASSWORD'],
      timeoutSeconds: 180,
      always: true,
    }),
    checksStep('after', 'Wait until the cluster is healthy', FAILOVER_CHECKS, 120),
    scriptStep(hashOf, {
      id: 'clean',
      title: "Move RAFT's old data away",
      risk: 'safe',
      script: 'postgresql/migrate-cleanup.sh',
      work: workOnMembers(members),
      secrets: [],
      timeoutSeconds: 60,
    }),
    probe.stop,
    probe.verdict,
  ];
}
