import { describe, expect, it } from '@jest/globals';
import { slackMessage } from '../../src/bot/views/slack-message.ts';
import type { HostState } from '../../src/jobs/run/state.ts';
import { MODULES } from '../../src/modules/index.ts';
import { hostServices } from '../../src/modules/services/index.ts';
import { summarizePlatform } from '../../src/presenters/platform.ts';
import { servicesMessage } from '../../src/presenters/services-message.ts';
import { inventory } from '../commands/fakes.ts';
import { stub } from '../helpers/stub.ts';

const answers = inventory.hosts.map(({ name: host }) => ({
  host,
  outcome: 'ok' as const,
  checks: [],
  reason: '',
  facts: {
    services: '2',
    'service.1': 'ssh.service systemd running 0 0 - ,22,22',
    'service.2': `${host.replace(/-\d+$/, '')} docker ${host === 'vault-01' ? 'restarting' : 'running'} 0 0 image -`,
  },
}));
const checks = hostServices.assess(inventory, answers);

describe('the services of all hosts', () => {
  it('fit into one message, with what is down first', () => {
    const { text, blocks } = slackMessage(servicesMessage({ checks, hosts: stub<HostState[]>(answers) }));
    expect(text).toBe('103 services running on 52 hosts, 1 down');
    expect(JSON.stringify(blocks[0])).toContain('vault keeps restarting on vault-01');
    for (const { host } of answers) expect(JSON.stringify(blocks)).toContain(host);
    expect(JSON.stringify(blocks)).toContain('*redis-01, redis-02, redis-03*: redis');
  });

  it('come with a fix, and no restart, for a unit with docker run -d', () => {
    const facts = { services: '1', 'service.1': 'wiki.service systemd restarting 9 0 - -', detached: 'wiki.service' };
    const looping = answers.map((answer) => ({ ...answer, facts }));
    const message = servicesMessage({
      checks: hostServices.assess(inventory, looping),
      hosts: stub<HostState[]>(looping),
    });
    expect(JSON.stringify(slackMessage(message).blocks)).toMatch(/wiki.service on \S+ uses.*without `--now`/);
    expect(message.actions?.map(({ label }) => label)).toEqual(['Show log']);
  });

  it('are unknown when a list is incomplete', () => {
    const cut = answers.map((answer) => ({ ...answer, facts: { ...answer.facts, services: '3' } }));
    expect(hostServices.assess(inventory, cut)[0]).toMatchObject({ answer: 'unknown' });
  });

  it('count under Hosts', () => {
    const now = '2026-01-01T00:00:00Z';
    const { modules } = summarizePlatform({
      now,
      monitored: [{ module: 'services', everyMs: 1000 }],
      modules: MODULES.filter(({ isPerHost }) => isPerHost).map((one) => ({ ...one, hosts: [] })),
      latestResults: [{ module: 'services', at: now, results: checks, unreachable: [], problem: '' }],
    });
    expect(modules).toMatchObject([{ title: 'Hosts', state: 'degraded', cause: 'vault keeps restarting on vault-01' }]);
  });
});
