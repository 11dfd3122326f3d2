import type { Refusal } from '../contract/module.ts';
import { reportOn } from '../shared/checks.ts';
import type { Repair } from '../shared/repairs.ts';
import type { Cluster } from './cluster.ts';
import type { Server } from './nodes.ts';

const FIX_FIRST = 'Fix that first, then try again.';

/** The primary must be healthy, and both Sentinels on other hosts than the damaged one must confirm it. */
function refuseSource({ primary, sentinels }: Cluster, { host }: Server): Refusal | undefined {
  if (primary === undefined) {
    return {
      reason: `Redis has no single primary to copy from, and ${host.name} may have the newest data.`,
      fix: 'Wait for the failover. If no node can start, see "A damaged file" in docs/incidents/redis.md.',
    };
  }
  const { label, facts } = primary;
  const dissenter = sentinels.find(
    (one) => one.host !== host && (one.facts.ip !== primary.host.privateIp || one.facts.flags !== 'master'),
  );
  if (dissenter !== undefined) {
    const reason = `${dissenter.label} does not confirm ${primary.host.name} as the primary.`;
    return { reason, fix: 'Wait until the Sentinels agree, then try again.' };
  }
  const isSaving = !facts.loading && facts.aof_last_write_status === 'ok' && facts.rdb_last_bgsave_status === 'ok';
  return isSaving ? undefined : { reason: `${label}, the primary, is not saving its data.`, fix: FIX_FIRST };
}

/** An adopted node may start as an empty primary, so neither a replica nor a HAProxy may be waiting for it. */
function refuseOthers({ servers, primary, proxies }: Cluster): Refusal | undefined {
  // A stopped replica is no obstacle: a power failure may damage both.
  const behind = servers
    .filter((server) => server !== primary && server.state !== 'stopped')
    .find(({ facts }) => facts.master_host !== primary?.host.privateIp || facts.master_link_status !== 'up');
  if (behind !== undefined) {
    const reason = `${behind.label} is not in sync either, and only one node is rebuilt at a time.`;
    return { reason, fix: 'Wait until it has caught up, then try again.' };
  }
  const proxy = proxies.find(({ known: { entry = 'follows' } }) => entry !== 'follows');
  return proxy && { reason: `${proxy.label} could send writes to the empty node.`, fix: 'Type `deploy redis` first.' };
}

/** Gives a node whose files are damaged a new copy from the primary. */
export const REBUILD: Repair<'servers', Cluster> = {
  name: 'rebuild',
  takes: 'host',
  refuse(cluster, target) {
    const node = reportOn(cluster.servers, target);
    if (node?.hostProblem !== undefined) return { reason: `${node.hostProblem.text}.`, fix: FIX_FIRST };
    if (node?.problem?.repair === undefined) {
      const reason = `Redis on ${target} reports no damaged file, so a new copy would not help.`;
      return { reason, fix: 'Type `status redis` to see all checks.' };
    }
    return refuseSource(cluster, node) ?? refuseOthers(cluster);
  },
  choose: ({ primary }, target) => ({ hosts: [target], inputs: { PRIMARY: primary?.host.privateIp ?? '' } }),
  tasks: (_, { hosts }) => [
    {
      id: 'set-aside',
      title: 'Set the damaged files aside',
      script: 'rebuild-server.sh',
      on: hosts,
      inputs: { ACTION: 'set-aside' },
      timeoutSeconds: 420,
    },
    {
      id: 'copy',
      title: 'Copy the data from the primary',
      effect: 'The primary sends a full copy, and keeps serving',
      script: 'rebuild-server.sh',
      on: hosts,
      inputs: { ACTION: 'copy' },
      timeoutSeconds: 3600,
    },
  ],
};
