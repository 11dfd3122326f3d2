import { createHmac, randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { createSite, type Site } from '../../sandbox/demo/site.ts';
import { startFleet, type Fleet } from '../../sandbox/fleet/index.ts';
import { viewRun } from '../../src/commands/index.ts';
import { slackMessage } from '../../src/bot/views/slack-message.ts';
import type { RunState } from '../../src/jobs/index.ts';
import { resultMessage } from '../../src/presenters/run/messages.ts';
import { planMessage } from '../../src/presenters/run/plan.ts';
import { compareKey, findKnownKeys, formatFingerprint, parseKnownHosts } from '../../src/ssh/index.ts';
import { renderMessage } from '../../src/terminal/render-message.ts';
import { detectStyle } from '../../src/terminal/text.ts';
import { openDeployment, type Deployment } from '../helpers/deployment.ts';
import { hasStopped } from '../helpers/slack/runs.ts';

const STYLE = { ...detectStyle(process.stdout), columns: 80 };
const [PINNED, OFF] = ['redis-03', 'queue-01'];

function hashed(name: string): string {
  const salt = randomBytes(20);
  return `|1|${salt.toString('base64')}|${createHmac('sha1', salt).update(name).digest('base64')}`;
}

describe('enroll all', () => {
  let site: Site;
  let fleet: Fleet;
  let late: Fleet | undefined;
  let real: Deployment;
  let run: RunState;

  function findKey(host: string, text = fleet.knownHosts): string | undefined {
    const { address = '' } = site.hosts.find(({ name }) => name === host) ?? {};
    return findKnownKeys(parseKnownHosts(text), { host, address, port: fleet.port, user: '' }).accepted[0]?.keyBase64;
  }
  const formatLine = (name: string, host: string) => `${name} ssh-ed25519 ${findKey(host)}\n`;
  const newHosts = () => site.hosts.map(({ name }) => name).filter((name) => name !== PINNED && name !== OFF);

  beforeAll(async () => {
    site = createSite();
    fleet = await startFleet({ hosts: site.hosts.filter(({ name }) => name !== OFF), authorizedKey: site.publicKey });
    site.pinHosts(formatLine(PINNED, 'redis-01'));
    real = await openDeployment({ ...site, sshKeyFile: site.keyFile, sshPort: fleet.port });
    mkdirSync(join(real.directory, '.ssh'));
    const lines = [
      formatLine(hashed('127.77.0.123'), 'redis-01'),
      'a damaged line\n',
      formatLine('redis-02.keybuzz.io', 'redis-02'),
      formatLine('db-master-01', 'db-master-01'),
      formatLine('maria-03', 'maria-01'),
    ];
    writeFileSync(join(real.directory, '.ssh/known_hosts'), lines.join(''));
    await Promise.all([real.start('bot'), real.start('worker', { HOME: real.directory })]);
    run = await real.when(await real.run('operator', 'enroll all'), hasStopped);
  });

  afterAll(async () => {
    await real.close();
    await Promise.all([fleet.close(), late?.close()]);
    site.remove();
  });

  it.each([
    ['Slack', () => JSON.stringify(slackMessage(planMessage(viewRun(run))))],
    ['a terminal', () => renderMessage(planMessage(viewRun(run)), STYLE).join('\n')],
  ])('shows every fingerprint in %s, those that need a look first', (_where, render) => {
    const text = render();
    for (const host of newHosts())
      expect(text).toContain(formatFingerprint(Buffer.from(findKey(host) ?? '', 'base64')));
    expect(text).toMatch(/1 key differs.*maria-03.*46 new keys.*3 keys match.*db-master-01.*redis-01.*redis-02/s);
    expect(text).toMatch(/1 host left out.*queue-01 is unreachable/s);
  });

  it('pins them with one approval, but replaces no key and pins no host that has started since', async () => {
    const hosts = site.hosts.filter(({ name }) => name === OFF);
    late = await startFleet({ hosts, authorizedKey: site.publicKey, port: fleet.port });
    await real.decide('approver', run, 'approve');
    const ended = await real.when(run, hasStopped);
    expect(ended.ending?.ending).toBe('ok');
    expect(real.slack.wire()).toContain('has a different key for maria-03');
    expect(slackMessage(resultMessage(viewRun(ended))).text).toBe('Enrolled 50 hosts, left out queue-01');
    const pinned = readFileSync(site.knownHostsFile, 'utf8');
    for (const host of newHosts()) expect(findKey(host, pinned)).toBe(findKey(host));
    expect([findKey(PINNED, pinned), findKey(OFF, pinned)]).toEqual([findKey('redis-01'), undefined]);
  });

  it('flags a key of another type, a revoked one, and one that matches under only one name', () => {
    const key = { type: 'ssh-ed25519', keyBase64: 'a' };
    const only = (other: typeof key) => ({ accepted: [other], revoked: [] });
    expect(compareKey(key, [only({ type: 'ssh-rsa', keyBase64: 'b' })])).toBe('conflicting');
    expect(compareKey(key, [{ accepted: [key], revoked: [key] }])).toBe('conflicting');
    expect(compareKey(key, [only(key), only({ ...key, keyBase64: 'b' })])).toBe('conflicting');
  });
});
