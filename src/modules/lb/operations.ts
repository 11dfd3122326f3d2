import type { Inventory } from '../../inventory/index.ts';
import type { CloudWork } from '../contract/cloud.ts';
import type { Restarted } from '../contract/module.ts';
import type { Step } from '../contract/plan.ts';
import { dnsRecordsStep } from '../shared/dns-records.ts';
import { checksStep, hetznerStep } from '../shared/steps.ts';
import { listBalancersOf, listDesiredBalancers, hostsInDns } from './balancers.ts';
import { DEPLOYED, SERVING } from './checks.ts';

/** A new target is healthy after three checks, 3 s apart, but first Hetzner has to apply the change. */
const HEALTHY_SECONDS = 180;

/** How long the change of a load balancer may go without progress. */
const NO_PROGRESS_SECONDS = 300;

/** Brings the load balancers and DNS records to their desired state. With `prune` it also removes what isn't ours. */
export function deploySteps(inventory: Inventory, prune: boolean): Step[] {
  const work = listDesiredBalancers(inventory).map((balancer): CloudWork => ({ do: 'reconcile', balancer, prune }));
  return [
    hetznerStep({
      id: prune ? 'balancers-prune' : 'balancers',
      title: prune ? 'Update load balancers and remove extras' : 'Update the load balancers',
      risk: prune ? 'destructive' : 'disruptive',
      effect: prune
        ? 'Ports and targets that KeyBuzz does not manage are removed'
        : 'Connections may drop where a target or address changes',
      work,
      timeoutSeconds: NO_PROGRESS_SECONDS,
    }),
    dnsRecordsStep(hostsInDns(inventory), inventory.platform),
    checksStep('verify', 'Wait until all targets are healthy', DEPLOYED, HEALTHY_SECONDS),
  ];
}

/** Takes the first of two targets out of each private load balancer, and puts it back. */
export function failoverSteps(inventory: Inventory): Step[] {
  const balancers = listDesiredBalancers(inventory).filter(({ isPublic }) => !isPublic);
  const work = (kind: 'drain' | 'restore') =>
    balancers.map((balancer): CloudWork => ({
      do: kind,
      balancer,
      target: balancer.targets[0]?.host ?? '',
    }));
  return [
    checksStep('before', 'Preflight checks', SERVING, 0),
    hetznerStep({
      id: 'drain',
      title: 'Remove one target per private load balancer',
      risk: 'disruptive',
      effect: 'Connections through one HAProxy and one ProxySQL drop',
      work: work('drain'),
      timeoutSeconds: NO_PROGRESS_SECONDS,
    }),
    checksStep('alone', 'Test all ports without these targets', ['requests'], 30),
    hetznerStep({
      id: 'restore',
      title: 'Add the targets again',
      risk: 'disruptive',
      effect: 'New connections use all targets again',
      work: work('restore'),
      timeoutSeconds: HEALTHY_SECONDS,
      always: true,
    }),
    checksStep('after', 'Wait until all targets are healthy', SERVING, HEALTHY_SECONDS),
  ];
}

/**
 * Takes a host out of its load balancers before it goes down, or puts it back. Not for the restart of one service: that would
 * also drop the connections to all others.
 */
export function lifeCycleSteps(how: 'leave' | 'rejoin', inventory: Inventory, { host, service }: Restarted): Step[] {
  const work = listBalancersOf(host, inventory).map((balancer): CloudWork => ({ do: how, balancer, target: host }));
  if (work.length === 0 || service !== undefined) return [];
  const details =
    how === 'leave'
      ? { title: 'Leave the load balancer', timeoutSeconds: NO_PROGRESS_SECONDS }
      : { title: 'Rejoin the load balancer', timeoutSeconds: HEALTHY_SECONDS, always: true };
  return [hetznerStep({ id: `${how}-lb`, risk: 'disruptive', work, ...details })];
}
