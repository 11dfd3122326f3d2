import { describe, expect, it } from '@jest/globals';
import { toBalancer } from '../../src/hetzner/current-state.ts';
import { BalancerResponse, NetworkResponse, ServerResponse } from '../../src/hetzner/schemas.ts';

const SERVER = { id: 1, name: 'redis-01', status: 'running' };
const CHECK = { protocol: 'http', port: 80, interval: 3, timeout: 2, retries: 3 };
const SERVICE = { protocol: 'tcp', listen_port: 80, destination_port: 80, proxyprotocol: false, health_check: CHECK };
const BALANCER = {
  id: 2,
  name: 'lb',
  public_net: { enabled: false },
  private_net: [],
  load_balancer_type: { name: 'lb11', max_services: 5 },
  algorithm: { type: 'round_robin' },
  services: [],
  targets: [],
};

const readBalancer = (fields: object) => toBalancer(BalancerResponse.parse({ ...BALANCER, ...fields }), []);

describe("Hetzner's responses", () => {
  it.each([{ network: 3 }, { network: 3, ip: null }, {}])(
    'may have the private_net entry %j beside a usable one',
    (odd) => {
      const private_net = [odd, { network: 4, ip: '10.0.0.1', alias_ips: null }];
      expect(ServerResponse.parse({ ...SERVER, private_net }).private_net).toEqual([
        { network: 4, ip: '10.0.0.1', alias_ips: [] },
      ]);
      expect(readBalancer({ private_net }).networks).toEqual([{ id: 4, ip: '10.0.0.1' }]);
    },
  );

  it.each([[null], [[{ status: 'healthy' }]]])(
    'leave the health of a target unknown with health_status %j',
    (health_status) => {
      const { targets } = readBalancer({
        targets: [{ type: 'server', server: { id: 1 }, use_private_ip: null, health_status }],
      });
      expect(targets.map(({ health }) => health.size)).toEqual([0]);
    },
  );

  it.each([null, { path: null, tls: null, status_codes: null }])('keep a port with health_check.http %j', (http) => {
    expect(readBalancer({ services: [{ ...SERVICE, health_check: { ...CHECK, http } }] }).services).toHaveLength(1);
  });

  it('may have protocols, targets and algorithms that we do not know', () => {
    const fields = {
      services: [{ ...SERVICE, protocol: 'udp' }, SERVICE],
      targets: [{ type: 'pod' }],
      algorithm: { type: 'hash' },
    };
    expect(readBalancer(fields)).toMatchObject({ services: [{ protocol: 'tcp' }], targets: [], algorithm: 'hash' });
  });

  it('may have null for a list, and count as unprotected without the field', () => {
    expect(NetworkResponse.parse({ id: 1, name: '', subnets: null }).subnets).toEqual([]);
    expect(ServerResponse.parse({ ...SERVER, private_net: null }).protection).toEqual({
      delete: false,
      rebuild: false,
    });
  });
});
