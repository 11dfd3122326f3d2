import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { SimulatedHost } from '../../sandbox/fleet/world.ts';
import { viewRun } from '../../src/commands/index.ts';
import { MODULES } from '../../src/modules/index.ts';
import { answerMessage } from '../../src/presenters/answer-message.ts';
import { renderMessage } from '../../src/terminal/render-message.ts';
import { openPlatform, type Platform, type Setup } from '../helpers/platform.ts';
import { readable } from '../helpers/slack/messages.ts';
import { isOver } from '../helpers/slack/runs.ts';

let platform: Platform;
let setup: Setup;

beforeAll(async () => {
  platform = await openPlatform(MODULES);
  const keys = platform.fleet.knownHosts.split('\n');
  platform.site.pinHosts(keys.filter((line) => !line.includes('queue-03')).join('\n'));
  setup = await platform.openSetup();
  await setup.type('anne', 'approve', (await setup.type('olga', 'deploy', 'redis')).runId);
});
afterAll(async () => {
  await setup.close();
  await platform.close();
});

const change = (host: string, to: Partial<SimulatedHost>) => Object.assign(platform.fleet.world.get(host) ?? {}, to);

/** What the terminal prints, then its exit code. */
async function ask(text: string): Promise<string> {
  const { exit, runId } = await setup.type('olga', ...text.split(' '));
  const message = answerMessage(viewRun(await setup.engine.run(runId)));
  return [...renderMessage(message, { columns: 70, isColour: false, timeZone: 'UTC' }), `exit ${exit}`].join('\n');
}

describe('status of a host', () => {
  it('shows its role, services, figures and backup', async () => {
    expect(await ask('status redis-01')).toBe(`✓ redis-01 is healthy

  Role              Redis primary
  Running           redis-sentinel, redis-server
  Disk              / is 31% full
  Memory            38% of 8.0 GB used
  Security updates  none pending
  Last backup       backups are not deployed yet

✓ Redis is healthy

Logs and restart: keybuzz services redis-01
Check Redis: keybuzz status redis
exit 0`);
  });

  it('offers pending updates in Slack', async () => {
    change('redis-02', { updates: 'offered' });
    await setup.openBot();
    await setup.when(await setup.run('operator', 'status redis-02'), isOver);
    const answer = setup.slack.ephemerals('operator').at(-1);
    expect(answer && readable(answer)).toMatch(/Redis replica.*2 pending/s);
    expect(JSON.stringify(answer)).toContain('"value":"update redis-02"');
  });

  it('offers the log of a stopped service, and ignores settings that were never deployed', async () => {
    const vault = { name: 'vault', image: 'vault', ports: [], state: 'stopped' as const };
    change('vault-01', { deployed: new Set(), containers: [vault] });
    const answer = await ask('status vault-01');
    expect(answer).toMatch(/it needs attention.*vault is stopped.*not backed up.*logs vault-01 vault.*exit 1/s);
    expect(answer).not.toContain('firewall');
  });

  it('offers to enroll a new host', async () => {
    expect(await ask('status queue-03')).toMatch(
      /^\? queue-03 is not enrolled.*RabbitMQ node.*enroll queue-03\nexit 1/s,
    );
  });

  it('offers the reset of an unreachable host, and calls none of its peers healthy', async () => {
    const reconnect = await platform.fleet.lines.get('redis-03')?.refuse();
    const [lost, peer] = [await ask('status redis-03'), await ask('status redis-01')];
    await reconnect?.();
    expect(lost).toMatch(/^✗ redis-03 is unreachable.*Redis node.*reboot redis-03 --hard.*exit 1/s);
    expect(peer).toMatch(/^\? redis-01 is reachable, but Redis couldn't be fully checked.*exit 1/s);
  });

  it('offers no reset of the host that KeyBuzz runs on', async () => {
    const reconnect = await platform.fleet.lines.get('install-01')?.refuse();
    const answer = await ask('status install-01');
    await reconnect?.();
    expect(answer).toMatch(/^✗ install-01 is unreachable.*Check again/s);
  });

  it('starts all checks before the first one has answered', async () => {
    const { runId } = await setup.type('olga', 'status', 'haproxy-01');
    const types = (await setup.engine.events(runId)).map(({ body }) => body.type);
    expect(types.lastIndexOf('step.started')).toBeLessThan(types.indexOf('checks.answered'));
  });
});

describe('disk', () => {
  it('lists the fullest first, and names the hosts that it could not check', async () => {
    change('minio-02', { isDiskFull: true });
    expect(await ask('disk')).toMatch(
      /A disk of minio-02 needs attention.*100% +minio-02.*43 more hosts: at most 31%\nNot checked: queue-03.*exit 1/s,
    );
  });

  it('judges nothing but the disks', async () => {
    change('nocodb-01', { deployed: new Set() });
    expect(await ask('disk nocodb-01')).toMatch(/^✓ The fullest disk is at 31%.*exit 0/s);
  });
});
