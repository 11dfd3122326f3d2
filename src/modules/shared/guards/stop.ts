import { RefusedError } from '../../../core/errors.ts';
import { select } from '../../../inventory/index.ts';
import { requireRepair, withAdopted } from '../../contract/adopted.ts';
import { findOutages, listGating, type CheckReport } from '../../contract/checks.ts';
import { explainRefusal, notPassing, RESTART_UNSAFE, sentenceOfChecks, areCausedBy } from '../../contract/findings.ts';
import type { Inspector, Module } from '../../contract/module.ts';
import { adviseOn } from '../../contract/remedy.ts';
import { roleServing } from '../../contract/services.ts';
import { refuseFutile } from './start.ts';

// These guards refuse to stop a node or a proxy that its cluster can't spare.

const code = RESTART_UNSAFE;

function requirePeers(module: Module, host: string, peers: readonly string[], { results, hosts }: CheckReport): void {
  const stopped = results.flatMap((result) => result.stopped ?? []);
  // During an outage, a stopped or hung node may be restarted, because nothing is left to protect. Without this exception, no
  // node could be restarted when all nodes hang.
  const isOut = findOutages(module.checks, results).some(({ answer }) => answer === 'fail');
  if (isOut && stopped.some((one) => one.host === host)) return;
  const down = stopped.find((one) => peers.includes(one.host));
  if (down !== undefined) {
    const fix = `Start that first: type \`services ${down.host}\`.`;
    throw new RefusedError(`${down.service} is down on ${down.host}.`, { code, fix });
  }
  const unknown = hosts.find((one) => peers.includes(one.host) && one.outcome !== 'ok');
  if (unknown === undefined) return;
  const fix = `Type \`status ${module.name}\` to see what is wrong.`;
  throw new RefusedError(`Can't check the other nodes of ${module.title}: ${unknown.reason}`, { code, fix });
}

/** Refuses to stop the last working host of a role. A host that is faulty itself may stop, because there is nothing to lose. */
function requireWorkingPeer({ name }: Module, host: string, peers: readonly string[], { results }: CheckReport): void {
  const failing = results.filter(
    ({ faulty }) => faulty !== undefined && !faulty.includes(host) && peers.every((peer) => faulty.includes(peer)),
  );
  if (failing.length === 0) return;
  const fix = `No other host could take over from ${host}. Type \`status ${name}\` to see what is wrong.`;
  throw new RefusedError(sentenceOfChecks(failing), { code, fix });
}

/** Refuses to stop a node while a peer's disk accepts no writes. Such a peer may still serve, but not for long. */
function requireWritablePeers(module: Module, host: string, peers: readonly string[], { results }: CheckReport): void {
  const causes = module.checks.filter(({ isCause }) => isCause).map(({ id }) => id);
  const failing = results.filter(
    ({ check, faulty = [] }) =>
      causes.includes(check) && !faulty.includes(host) && faulty.some((name) => peers.includes(name)),
  );
  if (failing.length === 0 || areCausedBy(results, host)) return;
  throw new RefusedError(sentenceOfChecks(failing), { code, fix: adviseOn(module, failing) ?? '' });
}

/** Refuses to stop a node while the installation has a known defect that only `deploy` repairs. */
async function requireRepaired(
  module: Module,
  host: string,
  { results }: CheckReport,
  inspector: Inspector,
): Promise<void> {
  // The module is treated as adopted, because the installation has the defect before its adoption, too.
  const must = requireRepair({ ...module, isAdopted: true }).flatMap((step) => step.must);
  const failing = notPassing(results, must);
  if (failing.length === 0 || areCausedBy(failing, host)) return;
  const repair = `\`deploy ${module.name}\` to repair this first.`;
  throw (await inspector.readManagement(module.name)) === 'unmanaged'
    ? new RefusedError(sentenceOfChecks(failing), { code, fix: `Type \`adopt ${module.name}\`, then ${repair}` })
    : explainRefusal(module, results, failing, `Type ${repair}`);
}

function requireRedundancy(module: Module, host: string, { results }: CheckReport): void {
  const gates = notPassing(results, listGating(module.checks, 'restart'));
  const failing = gates.filter(({ faulty = [] }) => !faulty.includes(host));
  const isOtherFaulty = failing.some(({ faulty }) => faulty !== undefined);
  if (failing.length === 0 || (areCausedBy(gates, host) && !isOtherFaulty)) return;
  const fix = 'The cluster may need this node. If you are sure that it does not, do it on the host.';
  throw explainRefusal(module, results, failing, fix);
}

/** Throws RefusedError if the module needs the node or proxy that listens on these ports. */
export async function guardStop(
  module: Module,
  service: { host: string; ports: readonly number[] },
  inspector: Inspector,
): Promise<void> {
  const serving = roleServing(module, inspector.inventory, service);
  if (serving === undefined) return;
  const { role, peers } = serving;
  const { host } = service;
  const report = await inspector.runChecks(module);
  refuseFutile(module, 'restart', report.results);
  if (report.results.some(({ stopped }) => stopped?.some((one) => one.hasLeft && one.host === host))) return;
  if (peers.length + 1 < role.count) {
    const fix = 'If you accept the outage, do it on the host.';
    throw new RefusedError(`${module.title} has too few hosts to do without ${host}.`, { code, fix });
  }
  requirePeers(module, host, peers, report);
  requireWorkingPeer(module, host, peers, report);
  // The remaining rules only apply to the role `servers`. Proxies and worker nodes hold no data, and have no vote in a quorum.
  if (role !== module.roles?.servers) return;
  requireWritablePeers(module, host, peers, report);
  await requireRepaired(module, host, report, inspector);
  requireRedundancy(module, host, report);
}

/** Throws RefusedError if the module's primary must stay on the host, because the checks that a failover needs don't pass. */
export async function guardHandover(deployed: Module, host: string, inspector: Inspector): Promise<void> {
  const isAdopted = (await inspector.readManagement(deployed.name)) === 'adopted';
  const [module = deployed] = isAdopted ? withAdopted([deployed], [deployed.name]) : [];
  const report = await inspector.runChecks(module);
  // A node that is down explains all other failures, so this refusal comes first. `guardStop` uses the same words.
  const servers = module.roles?.servers === undefined ? [] : select(inspector.inventory, module.roles.servers.hosts);
  const peers = servers.map(({ name }) => name).filter((name) => name !== host);
  requirePeers(module, host, peers, report);
  const failing = notPassing(report.results, listGating(module.checks, 'failover'));
  if (failing.length === 0) return;
  const fix = `${module.title} would have to fail over first. Type \`status ${module.name}\` to see what is wrong.`;
  throw explainRefusal(module, report.results, failing, fix);
}
