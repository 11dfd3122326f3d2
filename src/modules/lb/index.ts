import { select } from '../../inventory/index.ts';
import type { Module, ServiceSummary } from '../contract/module.ts';
import { findProbeHost } from '../shared/steps.ts';
import { assessLb } from './assess.ts';
import { balancersOf, desiredCloudOf } from './balancers.ts';
import { CHECKS } from './checks.ts';
import { planLb, probesOf } from './plan.ts';

const SERVICE: ServiceSummary = {
  facts: [
    { label: 'Load balancers', check: 'exists', counts: 'exist' },
    { label: 'Health checks', check: 'healthy', counts: 'passing' },
    { label: 'Ports', check: 'requests', counts: 'respond' },
  ],
  works: 'The other targets take over the traffic',
  atRisk: 'If the last target of a port fails, that port stops',
  outage: "Applications and visitors can't reach any service",
};

/** Module 10: the load balancers at Hetzner, and MinIO's DNS records if their zone is there, too. */
export const lb: Module = {
  name: 'lb',
  number: 10,
  title: 'Load balancers',
  isPlural: true,
  requires: [],
  verbs: ['status', 'plan', 'deploy', 'failover', 'validate'],
  locks: ['lb'],
  credentials: [],
  checks: CHECKS,
  service: SERVICE,
  checklist: [
    { section: 'balancers', title: 'HAProxy', checks: ['lb-internal'] },
    { section: 'balancers', title: 'MariaDB', checks: ['lb-mariadb'] },
    { section: 'balancers', title: 'Public', checks: ['lb-public'] },
  ],
  prunes: true,
  hosts: (inventory) => {
    const names = new Set(balancersOf(inventory).flatMap(({ targets }) => targets.map(({ host }) => host)));
    return [...select(inventory, {}).filter(({ name }) => names.has(name)), findProbeHost('lb', inventory)];
  },
  plan: planLb,
  probes: probesOf,
  cloud: desiredCloudOf,
  assess: assessLb,
};
