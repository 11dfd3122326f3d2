import type { Module, ServiceSummary } from '../contract/module.ts';
import { probeHostOf } from '../shared/steps.ts';
import { assessRedis } from './assess.ts';
import { CHECKS } from './checks.ts';
import { findMembers, ROLES } from './members.ts';
import { planRedis, planRepair, probesOf } from './plan.ts';

const SERVICE: ServiceSummary = {
  facts: [
    { label: 'Primary', check: 'one-primary' },
    { label: 'Replicas', check: 'replica-links', counts: 'in sync' },
    { label: 'Sentinels', check: 'sentinels-agree', counts: 'agree' },
    { label: 'HAProxy', check: 'haproxy-points-to-primary', counts: 'route to the primary' },
  ],
  works: 'Reads and writes work',
  atRisk: 'If one more node fails, writes stop',
  outage: "Applications can't read or write",
};

/** Module 4: three Redis nodes, each with a Sentinel; HAProxy routes port 6379 to the primary. */
export const redis: Module = {
  name: 'redis',
  number: 4,
  title: 'Redis',
  requires: ['base'],
  verbs: ['status', 'plan', 'deploy', 'failover', 'drill', 'validate', 'remove', 'adopt'],
  locks: ['haproxy', 'redis'],
  credentials: [
    {
      name: 'REDIS_PASSWORD',
      bytes: 32,
      importedFrom: 'redis.env:REDIS_PASSWORD',
      files: [
        '/etc/redis/keybuzz.conf',
        '/etc/redis/redis.conf',
        '/etc/redis/sentinel.conf',
        '/etc/haproxy/conf.d/40-redis.cfg',
        '/etc/keybuzz/redis-update-master.conf',
      ],
    },
    {
      name: 'SENTINEL_PASSWORD',
      bytes: 32,
      files: ['/etc/redis/sentinel.conf', '/etc/keybuzz/redis-update-master.conf'],
    },
  ],
  checks: CHECKS,
  restartChecks: ['one-primary', 'replica-links'],
  service: SERVICE,
  roles: ROLES,
  checklist: [
    { section: 'stateful', title: 'Redis' },
    { section: 'stateful', title: 'HAProxy tracks the primary', checks: ['update-primary'] },
    { section: 'failovers', title: 'Redis' },
  ],
  traces: ['6379', 'redis-server.service', '/opt/keybuzz/redis/data'],
  adoption: {
    ports: { servers: ['6379', '26379'], proxies: ['6379'] },
    canFailOver: true,
    rebootCheck: 'entry-follows',
    repair: { check: 'entry-follows', purpose: 'repair its HAProxy', plan: planRepair },
  },
  hosts: (inventory) => {
    const { servers, proxies } = findMembers(inventory);
    const probeHost = probeHostOf(inventory);
    return [...servers, ...proxies, ...(probeHost === undefined ? [] : [probeHost])];
  },
  plan: planRedis,
  probes: probesOf,
  assess: assessRedis,
};
