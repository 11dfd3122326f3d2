import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { projectFile } from '../../src/core/project-file.ts';
import { DEFAULT_PLATFORM, listLoadBalancers, loadInventory, parsePlatform } from '../../src/inventory/index.ts';
import { runCli } from '../helpers/cli.ts';

const EXAMPLE = readFileSync(projectFile('inventory/platform.yaml'), 'utf8');
const SERVERS = readFileSync(projectFile('inventory/servers.tsv'), 'utf8');

const parse = (text: string) => parsePlatform(text, 'platform.yaml');

describe('platform.yaml', () => {
  it('shows the defaults in its example, with or without the # before them', () => {
    expect(parse(EXAMPLE)).toEqual(DEFAULT_PLATFORM);
    expect(parse(EXAMPLE.replace(/^#(?=\w| {2})/gm, ''))).toEqual(DEFAULT_PLATFORM);
    expect(parse(EXAMPLE.replace(/^#(?=\w)/gm, ''))).toEqual(DEFAULT_PLATFORM);
  });

  it("derives the load balancers' addresses from the network, and the apps' names from the domain", () => {
    const platform = parse('domain: example.org\nnetwork: 172.20.8.0/24\napps: { shop: { port: 80 } }');
    expect(listLoadBalancers(platform).map(({ address }) => address)).toEqual(
      ['10', '20', '5', '6'].map((last) => `172.20.8.${last}`),
    );
    expect(platform.apps).toEqual([
      { name: 'shop', host: 'shop.example.org', image: '', port: 80, replicas: 2, health: '/' },
    ]);
  });

  it('adds settings of sshd and the kernel to ours, and takes numbers as text', () => {
    const { hosts, postgresql } = parse('hosts: { sshd: { MaxSessions: 8 } }\npostgresql: { version: 17 }');
    expect(hosts.sshd).toEqual({ ...DEFAULT_PLATFORM.hosts.sshd, MaxSessions: '8' });
    expect(postgresql.version).toBe('17');
  });

  it.each(['9223372036854775807', '1.30', '0755', '1e3'])('keeps the number %s as it is written', (number) => {
    expect(parse(`hosts: { sysctl: { a.b: ${number} } }`).hosts.sysctl['a.b']).toBe(number);
  });

  it.each([
    ['domain: Example.org', 'line 1, domain: "Example.org" is not valid. Write a domain name in lower case'],
    ['\nnetwork: 10.1.0.7/16', 'line 2, network: "10.1.0.7/16" is not valid. Write a network by its first address'],
    ['redis:\n  cluster: a\n  name: b', 'line 3, redis/name: is not a setting. The settings here are cluster.'],
    ['\npostgres:\n  cluster: a', 'line 2, postgres: is not a setting. The settings here are domain, network,'],
    ['redis:\n  cluster:', 'line 2, redis/cluster: is empty. Write'],
    ['redis: &same { cluster: a }\nmariadb: *same', 'line 2: Aliases such as *same are not supported'],
    ['redis: fast', 'line 1, redis: "fast" is not valid. The settings here are cluster.'],
    ['postgresql:\n  synchronous: on', 'line 2, postgresql/synchronous: "on" is not valid. Write true or false.'],
    ['postgresql: { database: postgres }', 'no name of a built-in database or user'],
    ['hosts:\n  timeZone: europe/paris', 'line 2, hosts/timeZone: "europe/paris" is not valid. Write a time zone'],
    ['hosts:\n  resolvers:\n    - 1.1.1.1\n    - dns', 'line 4, hosts/resolvers/1: "dns" is not valid. Write an IP'],
    ['hosts:\n  resolvers: []', 'line 2, hosts/resolvers: [] is not valid. Write a list in [ ], with at least one'],
    ['minio: { drivesPerNode: 0 }', 'minio/drivesPerNode: 0 is not valid. Write a whole number from 1 to'],
    ['apps:\n  shop:\n    replicas: 3', 'line 2, apps/shop/port: is missing. Write a whole number from 1 to 65535.'],
    ['apps:\n  git: { url: "ext::sh -c id" }', 'line 2, apps/git/url: "ext::sh -c id" is not valid'],
    ['apps:\n  git: { url: /origin, path: ../etc }', 'line 2, apps/git/path: "../etc" is not valid'],
    ['apps:\n  shop:', 'line 2, apps/shop/port: is missing'],
    ['apps:\n  My App: { port: 80 }', 'line 2, apps/My App: is not a valid name. List apps by names of'],
    [
      'apps:\n  a: { port: 1 }\n  b: { port: 2, host: a.keybuzz.io }',
      'line 3, apps/b/host: a.keybuzz.io already belongs',
    ],
    ['loadBalancers:\n  mariadb: { address: 10.1.0.2 }', 'line 2, loadBalancers/mariadb/address: 10.1.0.2 is outside'],
    ['loadBalancers:\n  mariadb: { name: lb-haproxy }', 'line 2, loadBalancers/mariadb/name: another load balancer'],
    ['k3s:\n  pods: 10.42.0.0/15', 'k3s/services: 10.43.0.0/16 overlaps with the pod network 10.42.0.0/15'],
    ['downloads: { base: "https://me:secret@example.org" }', 'without a password'],
    ['downloads:\n  pins:\n    mino: {}', 'line 3, downloads/pins/mino: is not a valid name. List pins by the name'],
    ['postgresql: { cluster: no }', 'line 1, postgresql/cluster: "no" is not valid. Choose another name'],
    ['network: 0.0.0.0/0', 'line 1, network: "0.0.0.0/0" is not valid. Write a network by its first address, within'],
    ['k3s:\n  pods: 172.0.0.0/8', 'line 2, k3s/pods: "172.0.0.0/8" is not valid'],
    ['hosts:\n  sshd: { Match: all }', 'line 2, hosts/sshd/Match: is not a valid name'],
    ['hosts:\n  sshd: { INCLUDE: /etc/more }', 'but not Match or Include'],
    ['hosts:\n  sshd: { Maxsessions: 8 }', 'spelt as in man sshd_config'],
    ['domain: a.org\ndomain: b.org', 'line 2: Map keys must be unique'],
    ['- domain', 'the file: ["domain"] is not valid'],
  ])('refuses %j with the line and the fix', (text, message) => {
    expect(() => parse(text)).toThrow(message);
  });

  it('lists all mistakes at once', () => {
    expect(() => parse('domain: a\nnetwork: b\nredis: { cluster: 1 }')).toThrow('platform.yaml has 3 errors');
  });
});

describe('platform.yaml beside servers.tsv', () => {
  let folder: string;
  const file = (name: string) => join(folder, name);

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'keybuzz-platform-'));
    writeFileSync(file('servers.tsv'), SERVERS);
  });

  afterEach(() => rmSync(folder, { recursive: true }));

  it('may be missing, but not unreadable', () => {
    expect(loadInventory(file('servers.tsv')).platform).toEqual(DEFAULT_PLATFORM);
    mkdirSync(file('platform.yaml'));
    expect(() => loadInventory(file('servers.tsv'))).toThrow("can't be read");
  });

  it('refuses a network that leaves hosts out, in one error', () => {
    writeFileSync(file('platform.yaml'), 'network: 172.20.0.0/16');
    expect(() => loadInventory(file('servers.tsv'))).toThrow(
      /has 1 error:\n.* is outside of the network 172.20.0.0\/16, like 51 other hosts/,
    );
  });

  it.each(['pods', 'services'])('refuses k3s.%s with a host in it', (key) => {
    writeFileSync(file('platform.yaml'), `k3s: { ${key}: 10.0.0.192/27 }`);
    expect(() => loadInventory(file('servers.tsv'))).toThrow(
      new RegExp(`line \\d+.* 10.0.0.200 is in K3s' network for ${key}.* k3s.${key} in platform.yaml`),
    );
  });

  it("refuses a load balancer with a host's address", () => {
    writeFileSync(file('platform.yaml'), 'loadBalancers: { internal: { address: 10.0.0.123 } }');
    expect(() => loadInventory(file('servers.tsv'))).toThrow(
      '10.0.0.123 already belongs to the load balancer lb-haproxy (platform.yaml)',
    );
  });

  it.each(['bot', 'worker', 'status'])('keeps `keybuzz %s` from starting while it has a mistake', async (word) => {
    writeFileSync(file('platform.yaml'), '\nnetwork: 10.0.0/16');
    const ran = await runCli([word], { KEYBUZZ_INVENTORY: file('servers.tsv') });
    expect(ran).toMatchObject({
      code: 78,
      stderr: expect.stringContaining('line 2, network: "10.0.0/16" is not valid'),
    });
  });
});
