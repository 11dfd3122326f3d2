import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import { loadInventory, parsePlatform } from '../../../src/inventory/index.ts';
import type { HostReport } from '../../../src/modules/contract/checks.ts';
import { HETZNER } from '../../../src/modules/contract/cloud.ts';
import { listDesiredBalancers, hostsInDns } from '../../../src/modules/lb/balancers.ts';
import { CHECKS } from '../../../src/modules/lb/checks.ts';
import { lb } from '../../../src/modules/lb/index.ts';
import { listDnsRecords } from '../../../src/modules/shared/dns-records.ts';
import { describeVerdict } from '../verdict.ts';

const inventory = loadInventory(join(import.meta.dirname, '../../../inventory/servers.tsv'));

const cloud = (dns: Partial<HostReport['checks'][number]> = {}): HostReport => ({
  host: HETZNER,
  outcome: 'ok',
  facts: {},
  reason: '',
  checks: CHECKS.filter(({ id }) => id !== 'requests').map(({ id }) => {
    return { id, answer: 'pass', value: '', text: 'fine', ...(id === 'dns' ? dns : {}) };
  }),
});

function orchestrator(changed: Record<string, string> = {}): HostReport {
  const ports = listDesiredBalancers(inventory).flatMap(({ name, services }) =>
    services.map(({ listenPort }) => [`request.${name}.${listenPort}`, 'answers']),
  );
  const names = listDnsRecords(hostsInDns(inventory), inventory.platform).map(({ name, zone, addresses }) => [
    `dns.${name}.${zone}`,
    addresses.join(','),
  ]);
  const facts = { ...Object.fromEntries([...ports, ...names]), ...changed } as Record<string, string>;
  return { host: 'install-01', outcome: 'ok', facts, checks: [], reason: '' };
}

const findResult = (id: string, ...answers: HostReport[]) => {
  const found = lb.assess(inventory, answers).find(({ check }) => check === id);
  return `${found?.answer ?? ''}: ${found?.text ?? ''}`;
};

describe('the checks of lb', () => {
  it('pass when Hetzner says so, every port answers and every name is right', () => {
    const results = lb.assess(inventory, [orchestrator(), cloud()]);
    expect(results.map(({ answer }) => answer)).toEqual(CHECKS.map(() => 'pass'));
  });

  it('name each port that does not answer, and why', () => {
    const said = orchestrator({ 'request.lb-haproxy.5672': 'refused', 'request.lb-mariadb.3306': 'odd' });
    const text = 'lb-haproxy refuses connections on port 5672; lb-mariadb responds in another protocol on port 3306';
    expect(findResult('requests', said, cloud())).toBe(`fail: ${text}`);
  });

  it.each([
    ['down', { 'request.lb-mariadb.3306': 'silent', 'request.proxysql-01.3306': 'answers' }],
    ['down', { 'request.lb-mariadb.3306': 'silent', 'request.proxysql-01.6033': 'answers' }],
    ['degraded', { 'request.lb-mariadb.3306': 'silent', 'request.proxysql-01.3306': 'refused' }],
    ['degraded', { 'request.lb-keybuzz-1.80': 'silent', 'request.lb-keybuzz-1.443': 'silent' }],
    ['down', { 'request.lb-keybuzz-1.443': 'refused', 'request.lb-keybuzz-2.443': 'refused' }],
    ['down', { 'request.lb-haproxy.6379': 'refused', 'request.haproxy-02.6379': 'answers' }],
    ['degraded', { 'request.lb-haproxy.6379': 'silent', 'request.haproxy-02.6379': 'silent' }],
  ])(
    'only find it down if nothing stands in for a dead port, and no other module explains it: %s with %j',
    (state, ports) => {
      expect(describeVerdict(lb, lb.assess(inventory, [orchestrator(ports), cloud()]))).toMatch(`${state}: `);
    },
  );

  it('are unknown when the orchestrator or Hetzner does not answer', () => {
    const silent: HostReport = { ...orchestrator(), outcome: 'unknown', facts: {}, reason: 'No route to install-01.' };
    expect(findResult('requests', silent, cloud())).toBe('unknown: No route to install-01');
    expect(
      findResult('healthy', orchestrator(), { ...cloud(), outcome: 'unknown', checks: [], reason: 'no token' }),
    ).toBe('unknown: no token');
  });

  it('say which records to enter when the zone is hosted elsewhere and a name is wrong', () => {
    const elsewhere = cloud({ answer: 'warn', value: 'elsewhere' });
    expect(findResult('dns', orchestrator(), elsewhere)).toBe(
      'pass: All names are correct; the zone is not at Hetzner',
    );
    const wrong = orchestrator({ 'dns.s3.keybuzz.io': '10.0.0.134' });
    const text = findResult('dns', wrong, elsewhere);
    expect(text).toContain('fail: s3.keybuzz.io resolves to 10.0.0.134, should be 10.0.0.131, 10.0.0.132, 10.0.0.134');
    expect(text).toContain('Create these records at the DNS host of keybuzz.io: minio-01 A 10.0.0.134, minio-02 A');
  });

  it('fail for a wrong record at Hetzner, even if the resolver still has the right answer', () => {
    expect(findResult('dns', orchestrator(), cloud({ answer: 'fail', text: 's3 A is missing' }))).toBe(
      'fail: s3 A is missing',
    );
  });
});

describe('the desired load balancers', () => {
  it('fit into lb11, have the addresses of the platform, and send nothing to the masters of K3s', () => {
    const all = listDesiredBalancers(inventory);
    expect(all.map(({ name, address, isPublic }) => `${name} ${address} ${isPublic ? 'public' : 'private'}`)).toEqual([
      'lb-haproxy 10.0.0.10 private',
      'lb-mariadb 10.0.0.20 private',
      'lb-keybuzz-1 10.0.0.5 public',
      'lb-keybuzz-2 10.0.0.6 public',
    ]);
    for (const { services, targets } of all) {
      expect(services.length).toBeLessThanOrEqual(5);
      expect(targets.length).toBeLessThanOrEqual(25);
      for (const { proxyProtocol, health } of services)
        expect([proxyProtocol, health.interval, health.retries]).toEqual([false, 3, 3]);
    }
    expect(all.flatMap(({ targets }) => targets.map(({ host }) => host)).join()).not.toContain('master');
    expect(all.flatMap(({ services }) => services.map(({ listenPort }) => listenPort))).not.toContain(6443);
  });

  it('follow platform.yaml, and so do the requests and the checks', () => {
    const text = `
      domain: example.org
      loadBalancers:
        internal: { name: inner, address: 10.0.9.1 }
        public: [{ name: front, address: 10.0.9.2 }]`;
    const other = { ...inventory, platform: parsePlatform(text, 'platform.yaml') };
    expect(listDesiredBalancers(other).map(({ name, address, summaryCheck }) => [name, address, summaryCheck])).toEqual(
      [
        ['inner', '10.0.9.1', 'lb-internal'],
        ['lb-mariadb', '10.0.0.20', 'lb-mariadb'],
        ['front', '10.0.9.2', 'lb-public'],
      ],
    );
    const { ENDPOINTS, DNS_NAMES } = lb.probes(other)[0]?.inputs ?? {};
    expect(ENDPOINTS).toContain('front 10.0.9.2 443 tls');
    expect(DNS_NAMES).toContain('s3.example.org');
    const texts = lb
      .assess(other, [orchestrator(), cloud()])
      .map((result) => result.text)
      .join();
    expect(texts).toContain('Port 5432 of inner was not checked');
    expect(texts).toContain('minio-01.example.org does not resolve');
  });
});
