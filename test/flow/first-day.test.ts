import { readdirSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { startRunningFleet } from '../../sandbox/demo/running-fleet.ts';
import { MODULES } from '../../src/modules/index.ts';
import { readable } from '../helpers/slack/messages.ts';
import { openPlatform, type Platform, type Setup } from '../helpers/platform.ts';

describe('the first day with a running fleet', () => {
  let platform: Platform;
  let setup: Setup;
  beforeAll(async () => {
    platform = await openPlatform(MODULES);
    startRunningFleet(platform.fleet.world, platform.site);
    setup = await platform.openSetup();
    await setup.openBot();
  });
  afterAll(async () => {
    await setup.close();
    await platform.close();
  });

  const type = (text: string) => setup.type('olga', ...text.split(' '));
  const approved = async (text: string) => setup.type('anne', 'approve', (await type(text)).runId);
  const runToEnding = async (text: string) => (await type(text)).reply?.state?.ending;

  it('refuses a deploy over the containers, instead of pausing it', async () => {
    const ending = await runToEnding('deploy redis --override no base');
    expect(ending).toMatchObject({ ending: 'refused', fix: expect.stringContaining('Adopt the module') });
  });

  it('ends an adoption that lacks its credentials, instead of pausing it', async () => {
    const file = join(platform.site.importDirectory, 'redis.env');
    renameSync(file, `${file}.away`);
    const ending = await runToEnding('adopt redis');
    renameSync(`${file}.away`, file);
    expect(ending).toMatchObject({ ending: 'refused', reason: expect.stringContaining('REDIS_PASSWORD') });
  });

  it('shows what is wrong and the names of credentials, and copies them only after the approval', async () => {
    const { credentialsDirectory } = platform.site;
    await type('plan redis');
    const run = await setup.run('operator', 'adopt redis');
    await setup.when(run, ({ status }) => status === 'waiting-approval');
    expect(readdirSync(credentialsDirectory)).toEqual([]);
    await setup.decide('approver', run, 'approve');
    await setup.reportedInFull(run.runId);
    const [name = '', value = ''] = readFileSync(join(credentialsDirectory, 'redis.env'), 'utf8').trim().split('=');
    const shown = setup.slack.wire();
    for (const text of [name, 'redis:7-alpine', 'allkeys-lru']) expect(shown).toContain(text);
    expect(shown).not.toContain(value);
  });

  it.each(['failover redis', 'drill redis', 'restart redis-02 redis', 'reboot redis-01'])(
    'refuses %s before the repair',
    async (text) => {
      expect(await runToEnding(text)).toMatchObject({
        ending: 'refused',
        fix: 'Type `deploy redis` to repair this first.',
      });
    },
  );

  it('repairs the entry without base, and then restarts any node, also the primary', async () => {
    platform.fleet.world.get('haproxy-01')?.deployed.delete('base/deploy-host.sh');
    expect(await approved('deploy redis')).toMatchObject({ exit: 0 });
    expect(await approved('restart redis-02 redis')).toMatchObject({ exit: 0 });
    expect(await approved('restart redis-01 redis')).toMatchObject({ exit: 0 });
    expect(await type('validate redis')).toMatchObject({ exit: 1 });
  });

  it('says that there is nothing to repair afterwards, and offers no second try', async () => {
    const message = await setup.reportedInFull((await type('deploy redis')).runId);
    expect(readable(message)).toContain('Nothing to repair');
    expect(JSON.stringify(message)).not.toContain('Try again');
  });

  it('refuses to install or remove until the adoption is undone', async () => {
    for (const text of ['deploy redis', 'remove redis', 'deploy apps'])
      expect(await type(text)).toMatchObject({ exit: 4 });
    expect(await approved('adopt redis --undo')).toMatchObject({ exit: 0 });
    expect(await setup.engine.adopted()).toEqual([]);
  });

  it('adopts k3s without credentials, and then operates it but does not install it', async () => {
    expect(await approved('adopt k3s')).toMatchObject({ exit: 0 });
    expect(readdirSync(platform.site.credentialsDirectory)).not.toContain('k3s.env');
    for (const text of ['deploy k3s', 'remove k3s']) expect(await type(text)).toMatchObject({ exit: 4 });
    expect(await approved('restart k3s')).toMatchObject({ exit: 0 });
    const { runId } = await type('adopt k3s --undo');
    await setup.type('anne', 'approve', runId);
    expect(readable(await setup.reportedInFull(runId))).toContain('Forgot the adoption of k3s');
  });
});
