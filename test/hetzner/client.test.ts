import { inspect } from 'node:util';
import { afterEach, describe, expect, it } from '@jest/globals';
import { z } from 'zod';
import { Secret } from '../../src/core/secret.ts';
import { estimateRequestsLeft, readRateLimit, computeWaitMs } from '../../src/hetzner/rate-limit.ts';
import { openApiSession } from '../../src/hetzner/client.ts';
import { HetznerError, openHetzner } from '../../src/hetzner/index.ts';
import { ServerResponse } from '../../src/hetzner/schemas.ts';
import { desiredCloud, buildReconcileWork, startProject, type TestProject } from './project.ts';

let project: TestProject;

afterEach(async () => {
  await project.sandbox.close();
});

const NEVER = new AbortController().signal;
const posts = () => project.sandbox.exchanges.filter(({ method }) => method === 'POST');

async function catchError(doing: Promise<unknown>): Promise<HetznerError> {
  const error: unknown = await doing.then(
    () => undefined,
    (one: unknown) => one,
  );
  if (error instanceof HetznerError) return error;
  throw new Error(`no refusal of Hetzner: ${inspect(error)}`);
}

describe("Hetzner's client", () => {
  it('reads all pages of servers, also those without a datacenter or public address', async () => {
    project = await startProject();
    const api = openApiSession(project.settings, { rateLimit: undefined }, NEVER);
    expect(await api.list('/servers', 'servers', ServerResponse)).toHaveLength(project.sandbox.world.servers.size);
    expect(project.sandbox.world.servers.size).toBeGreaterThan(50);
  });

  it('throws errors with status, code and correlation ID, but without the token', async () => {
    project = await startProject();
    const secret = 'hcloud-wrong-token-0123456789';
    const hetzner = openHetzner({ ...project.settings, token: new Secret('HCLOUD_TOKEN', secret) });
    const error = await catchError(hetzner.runChecks(desiredCloud, NEVER));
    expect(error).toMatchObject({ status: 401, reason: 'unauthorized' });
    expect(error.message).toMatch(/correlation id [0-9a-f]{32}\)/);
    expect(error.fix).toContain('HCLOUD_TOKEN');
    expect(inspect(error, { depth: 10, showHidden: true })).not.toContain(secret);
  });

  it('detects a read-only token', async () => {
    project = await startProject();
    const token = new Secret('HCLOUD_TOKEN', project.sandbox.readOnlyToken);
    const hetzner = openHetzner({ ...project.settings, token });
    const preconditions = { isApproved: () => Promise.resolve(true), timeoutMs: 1_000 };
    const error = await catchError(hetzner.apply(buildReconcileWork('lb-mariadb'), preconditions, NEVER));
    expect(error).toMatchObject({ status: 401, reason: 'token_readonly' });
    expect(error.fix).toContain('read and write');
  });

  it('retries reads after an HTML page, a timeout, a broken connection and a 429', async () => {
    project = await startProject();
    for (const kind of ['502', '504', 'cut', '429', '423', '409'] as const) {
      project.sandbox.fault({ kind, method: 'GET', path: '/servers' });
    }
    expect(await project.check('exists')).toMatch(/^fail/);
  });

  it('gives up a read after its timeout', async () => {
    project = await startProject();
    project.sandbox.fault({ kind: '502', method: 'GET', times: Infinity });
    const hetzner = openHetzner({ ...project.settings, apiTimeoutMs: 60 });
    const error = await catchError(hetzner.runChecks(desiredCloud, NEVER));
    expect(error).toMatchObject({ status: 502, reason: 'no_json' });
  });

  it('stops retrying other requests once one has failed', async () => {
    project = await startProject();
    project.sandbox.fault({ kind: '502', method: 'GET', path: '/zones', times: Infinity });
    project.sandbox.server('proxysql-01').id = 'none' as unknown as number;
    await catchError(openHetzner(project.settings).runChecks(desiredCloud, NEVER));
    const asked = () => project.sandbox.exchanges.filter(({ path }) => path.startsWith('/zones')).length;
    const before = asked();
    const api = openApiSession(project.settings, { rateLimit: undefined }, NEVER);
    for (let turn = 0; turn < 50; turn += 1) await api.read('/load_balancers', 'load_balancers', z.unknown());
    // One may have been in flight.
    expect(asked()).toBeLessThanOrEqual(before + 1);
  });

  it('creates no second load balancer when the response to the first request was lost', async () => {
    project = await startProject();
    project.sandbox.fault({ kind: 'lost', method: 'POST', path: '/load_balancers' });
    await project.run(buildReconcileWork('lb-mariadb'));
    expect(posts().filter(({ path }) => path === '/load_balancers')).toHaveLength(1);
    expect(project.sandbox.world.balancers.size).toBe(1);
  });

  it('retries after 409, 423 and a failed action, and waits for a slow one', async () => {
    project = await startProject();
    project.sandbox.fault({ kind: '409', method: 'POST', path: 'attach_to_network' });
    project.sandbox.fault({ kind: 'action-error', method: 'POST', path: 'attach_to_network' });
    project.sandbox.fault({ kind: '423', method: 'POST', path: 'add_target' });
    project.sandbox.fault({ kind: 'slow', method: 'POST', path: 'add_target' });
    await project.run(buildReconcileWork('lb-mariadb'));
    expect(project.sandbox.balancer('lb-mariadb')).toMatchObject({ network: { ip: '10.0.0.20' }, targets: [{}, {}] });
  });

  it('can be interrupted and continued by another worker', async () => {
    project = await startProject({ actionMs: 50 });
    const stop = new AbortController();
    project.sandbox.fault({ kind: 'slow', method: 'POST', path: 'attach_to_network' });
    const doing = project.run(buildReconcileWork('lb-mariadb'), stop.signal);
    setTimeout(() => stop.abort(new Error('stopped')), 120);
    await expect(doing).rejects.toThrow('stopped');
    await project.run(buildReconcileWork('lb-mariadb'));
    expect(posts().filter(({ path, status }) => path.endsWith('attach_to_network') && status === 201)).toHaveLength(1);
  });

  it('refuses IDs that are not integers, since the library puts them into the URL', async () => {
    project = await startProject();
    const [id] = [project.sandbox.server('proxysql-01').id];
    project.sandbox.server('proxysql-01').id = `${id}/../..` as unknown as number;
    await expect(project.run(buildReconcileWork('lb-mariadb'))).rejects.toThrow('unexpected response: id');
  });
});

describe('the rate limit', () => {
  it('refills over time, and keeps a reserve for others', async () => {
    project = await startProject();
    expect(readRateLimit({ 'ratelimit-limit': '3600', 'ratelimit-remaining': '5' }, 0)).toEqual({
      limit: 3600,
      remaining: 5,
      atMs: 0,
    });
    expect(readRateLimit({}, 0)).toBeUndefined();
    const rateLimit = { limit: 3600, remaining: 5, atMs: 0 };
    expect(estimateRequestsLeft(rateLimit, 10_000)).toBe(15);
    expect(estimateRequestsLeft({ ...rateLimit, remaining: 3599 }, 10_000)).toBe(3600);
    expect(computeWaitMs(rateLimit, 0)).toBe(15_000);
    expect(computeWaitMs(rateLimit, 15_000)).toBe(0);
    expect(computeWaitMs(undefined, 0)).toBe(0);
  });

  it('delays requests when it is exhausted, and nothing fails', async () => {
    // High enough to refill within the test.
    project = await startProject({ limit: 200_000 });
    project.sandbox.fault({ kind: '429', method: 'GET', times: 3 });
    expect(await project.check('api')).toMatch(/^pass: Available, \d+\/200000 requests left this hour$/);
  });
});
