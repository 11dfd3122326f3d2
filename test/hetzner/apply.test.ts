import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import type { ProjectWork } from '../../src/modules/contract/cloud.ts';
import { DEPLOY, desiredCloud, desired, buildReconcileWork, startProject, until, type TestProject } from './project.ts';

let project: TestProject;

beforeEach(async () => {
  project = await startProject();
});

afterEach(async () => {
  await project.sandbox.close();
});

const balancer = (name: string) => {
  const found = project.sandbox.balancer(name);
  if (found === undefined) throw new Error(`${name} does not exist`);
  return found;
};

const allHealthy = () => until(async () => (await project.check('healthy')).startsWith('pass'), 'all are healthy');

describe('deploy lb', () => {
  it('creates the four load balancers and the DNS records, and then has nothing left to do', async () => {
    await project.deploy();
    await allHealthy();
    const checks = await project.hetzner.runChecks(desiredCloud, new AbortController().signal);
    expect(checks.map(({ id, answer }) => `${id} ${answer}`)).toEqual(
      [
        'api',
        'exists',
        'settings',
        'services',
        'targets',
        'address',
        'public',
        'healthy',
        'servers',
        'protection',
        'dns',
        'lb-internal',
        'lb-mariadb',
        'lb-public',
      ].map((id) => `${id} pass`),
    );
    expect(checks.at(-1)?.text).toBe(
      'lb-keybuzz-1 (10.0.0.5), lb-keybuzz-2 (10.0.0.6): configured correctly, 20 of 20 health checks pass',
    );
    expect(balancer('lb-haproxy')).toMatchObject({
      type: 'lb11',
      algorithm: 'least_connections',
      isPublic: false,
      network: { ip: '10.0.0.10' },
    });
    expect(balancer('lb-keybuzz-1')).toMatchObject({ isPublic: true, network: { ip: '10.0.0.5' } });
    expect(project.sandbox.world.balancers.size).toBe(4);
    const before = project.changes();
    expect(await project.deploy()).toEqual([]);
    for (const work of DEPLOY) expect(await project.plan(work)).toEqual([]);
    expect(project.changes()).toBe(before);
  });

  it('creates a private load balancer, attaches it with its address, then adds targets one by one', async () => {
    await project.run(buildReconcileWork('lb-mariadb'));
    const asked = project.sandbox.exchanges.filter(({ method }) => method === 'POST').map(({ path }) => path);
    expect(asked.map((path) => path.replace(/\d+/, 'N'))).toEqual([
      '/load_balancers',
      '/load_balancers/N/actions/attach_to_network',
      '/load_balancers/N/actions/add_target',
      '/load_balancers/N/actions/add_target',
    ]);
  });

  it('reports exactly what somebody changed, and corrects it', async () => {
    await project.deploy();
    await allHealthy();
    const haproxy = balancer('lb-haproxy');
    const service = haproxy.services.find(({ listen_port }) => listen_port === 6379);
    Object.assign(service?.health_check ?? {}, { interval: 15 });
    haproxy.targets = haproxy.targets.filter(({ serverId }) => serverId !== project.sandbox.server('haproxy-02').id);
    haproxy.algorithm = 'round_robin';
    haproxy.isPublic = true;
    expect(await project.plan(buildReconcileWork('lb-haproxy'))).toEqual([
      'algorithm least_connections',
      'service 6379',
      'target haproxy-02',
      'public-interface off',
    ]);
    expect(await project.check('services')).toBe(
      'fail: lb-haproxy needs other settings for port 6379 (health interval 15 -> 3)',
    );
    expect(await project.check('targets')).toBe('fail: lb-haproxy needs target haproxy-02');
    expect(await project.check('public')).toBe('fail: lb-haproxy needs its public interface off');
    expect(await project.run(buildReconcileWork('lb-haproxy'))).toHaveLength(4);
    await allHealthy();
    expect(await project.deploy()).toEqual([]);
  });

  describe('when the last free service of a load balancer is taken just before', () => {
    /** Removes a service, and puts another one in its place as soon as a worker wants to add it again. */
    async function takeBefore(change: { listen_port?: number }): Promise<string[]> {
      await project.deploy();
      const { services } = balancer('lb-haproxy');
      const [ours] = services.splice(-1);
      project.sandbox.disturb(({ path }) => {
        if (path.endsWith('/add_service') && ours !== undefined && services.length === 4) {
          services.push({ ...ours, ...change });
        }
        return undefined;
      });
      return project.run(buildReconcileWork('lb-haproxy'));
    }

    it('is done if another worker made the same change', async () => {
      await takeBefore({});
      expect(balancer('lb-haproxy').services).toHaveLength(5);
    });

    it('fails if it is a service of somebody else', async () => {
      await expect(takeBefore({ listen_port: 9999 })).rejects.toThrow('resource_limit_exceeded');
    });
  });

  it('shows unknown services and targets, and removes them only with --prune', async () => {
    await project.deploy();
    const mariadb = balancer('lb-mariadb');
    const [first] = mariadb.services;
    if (first !== undefined) mariadb.services.push({ ...first, listen_port: 9999 });
    const strange = { type: 'server' as const, isPrivate: true, sinceMs: 0 };
    mariadb.targets.push({ ...strange, serverId: project.sandbox.server('app-01').id });
    expect(await project.plan(buildReconcileWork('lb-mariadb'))).toEqual([]);
    expect(await project.check('targets')).toMatch(/^warn: lb-mariadb also has target app-01 \(not managed/);
    expect(await project.check('services')).toMatch(/^warn: lb-mariadb also has port 9999/);
    const { notes } = await project.hetzner.preview(buildReconcileWork('lb-mariadb'), new AbortController().signal);
    expect(notes.join('\n')).toMatch(/port 9999 .* kept[^]*target app-01 .* kept/);
    await allHealthy();
    expect(await project.run(buildReconcileWork('lb-mariadb', true))).toEqual(['service 9999', 'target app-01']);
    expect(balancer('lb-mariadb')).toMatchObject({ services: [{ listen_port: 3306 }], targets: [{}, {}] });
  });

  it('reports who else uses the address, and changes nothing', async () => {
    const { sandbox } = project;
    sandbox.server('install-01').privateNet.push({ network: sandbox.networkId, ip: '10.0.0.20', aliasIps: [] });
    const { obstacles } = await project.hetzner.preview(buildReconcileWork('lb-mariadb'), new AbortController().signal);
    expect(obstacles).toMatchObject([{ reason: '10.0.0.20 is already used by server install-01' }]);
    await expect(project.run(buildReconcileWork('lb-mariadb'))).rejects.toThrow('10.0.0.20 is already used by server');
    expect(await project.check('address')).toContain('10.0.0.20 is already used by server install-01');
    expect(project.changes()).toBe(0);
  });

  it('advises to adopt the name of a load balancer that has the address, not to take the address away', async () => {
    await project.deploy();
    balancer('lb-mariadb').name = 'lb-proxysql';
    const { obstacles } = await project.hetzner.preview(buildReconcileWork('lb-mariadb'), new AbortController().signal);
    expect(obstacles.map(({ fix }) => fix).join()).toMatch(
      /^To use lb-proxysql instead of creating lb-mariadb, set the name/,
    );
  });

  describe.each([
    ['leads to 6033', 6033],
    ['is checked on 6033', 3306],
  ])('with a port 3306 that %s', (_, destination) => {
    beforeEach(async () => {
      await project.deploy();
      const [service] = balancer('lb-mariadb').services;
      Object.assign(service ?? {}, { destination_port: destination });
      Object.assign(service?.health_check ?? {}, { port: 6033 });
      await allHealthy();
    });

    it('leaves the port alone while it works, also with --prune, and warns', async () => {
      expect(await project.run(buildReconcileWork('lb-mariadb', true))).toEqual([]);
      expect(await project.check('services')).toMatch(
        /^warn: lb-mariadb: port 3306 may be in use, so KeyBuzz leaves it/,
      );
      expect(await project.check('lb-mariadb')).toMatch(/^pass/);
    });

    it('corrects the port while its backends are down only with --prune', async () => {
      for (const host of ['proxysql-01', 'proxysql-02']) project.sandbox.silence(host, [6033]);
      await until(async () => (await project.check('healthy')).includes('proxysql-02'), 'it is noticed');
      expect(await project.run(buildReconcileWork('lb-mariadb'))).toEqual([]);
      expect(await project.run(buildReconcileWork('lb-mariadb', true))).toEqual(['service 3306']);
    });
  });

  it('changes a wrong address only if no port works there', async () => {
    await project.deploy();
    await allHealthy();
    balancer('lb-mariadb').network = { id: project.sandbox.networkId, ip: '10.0.0.99' };
    expect(await project.check('address')).toContain('lb-mariadb has 10.0.0.99, not 10.0.0.20');
    const preview = () => project.hetzner.preview(buildReconcileWork('lb-mariadb'), new AbortController().signal);
    expect((await preview()).obstacles).toMatchObject([
      { reason: expect.stringContaining('may be in use at 10.0.0.99') },
    ]);

    for (const host of ['proxysql-01', 'proxysql-02']) project.sandbox.silence(host, [3306]);
    await until(async () => (await preview()).obstacles.length === 0, 'no port works');
    const planned = await project.plan(buildReconcileWork('lb-mariadb'));
    expect(planned).toEqual(['address 10.0.0.99', 'address 10.0.0.20', 'target proxysql-01', 'target proxysql-02']);
    expect(await project.run(buildReconcileWork('lb-mariadb'))).toEqual(planned);
  });

  it('refuses changes that were not in the approved plan', async () => {
    await project.deploy();
    balancer('lb-mariadb').algorithm = 'round_robin';
    const preconditions = { isApproved: () => Promise.resolve(false), timeoutMs: 1_000 };
    const before = project.changes();
    const doing = project.hetzner.apply(buildReconcileWork('lb-mariadb'), preconditions, new AbortController().signal);
    await expect(doing).rejects.toThrow('does not cover this: least_connections, algorithm');
    expect(project.changes()).toBe(before);
  });

  it('replaces public targets one by one, so that another one always serves', async () => {
    await project.deploy();
    await allHealthy();
    const mariadb = balancer('lb-mariadb');
    mariadb.isPublic = true;
    for (const target of mariadb.targets) target.isPrivate = false;
    await project.run(buildReconcileWork('lb-mariadb'));
    expect(balancer('lb-mariadb')).toMatchObject({
      isPublic: false,
      targets: [{ isPrivate: true }, { isPrivate: true }],
    });
    const asked = project.sandbox.exchanges.filter(({ path }) => /(?:remove|add)_target$/.test(path)).slice(-4);
    expect(asked.map(({ path }) => path.split('/').at(-1))).toEqual([
      'remove_target',
      'add_target',
      'remove_target',
      'add_target',
    ]);
  });

  it('does not prune a label selector while none of its own targets is healthy', async () => {
    await project.deploy();
    balancer('lb-mariadb').targets.push({
      type: 'label_selector',
      selector: 'role=proxy',
      isPrivate: true,
      sinceMs: 0,
    });
    for (const host of ['proxysql-01', 'proxysql-02']) project.sandbox.silence(host, [3306]);
    await until(
      async () => (await project.check('healthy')).includes('proxysql-02 behind lb-mariadb: port 3306 unhealthy'),
      'it is noticed',
    );
    const preconditions = { isApproved: () => Promise.resolve(true), timeoutMs: 100 };
    const work = buildReconcileWork('lb-mariadb', true);
    await expect(project.hetzner.apply(work, preconditions, new AbortController().signal)).rejects.toThrow(
      'role=proxy',
    );
    expect(balancer('lb-mariadb').targets).toHaveLength(3);
  });

  it('corrects changed DNS records, and ignores a zone that is hosted elsewhere', async () => {
    await project.deploy();
    const [zone] = project.sandbox.world.zones.values();
    const s3 = zone?.rrsets.find(({ name }) => name === 's3');
    Object.assign(s3 ?? {}, { records: [{ value: '10.0.0.99' }], ttl: 60 });
    const names: ProjectWork = { do: 'records', zone: 'keybuzz.io', records: desiredCloud.records };
    expect(await project.check('dns')).toContain('10.0.0.131, 10.0.0.132, 10.0.0.134 (was 10.0.0.99)');
    expect(await project.run(names)).toEqual(['dns s3 A', 'dns s3 A']);
    expect(s3).toMatchObject({ ttl: 300, records: [{}, {}, {}] });
    project.sandbox.world.zones.clear();
    expect(await project.plan(names)).toEqual([]);
    expect(await project.check('dns')).toBe('warn: keybuzz.io is not in this Hetzner project');
  });

  it('gives up on a DNS record that never becomes what was asked', async () => {
    await project.deploy();
    const [zone] = project.sandbox.world.zones.values();
    const s3 = zone?.rrsets.find(({ name }) => name === 's3') ?? {};
    Object.defineProperty(s3, 'records', { get: () => [{ value: '10.0.0.99' }], set: () => undefined });
    const work: ProjectWork = { do: 'records', zone: 'keybuzz.io', records: desiredCloud.records };
    const preconditions = { isApproved: () => Promise.resolve(true), timeoutMs: 100 };
    const applying = project.hetzner.apply(work, preconditions, new AbortController().signal);
    await expect(applying).rejects.toThrow('Hetzner did not change s3 A.');
  });
});

describe('the comparison of inventory and project', () => {
  it('reports missing and unknown servers, and different names and addresses', async () => {
    const { sandbox } = project;
    expect(await project.check('servers')).toBe('pass: Servers match the inventory');
    const address = (name: string, ip?: string) => {
      const [net] = sandbox.server(name).privateNet.splice(0);
      if (net !== undefined && ip !== undefined) sandbox.server(name).privateNet.push({ ...net, ip });
    };
    sandbox.server('app-01').name = 'stranger';
    address('stranger', '10.0.9.9');
    address('redis-01');
    address('redis-02', '10.0.0.99');
    sandbox.server('redis-03').name = 'redis-old';
    expect(await project.check('servers')).toBe(
      [
        'fail: redis-01 has no private address at Hetzner, should have 10.0.0.123',
        'redis-02 has 10.0.0.99 at Hetzner, not 10.0.0.124',
        '10.0.0.125 belongs to redis-old at Hetzner, not to redis-03',
        'app-01 is not in the Hetzner project',
        'stranger (10.0.9.9) is not in the inventory',
      ].join('; '),
    );
  });
});

describe('draining a target', () => {
  const drain: ProjectWork = { do: 'drain', balancer: desired('lb-haproxy'), target: 'haproxy-01' };
  const restore: ProjectWork = { ...drain, do: 'restore' };

  it('removes it if each port keeps a healthy target, and waits until it is healthy again afterwards', async () => {
    await project.deploy();
    await allHealthy();
    expect(await project.run(drain)).toEqual(['target haproxy-01']);
    expect(balancer('lb-haproxy').targets).toHaveLength(1);
    expect(await project.run(drain)).toEqual([]);
    const preconditions = { isApproved: () => Promise.resolve(true), timeoutMs: 30_000, healthyBefore: [5432] };
    await project.hetzner.apply(restore, preconditions, new AbortController().signal);
    expect(await project.check('healthy')).toMatch(/^pass/);
  });

  it('refuses if a port would be left without a healthy target', async () => {
    await project.deploy();
    await allHealthy();
    project.sandbox.silence('haproxy-02', [5672]);
    await until(async () => (await project.check('healthy')).includes('haproxy-02'), 'it is noticed');
    const { obstacles } = await project.hetzner.preview(drain, new AbortController().signal);
    expect(obstacles.map(({ reason }) => reason).join()).toContain('no other healthy target for port 5672');
    await expect(project.run(drain)).rejects.toThrow(
      "Can't remove haproxy-01 from lb-haproxy: there is no other healthy target for port 5672",
    );
    expect(balancer('lb-haproxy').targets).toHaveLength(2);
  });

  it('keeps a public target in during a reboot, but refuses the reboot of the last healthy target', async () => {
    await project.deploy();
    await allHealthy();
    for (const target of balancer('lb-haproxy').targets) target.isPrivate = false;
    const preview = () => project.hetzner.preview({ ...drain, do: 'leave' }, new AbortController().signal);
    expect(await preview()).toMatchObject({ changes: [], obstacles: [] });
    project.sandbox.silence('haproxy-02', [5672]);
    await until(async () => (await project.check('healthy')).includes('haproxy-02'), 'it is noticed');
    expect((await preview()).obstacles).toHaveLength(1);
  });

  it.each(['slow', 'lost'] as const)('reports the port that stays unhealthy, also after a %s answer', async (kind) => {
    await project.deploy();
    await allHealthy();
    await project.run(drain);
    project.sandbox.fault({ method: 'POST', path: 'add_target', kind });
    project.sandbox.silence('haproxy-01', [6379]);
    const preconditions = { isApproved: () => Promise.resolve(true), timeoutMs: 200, healthyBefore: [5432, 6379] };
    const doing = project.hetzner.apply(restore, preconditions, new AbortController().signal);
    await expect(doing).rejects.toThrow('haproxy-01 is back in lb-haproxy, but port 6379 is unhealthy');
  });
});
