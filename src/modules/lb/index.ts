import { select, type Inventory } from '../../inventory/index.ts';
import { defineModule } from '../shared/define-module.ts';
import { listDnsRecords } from '../shared/dns-records.ts';
import { findProbeHost } from '../shared/roles.ts';
import { checksStep } from '../shared/steps.ts';
import { listDesiredBalancers, describeCloud, hostsInDns, listBalancers, listTargetPorts } from './balancers.ts';
import { CHECKS } from './checks.ts';
import { deploySteps, failoverSteps, lifeCycleSteps } from './operations.ts';
import { readBalancers } from './state.ts';

const describeRequests = (site: Inventory) => ({
  ENDPOINTS: listBalancers(site.platform).flatMap(({ name, address, services, isPublic, targets }) =>
    services.flatMap((service) => [
      `${name} ${address} ${service.port} ${service.protocol}`,
      ...(isPublic ? [] : select(site, targets)).flatMap((host) =>
        listTargetPorts(service).map((port) => `${host.name} ${host.privateIp} ${port} ${service.protocol}`),
      ),
    ]),
  ),
  DNS_NAMES: listDnsRecords(hostsInDns(site), site.platform).map(({ name, zone }) => `${name}.${zone}`),
});

/** Module 10: the load balancers at Hetzner, and MinIO's DNS records if their zone is there, too. */
export const lb = defineModule({
  name: 'lb',
  number: 10,
  title: 'Load balancers',
  isPlural: true,
  hosts(site) {
    const names = new Set(listDesiredBalancers(site).flatMap(({ targets }) => targets.map(({ host }) => host)));
    return [...site.hosts.filter(({ name }) => names.has(name)), findProbeHost('lb', site)];
  },

  // The orchestrator sends a request to every port of every load balancer and of the private ones' targets, and
  // resolves MinIO's names.
  status: (site) => [
    {
      script: 'status-host.sh',
      on: [findProbeHost('lb', site)],
      inputs: describeRequests(site),
      timeoutSeconds: 30,
    },
  ],
  cloud: describeCloud,
  checks: CHECKS,
  read: readBalancers,
  service: {
    facts: [
      { label: 'Load balancers', check: 'exists', counts: 'exist' },
      { label: 'Health checks', check: 'healthy', counts: 'passing' },
      { label: 'Ports', check: 'requests', counts: 'respond' },
    ],
    works: 'The other targets take over the traffic',
    atRisk: 'If the last target of a port fails, that port stops',
    outage: "Applications or visitors can't reach their services",
  },
  checklist: [
    { section: 'balancers', title: 'HAProxy', checks: ['lb-internal'] },
    { section: 'balancers', title: 'MariaDB', checks: ['lb-mariadb'] },
    { section: 'balancers', title: 'Public', checks: ['lb-public'] },
  ],

  leave: (site, restarted) => lifeCycleSteps('leave', site, restarted),
  rejoin: (site, restarted) => lifeCycleSteps('rejoin', site, restarted),

  operations: {
    deploy: (site) => deploySteps(site, false),
    'deploy --prune': (site) => deploySteps(site, true),
    failover: failoverSteps,
    validate: () => [checksStep('requests', 'Test all ports', ['requests'], 0)],
  },
});
