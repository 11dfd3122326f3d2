import type { Inventory } from '../../inventory/index.ts';
import type { ScriptHash } from '../contract/module.ts';
import type { ScriptStep, Step } from '../contract/plan.ts';
import { workOn } from '../shared/inputs.ts';
import { checksStep, findProbeHost, probeSteps, scriptStep } from '../shared/steps.ts';
import { FAILOVER_CHECKS, findSite, listEndpoints, storeStep, type Site } from './plan.ts';

/** Longest acceptable outage in seconds: HAProxy marks the primary down while its Patroni restarts. */
const OUTAGE_SECONDS = 10;

/** Checks that must pass first. They also pass after a migration that stopped half way, so it can be continued. */
const BEFORE = ['one-primary', 'replicas', 'replication-lag', 'write-entry', 'pooler'];

/** One node at a time, the primary first: from then on, only nodes in etcd may elect one (decision 0024). */
function swapSteps(site: Site, hashOf: ScriptHash): ScriptStep[] {
  const swap = (part: 'primary' | 'replica', title: string, effect: string): ScriptStep =>
    scriptStep(hashOf, {
      id: `${part}-swap`,
      title,
      effect,
      script: 'postgresql/migrate-server.sh',
      order: 'one-by-one',
      work: workOn(site.servers, { ...site.inputs, PART: part }),
      timeoutSeconds: 420,
      onlyChanged: true,
    });
  return [
    swap('primary', 'Move the primary to etcd', 'Connections drop, and writes pause for a few seconds'),
    swap('replica', 'Move the replicas to etcd', 'Reads reconnect to the other replica'),
  ];
}

/**
 * The steps of `migrate`, from RAFT to etcd3. Even after a failure, Patroni is resumed wherever that is safe, and
 * running `migrate` again continues with the remaining nodes. Throws ConfigError when the inventory has no host for
 * the write probe.
 */
export function planMigration(inventory: Inventory, hashOf: ScriptHash): Step[] {
  const site = findSite(inventory);
  // On every server, as the primary isn't known beforehand.
  const work = workOn(site.servers, site.inputs);
  const probe = probeSteps({
    module: 'postgresql',
    hashOf,
    probeHost: findProbeHost('postgresql', inventory),
    inputs: site.inputs,
    endpoints: listEndpoints(site),
    outageSeconds: OUTAGE_SECONDS,
  });
  return [
    checksStep('before', 'Preflight checks', BEFORE, 0),
    storeStep(site, hashOf),
    probe.start,
    scriptStep(hashOf, {
      id: 'pause',
      title: 'Pause Patroni',
      effect: 'No automatic failover while Patroni is paused',
      script: 'postgresql/migrate-pause.sh',
      work,
      timeoutSeconds: 120,
      onlyChanged: true,
    }),
    ...swapSteps(site, hashOf),
    scriptStep(hashOf, {
      id: 'resume',
      title: 'Resume Patroni',
      effect: 'Automatic failover works again',
      script: 'postgresql/migrate-resume.sh',
      work,
      timeoutSeconds: 180,
      always: true,
    }),
    checksStep('after', 'Wait until the cluster is healthy', FAILOVER_CHECKS, 120),
    scriptStep(hashOf, {
      id: 'clean',
      title: "Move RAFT's old data away",
      risk: 'safe',
      script: 'postgresql/migrate-cleanup.sh',
      work,
      timeoutSeconds: 60,
    }),
    probe.stop,
    probe.verdict,
  ];
}
