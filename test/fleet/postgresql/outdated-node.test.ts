import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { describeLong } from '../../long/options.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { command } from '../operator.ts';
import { on } from '../volumes/volume.ts';
import { ask, findPrimary, listPrimaries, PROXIES, resolveHost } from './cluster.ts';
import { expectStatus } from './incidents.ts';

const CONFIG = '/etc/patroni/config.yml';
const PATRONI = `patronictl -c ${CONFIG}`;

describeLong('a former primary that was cut off during a failover', () => {
  let real: LiveDeployment;
  beforeAll(async () => {
    real = await openLiveDeployment({ deployed: ['postgresql'] });
  });
  afterAll(() => real.close());

  const sh = (host: string, script: string) => on(real.fleet, host, script);
  const succeeds = async (host: string, script: string) =>
    (await real.fleet.exec(host, script)).exitCode === 0 || undefined;
  const asApplication = (sql: string) => ask(real, PROXIES['haproxy-01'], 5432, sql);

  it('is not promoted while its successor is down, so no acknowledged write is lost', async () => {
    await expectStatus(real, /^healthy/);
    const [outdated, third] = [await findPrimary(real), await resolveHost(real, 'replica')];
    await real.fleet.linkDown(outdated);
    const successor = await until('a new primary', 120_000, async () =>
      (await listPrimaries(real)).find((host) => host !== outdated),
    );
    await until('the history of the failover', 60_000, () => succeeds(third, `${PATRONI} history | grep ${successor}`));
    await until('a write', 60_000, () =>
      asApplication('create table if not exists orders as select 42 as id').catch(() => undefined),
    );

    // Patroni only gives the lock to the outdated node in a race. A tag and a failover by hand make it win that race.
    await sh(third, `echo 'tags: {nofailover: true}' >>${CONFIG}; systemctl reload patroni`);
    await sh(successor, 'systemctl kill --signal KILL patroni; systemctl stop patroni');
    await real.fleet.linkUp(outdated);
    const verdict = await until('a promotion or its refusal', 180_000, async () => {
      await real.fleet.exec(third, `timeout 10 ${PATRONI} failover --candidate ${outdated} --force`);
      if ((await listPrimaries(real)).includes(outdated)) return 'promoted';
      return (await succeeds(outdated, "journalctl -u patroni | grep 'has never followed timeline'")) && 'refused';
    });
    expect(verdict).toBe('refused');

    await sh(third, `sed -i /^tags/d ${CONFIG}; systemctl reload patroni`);
    await expectStatus(real, /^down/);
    expect(describeOutcome(await command(real, `restart ${successor} patroni`))).toMatch(/^ok/);
    await until('the successor to be primary again', 120_000, async () =>
      (await listPrimaries(real)).find((host) => host === successor),
    );
    await expectStatus(real, /^healthy/);
    expect(await asApplication('select id from orders')).toBe('42');
  });
});
