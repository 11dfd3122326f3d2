import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { describeLong } from '../../long/options.ts';
import { shell } from '../shell.ts';
import { startRollout } from './bad-releases.ts';
import { IMAGE } from './manifests.ts';
import { HOSTS, MASTER, openShop, type Shop } from './shop.ts';

describeLong('a release with three masters', () => {
  let shop: Shop;

  beforeAll(async () => {
    shop = await openShop([...HOSTS, 'k8s-master-02', 'k8s-master-03']);
    await shop.install('api');
    await shop.type('adopt apps');
    // The first master itself stays up: the test cluster's nodes use no other API.
    await shell(shop.fleet, MASTER, 'iptables -I INPUT -p tcp --dport 22 -j REJECT --reject-with tcp-reset');
  });

  afterAll(() => shop.close());

  it('does without an unreachable master, and is rolled back by the third when the second is lost', async () => {
    expect((await shop.type('apps')).shown).toContain('*shop/api* · 2 of 2 ready');
    expect((await shop.type('status api')).shown).toContain('shop/api is healthy');
    expect((await shop.type('logs api')).shown).toContain('listening with');
    const run = await startRollout(shop, 'api', 'never-ready');
    await shop.fleet.kill('k8s-master-02');
    const { shown, ending } = await shop.finish(run);
    expect(shown).toMatch(/failed and was rolled back\*: 1.0 is running.*k8s-master-02/s);
    expect([ending?.ending, await shop.readImage('api')]).toEqual(['failed', `${IMAGE}:1.0`]);
  });
});
