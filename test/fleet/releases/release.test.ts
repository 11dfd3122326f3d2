import { afterAll, afterEach, beforeAll, describe, expect, it } from '@jest/globals';
import { KUBERNETES } from '../../helpers/conda.ts';
import { readable } from '../../helpers/slack/messages.ts';
import { describeWithConda } from '../../helpers/tools.ts';
import { serving } from '../apps/cluster.ts';
import { itLong } from '../../long/options.ts';
import { BAD_RELEASES, expectMissingTag, expectRollback, startRollout } from './bad-releases.ts';
import { describeGit } from './git.ts';
import { IMAGE } from './manifests.ts';
import { openShop, type Shop } from './shop.ts';

describeWithConda(KUBERNETES)('releases on a cluster that somebody else has built', () => {
  let shop: Shop;

  beforeAll(async () => {
    shop = await openShop();
  });

  afterEach(() => shop.clear());

  afterAll(() => shop.close());

  it('shows the apps at once, but only changes them after an adoption, which changes nothing', async () => {
    await shop.install('api');
    expect((await shop.type('apps')).shown).toContain('*shop/api* · 2 of 2 ready · 1.0');
    expect((await shop.type('status api')).shown).toMatch(/shop\/api is healthy.*api.shop.example.org\/` returns 200/s);
    expect((await shop.type('logs api')).shown).toContain('listening with [REDACTED:LICENSE] and [REDACTED:DSN]');
    await shop.slack.person('operator').command('#ops', '/keybuzz', 'release api 1.1');
    const findRefusal = () =>
      shop.slack.ephemerals('operator').find((one) => readable(one).includes('not adopted yet'));
    await shop.slack.waitFor(findRefusal, 60_000);

    const listObjects = () =>
      shop.kubectl('get ns,all,cm,secret,ingress -A -o custom-columns=:metadata.uid,:metadata.annotations,:spec,:data');
    const before = await listObjects();
    expect((await shop.type('adopt apps')).shown).toContain('Adopted apps');
    expect(await listObjects()).toBe(before);
    expect((await shop.type('status apps')).shown).toContain('Apps are healthy');
  });

  describe('without Git', () => {
    it('drops no request in a good release, and goes back with the button on its result, but only once', async () => {
      await shop.install('good');
      await expectMissingTag(shop, 'good');
      const released = await shop.typeUnderLoad('good', 'release shop/good 1.1');
      expect(released.shown).toContain(`From *1.0* · \`${shop.digests['1.0']}\``);
      expect(released.shown).toContain(`To *1.1* · \`${shop.digests['1.1']}\``);
      expect(released.shown).toMatch(/Released shop\/good 1.1.* All \d{3} test requests succeeded/s);
      expect(released.shown).not.toContain('preStop');
      expect(released.requests).toMatchObject({ failed: [], versions: ['good 1.0', 'good 1.1'] });
      expect(await shop.readImage('good')).toBe(`${IMAGE}:1.1@${shop.digests['1.1']}`);

      const result = await shop.withButton(released, 'retry');
      const click = async () =>
        shop.finish(await shop.startedBy(await shop.slack.person('operator').click(result, 'keybuzz_retry')));
      expect((await click()).shown).toContain('Rolled back shop/good to 1.0');
      await shop.untilServing('good', '1.0');
      expect((await click()).ending).toMatchObject({ ending: 'refused', reason: 'good runs 1.0 now.' });
    });

    itLong.each([
      ['no-pause', { container: { lifecycle: {} } }, 'It has no preStop pause'],
      ['recreate', { spec: { replicas: 1, strategy: { type: 'Recreate' } } }, 'It uses Recreate'],
    ])('warns of dropped requests, and does not blame the new version for them: %s', async (name, shape, warning) => {
      await shop.install(name, shape);
      const { shown } = await shop.typeUnderLoad(name, `release shop/${name} 1.1`);
      expect(shown).toContain(warning);
      expect(shown).toContain(`Released shop/${name} 1.1`);
    });

    itLong.each(BAD_RELEASES)('goes back by itself: $name', async (bad) => {
      await shop.install(bad.name, bad.shape);
      await expectRollback(shop, bad);
      expect((await shop.type(`rollback shop/${bad.name}`)).ending?.reason).toContain('has no release of');
    });

    itLong('ends well when the worker is killed during the rollout', async () => {
      await shop.install('orphan');
      const run = await startRollout(shop, 'orphan', '1.1');
      await shop.worker.end('SIGKILL');
      shop.worker = await shop.start('worker');
      expect((await shop.finish(run)).shown).toContain('Released shop/orphan 1.1');
    });

    itLong('fails and does not go back when somebody changes the image during the watch', async () => {
      await shop.install('shared');
      const run = await startRollout(shop, 'shared', '1.1');
      await shop.kubectl(`-n shop set image deployment/shared web=${IMAGE}:1.2`);
      expect((await shop.finish(run)).shown).toMatch(/was not rolled back.*Someone else changed the image/s);
      expect(await shop.readImage('shared')).toBe(`${IMAGE}:1.2`);
    });

    itLong('is no success when the app is scaled to nothing meanwhile', async () => {
      await shop.install('scaled');
      const run = await startRollout(shop, 'scaled', 'never-ready');
      await shop.kubectl('-n shop scale deployment/scaled --replicas=0');
      expect((await shop.finish(run)).shown).toMatch(/1.0 is unhealthy, too.*was scaled to 0 pods/s);
    });

    itLong('goes back to the old digest of a tag that has moved', async () => {
      const digest = await shop.push('session', 'stable', serving('1.0'));
      await shop.install('moved', { tag: 'stable', container: { imagePullPolicy: 'Always' } });
      await shop.push('session', 'stable', 'exit 1');
      expect((await shop.type('release shop/moved crash')).shown).toContain('rolled back*: stable is running');
      expect(await shop.readImage('moved')).toBe(`${IMAGE}:stable@sha256:${digest}`);
    });
  });

  describeGit(() => shop);
});
