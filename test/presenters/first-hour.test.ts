import { describe, expect, it } from '@jest/globals';
import { slackMessage } from '../../src/bot/views/slack-message.ts';
import type { RunState } from '../../src/jobs/run/state.ts';
import { createBase } from '../../src/modules/base/index.ts';
import type { CheckResult } from '../../src/modules/contract/checks.ts';
import { MODULES } from '../../src/modules/index.ts';
import { rabbitmq } from '../../src/modules/rabbitmq/index.ts';
import { redis } from '../../src/modules/redis/index.ts';
import { toCommand } from '../../src/presenters/message/actions.ts';
import { changeCount } from '../../src/presenters/run/changes.ts';
import { describeRisk } from '../../src/presenters/run/plan.ts';
import { statusMessage } from '../../src/presenters/status-message.ts';
import { inventory } from '../commands/fakes.ts';
import { planRequest } from '../commands/plans.ts';

describe('status base', () => {
  const failed: CheckResult[] = [
    { check: 'swap', answer: 'fail', value: '', text: 'Swap is on (redis-01)' },
    { check: 'firewall', answer: 'fail', value: '', text: 'The firewall is off (all 52 hosts)' },
  ];
  const show = (management: 'deployed' | 'unmanaged', checks: CheckResult[]) =>
    statusMessage(createBase(MODULES), { runId: 'a', hosts: [], checks, management });

  it('names the failed checks of hosts that were never deployed, and offers the deploy', () => {
    const message = show('unmanaged', failed);
    expect(JSON.stringify(slackMessage(message).blocks)).toMatch(/not managed yet.*Swap is on.*The firewall is off/);
    expect(message.actions?.map(toCommand)).toEqual(['deploy base']);
  });

  it('calls them degraded if a disk is full', () => {
    const disk: CheckResult = { check: 'disk', answer: 'fail', value: '', text: '/ is 99% full' };
    expect(slackMessage(show('unmanaged', [...failed, disk])).text).toBe('Hosts are degraded: / is 99% full');
  });

  it('names a cause instead of counting checks', () => {
    expect(slackMessage(show('deployed', failed)).text).toBe('Hosts are degraded: Swap is on (redis-01)');
  });

  it('shows a warning while all is healthy', () => {
    const message = show('deployed', [{ check: 'disk', answer: 'warn', value: '', text: '/var is filling up' }]);
    expect(JSON.stringify(slackMessage(message).blocks)).toMatch(/are healthy.*is filling up/);
  });
});

describe('the status of an adopted module', () => {
  const fail = (check: string, text: string): CheckResult => ({ check, answer: 'fail', value: '', text });
  const unsafe = [fail('eviction', 'Keys are evicted'), fail('password', 'Sentinel has no password')];
  const show = (checks: CheckResult[], management: 'adopted' | 'deployed' = 'adopted') =>
    JSON.stringify(slackMessage(statusMessage(redis, { runId: 'a', hosts: [], checks, management })).blocks);

  it('names its unsafe settings, unless something else is wrong', () => {
    expect(show(unsafe)).toMatch(/2 settings are unsafe.*Keys are evicted.*Sentinel has no password/);
    expect(show([...unsafe, fail('disk', 'The disk is full')])).not.toContain('evicted');
  });

  it('tells how to correct each of them by hand, unless a deploy does that', () => {
    expect(show(unsafe)).toMatch(/Keys are evicted.*`maxmemory-policy noeviction`.*no password.*Plan a downtime/);
    expect(show(unsafe.slice(0, 1))).toContain('`maxmemory-policy noeviction`');
    expect(show(unsafe, 'deployed')).not.toContain('maxmemory-policy');
  });

  it("prefers a finding's own fix", () => {
    expect(show([{ ...fail('eviction', 'Keys are evicted'), fix: 'Call Anne.' }])).not.toContain('maxmemory-policy');
  });

  it('has the fix for a proxy that routes to no node, unless a node is down', () => {
    const entry = { ...fail('entry', 'HAProxy routes to no node'), count: { ok: 0, of: 2 } };
    const linesFor = (result: CheckResult) =>
      JSON.stringify(statusMessage(rabbitmq, { runId: 'a', hosts: [], checks: [result], management: 'adopted' }).lines);
    expect(linesFor(entry)).toContain('tcp-check');
    expect(linesFor({ ...entry, stopped: [{ service: 'HAProxy', host: 'haproxy-01' }] })).not.toContain('tcp-check');
  });
});

describe('the plan of deploy minio', () => {
  const { plan } = planRequest({ verb: 'deploy', module: 'minio' }, { inventory, modules: MODULES });
  const listChanges = (...details: string[]) =>
    ['minio-01', 'minio-02', 'minio-03'].flatMap((host) =>
      details.map((detail) => ({ host, step: 'start', kind: 'service', target: 'minio.service', detail })),
    );
  const riskOf = (...details: string[]) =>
    describeRisk({ plan, gate: { risk: 'disruptive' }, preview: { changes: listChanges(...details) } } as RunState);

  it('does not count the DNS zone as a host', () => {
    const record = { host: 'keybuzz.io', step: 'dns', kind: 'dns', target: 's3', detail: '' };
    expect(changeCount([record, ...listChanges('start')])).toBe('4 changes on 3 hosts');
  });

  it('warns of a pause only once there is file storage', () => {
    expect(riskOf('enabled', 'start')).toBe('Disruptive');
    expect(riskOf('restart')).toContain('File storage pauses');
  });
});
