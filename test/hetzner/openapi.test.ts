import { describe, expect, it } from '@jest/globals';
import type { Exchange } from '../../sandbox/hetzner/index.ts';
import { desired, buildReconcileWork, startProject, until } from './project.ts';
import { hasDocument, openDocument } from './openapi.ts';

const suite = hasDocument ? describe : describe.skip;
const why = hasDocument ? '' : ' (skipped: ../shared/hetzner-openapi.json is not there)';

suite(`every request and answer, against Hetzner's OpenAPI document${why}`, () => {
  it('is valid while load balancers and records are created, changed and removed', async () => {
    const findViolations = openDocument();
    const project = await startProject();
    try {
      const { sandbox } = project;
      await project.deploy();
      await until(async () => (await project.check('healthy')).startsWith('pass'), 'all are healthy');
      const drain = { balancer: desired('lb-haproxy'), target: 'haproxy-01' };
      await project.run({ do: 'drain', ...drain });
      await project.run({ do: 'restore', ...drain });
      const mariadb = sandbox.balancer('lb-mariadb');
      if (mariadb === undefined) throw new Error('lb-mariadb was not made');
      Object.assign(mariadb, { type: 'lb21', algorithm: 'round_robin', isPublic: true });
      mariadb.network = { id: sandbox.networkId, ip: '10.0.0.77' };
      mariadb.targets.push({ type: 'ip', ip: '203.0.113.9', isPrivate: false, sinceMs: 0 });
      mariadb.targets.push({ type: 'label_selector', selector: 'role=app', isPrivate: false, sinceMs: 0 });
      const [service] = mariadb.services;
      if (service !== undefined) mariadb.services.push({ ...service, listen_port: 9999 });
      if (service !== undefined) service.health_check.interval = 30;
      const keybuzz = sandbox.balancer('lb-keybuzz-1');
      if (keybuzz !== undefined) keybuzz.isPublic = false;
      const [zone] = sandbox.world.zones.values();
      Object.assign(zone?.rrsets[0] ?? {}, { ttl: 60, records: [{ value: '10.9.9.9' }] });
      for (const kind of ['409', '423', '429', '504', '502'] as const) sandbox.fault({ kind, method: 'POST' });
      await project.run(buildReconcileWork('lb-mariadb', true));
      await project.deploy();
      const wrong = sandbox.exchanges.flatMap((exchange) => findViolations(exchange));
      expect(wrong.slice(0, 5)).toEqual([]);
      const commands = new Set(sandbox.exchanges.map(({ path }) => path.split('/').at(-1)));
      for (const command of ['change_type', 'change_algorithm', 'detach_from_network', 'attach_to_network']) {
        expect(commands).toContain(command);
      }
      for (const command of ['delete_service', 'update_service', 'remove_target', 'add_target', 'set_records']) {
        expect(commands).toContain(command);
      }
      expect(commands).toContain('enable_public_interface');
      expect(commands).toContain('disable_public_interface');
      expect(commands).toContain('change_ttl');
    } finally {
      await project.sandbox.close();
    }
  });

  it('is valid while servers are rebooted, reset, shut down and powered on and off', async () => {
    const findViolations = openDocument();
    const project = await startProject();
    try {
      const { sandbox } = project;
      let nowMs = Date.now();
      const deferred: (() => void)[] = [];
      sandbox.world.nowMs = () => nowMs;
      sandbox.world.defer = (_, effect) => void deferred.push(effect);
      const { id } = sandbox.server('redis-02');
      const headers = { authorization: `Bearer ${sandbox.token}` };
      const statusAfter = async (command: string) => {
        const asked = `${sandbox.endpoint}/servers/${id}/actions`;
        expect((await fetch(`${asked}/${command}`, { method: 'POST', headers })).status).toBe(201);
        expect((await fetch(`${asked}/${command}`, { method: 'POST', headers })).status).toBe(423);
        nowMs += sandbox.world.actionMs;
        const list = await fetch(`${asked}?sort=id:desc&per_page=50`, { headers });
        expect(await list.json()).toHaveProperty('actions.0.status', 'success');
        return sandbox.server('redis-02').status;
      };
      expect(await statusAfter('reboot')).toBe('running');
      expect(await statusAfter('reset')).toBe('running');
      // Only the signal was sent: the server shuts down later, or never.
      expect(await statusAfter('shutdown')).toBe('running');
      for (const effect of deferred) effect();
      expect(sandbox.server('redis-02').status).toBe('off');
      expect(await statusAfter('poweron')).toBe('running');
      expect(await statusAfter('poweroff')).toBe('off');
      sandbox.world.firewalls.set(7, { id: 7, name: 'internal' });
      sandbox.addAction('set_firewall_rules', { type: 'firewall', id: 7 });
      await project.hetzner.readActivity(undefined, new AbortController().signal);
      expect(sandbox.exchanges.flatMap((exchange) => findViolations(exchange)).slice(0, 5)).toEqual([]);
    } finally {
      await project.sandbox.close();
    }
  });

  it('detects an invalid request, an invalid response and an unknown parameter', () => {
    const findViolations = openDocument();
    const exchange: Exchange = {
      method: 'POST',
      path: '/load_balancers/7/actions/delete_service',
      query: '',
      fault: undefined,
      body: '{"listen_port":80}',
      status: 404,
      answer: { error: { code: 'not_found', message: 'no' } },
    };
    expect(findViolations(exchange)).toEqual([]);
    expect(findViolations({ ...exchange, body: '{"listen_port":"80"}' })).toHaveLength(1);
    expect(findViolations({ ...exchange, body: undefined })).toHaveLength(1);
    expect(findViolations({ ...exchange, answer: { error: { message: 'no' } } })).toHaveLength(1);
    expect(findViolations({ ...exchange, query: '?colour=red' })).toHaveLength(1);
  });
});
