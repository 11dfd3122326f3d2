import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { loadInventory, type Host, type Inventory } from '../../../src/inventory/index.ts';
import type { HostReport } from '../../../src/modules/contract/checks.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { createInventory } from '../../../src/modules/inventory/index.ts';
import { redis } from '../../../src/modules/redis/index.ts';

const whole = loadInventory(join(import.meta.dirname, '../../../inventory/servers.tsv'));

const module = createInventory(MODULES);

const buildAnswers = (inventory: Inventory): HostReport[] =>
  inventory.hosts.map(({ name, privateIp }) => ({
    host: name,
    outcome: 'ok',
    checks: [],
    reason: '',
    facts: { name, address: 'yes', 'route.source': privateIp, 'peers.unreachable': '' },
  }));

/** What does not pass, as `check: answer text`. */
function notPassing(inventory: Inventory, answers = buildAnswers(inventory)): string[] {
  return module
    .assess(inventory, answers)
    .flatMap(({ check, answer, text }) => (answer === 'pass' ? [] : [`${check}: ${answer} ${text}`]));
}

/** The fleet with one host changed, or without it. */
function withHost(name: string, change: Partial<Host> | undefined): Inventory {
  const hosts = whole.hosts.flatMap((host) => (host.name !== name ? [host] : change ? [{ ...host, ...change }] : []));
  return { ...whole, hosts };
}

/** The fleet's answers with one host's facts changed. */
function withFacts(name: string, facts: Record<string, string>): HostReport[] {
  return buildAnswers(whole).map((one) => (one.host === name ? { ...one, facts: { ...one.facts, ...facts } } : one));
}

describe('the checks of the inventory', () => {
  it('pass for the platform', () => {
    expect(notPassing(whole)).toEqual([]);
  });

  it.each([
    ['redis-01', 'redis-01.keybuzz.io'],
    ['redis-01', 'redis-01.localdomain'],
    ['redis-01', 'REDIS-01'],
    ['db-master-01', 'pg-01.db.keybuzz.io'],
    ['db-master-01', 'pg-01.db.keybuzz.io.'],
  ])('pass when %s has the name %s', (host, name) => {
    expect(notPassing(whole, withFacts(host, { name }))).toEqual([]);
  });

  it.each(['redis-02.keybuzz.io', 'redis-011', ''])('fail when redis-01 has the name "%s"', (name) => {
    expect(notPassing(whole, withFacts('redis-01', { name }))).toEqual([expect.stringContaining('identity: fail')]);
  });

  it('name the module that lacks hosts', () => {
    expect(notPassing(withHost('redis-03', undefined))).toEqual([
      'roles: fail Redis needs 3 hosts with role redis (it has 2)',
    ]);
  });

  it('count only the hosts that a module selects: 3 of 5 PostgreSQL, 2 of 3 load balancers', () => {
    expect(redis.hosts(whole).filter(({ role }) => role === 'lb')).toHaveLength(2);
    expect(notPassing(withHost('api-gateway-01', undefined)).join()).not.toContain('roles');
    expect(notPassing(withHost('db-slave-02', { stack: 'postgres-standalone' }))).toEqual([
      'roles: fail PostgreSQL needs 3 hosts with stack patroni-node (it has 2)',
    ]);
  });

  it.each([
    ['with another name', { name: 'old-redis' }, 'identity'],
    ['without its address', { address: 'no' }, 'identity'],
    ['that uses the public route', { 'route.source': '203.0.113.123' }, 'private-route'],
    ['without a route', { 'route.source': '' }, 'private-route'],
    ['that does not reach a peer', { 'peers.unreachable': '10.0.0.124' }, 'peers'],
  ])('fail for a host %s', (_, facts, check) => {
    const found = notPassing(whole, withFacts('redis-01', facts));
    expect(found).toHaveLength(1);
    expect(found[0]).toMatch(new RegExp(`^${check}: fail .*redis-01`));
  });

  it('name the peers that are not reached', () => {
    const found = notPassing(whole, withFacts('redis-01', { 'peers.unreachable': '10.0.0.124,10.0.0.125' }));
    expect(found[0]).toContain("Can't reach redis-02 (redis-01); Can't reach redis-03 (redis-01)");
  });

  it('ask each host only about the peers it shares a role with', () => {
    const peers = (name: string) => module.probes(whole).find(({ host }) => host === name)?.inputs.PEER_ADDRESSES;
    expect(peers('redis-01')).toEqual(['10.0.0.124', '10.0.0.125']);
    expect(peers('haproxy-01')).toEqual(['10.0.0.12']);
    expect(peers('k8s-master-01')).toEqual(['10.0.0.101', '10.0.0.102']);
    expect(peers('vault-01')).toEqual([]);
  });

  it('say why a host is unreachable', () => {
    const answers = buildAnswers(whole).map((one) =>
      one.host === 'queue-01'
        ? { ...one, outcome: 'unknown' as const, facts: {}, reason: 'The SSH key of queue-01 has changed.' }
        : one,
    );
    expect(notPassing(whole, answers)).toEqual(
      ['reachable', 'identity', 'private-route', 'peers'].map(
        (check) => `${check}: unknown The SSH key of queue-01 has changed`,
      ),
    );
  });
});
