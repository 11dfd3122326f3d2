import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { startHetznerSandbox, type HetznerSandbox, type Power } from '../../../sandbox/hetzner/index.ts';
import { loadInventory } from '../../../src/inventory/index.ts';
import { hasStopped, isOver, describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { command } from '../operator.ts';
import { ask, askServer, findPrimary, PROXIES, SERVERS, streamingFrom } from './cluster.ts';

const INVENTORY = join(import.meta.dirname, '../../../inventory/servers.tsv');
const HEALTHY = 'ok: 22 pass, 2 warn';

type Server = keyof typeof SERVERS;
const servers = Object.keys(SERVERS) as Server[];
const ENTRY = PROXIES['haproxy-01'];

describe('a primary whose host is lost, on real hosts that the Hetzner fake powers on and off', () => {
  let real: LiveDeployment;
  let hetzner: HetznerSandbox;
  let lost: Server;
  /** What the fake's power buttons did to real hosts, in order. */
  let power: Promise<unknown> = Promise.resolve();
  const pressed: string[] = [];

  function press(host: string, what: Power): void {
    pressed.push(`${what} ${host}`);
    if (what === 'off') power = power.then(() => real.fleet.kill(host));
    if (what === 'on') {
      power = power.then(async () => {
        await real.fleet.linkUp(host);
        await real.fleet.boot(host);
      });
    }
  }

  beforeAll(async () => {
    const project = loadInventory(INVENTORY).hosts.map(({ name, privateIp }) => ({ name, privateIp }));
    hetzner = await startHetznerSandbox({ servers: project, onPower: press });
    real = await openLiveDeployment({
      deployed: ['postgresql'],
      environment: { HCLOUD_TOKEN: hetzner.token, HCLOUD_ENDPOINT: hetzner.endpoint },
    });
    lost = await findPrimary(real);
  });

  afterAll(async () => {
    await real.close();
    await hetzner.close();
    await power;
  });

  const emergency = () => command(real, `failover postgresql --emergency ${lost}`);
  const asked = () => hetzner.exchanges.filter(({ method }) => method === 'POST').map(({ path }) => path);
  const patroni = (host: Server, words: string) =>
    real.fleet.exec(host, `patronictl -c /etc/patroni/config.yml ${words} </dev/null`);

  it('is not powered off while it responds', async () => {
    const root = await real.run('operator', `failover postgresql --emergency ${lost}`);
    const stopped = await real.when(root, hasStopped);
    expect(describeOutcome(stopped)).toMatch(
      /reachable over SSH, so it is not lost.*\S+ is not lost: its Patroni responds to \S+/s,
    );
    await real.decide('operator', stopped, 'abandon');
    await real.when(stopped, isOver);
    expect(asked()).toEqual([]);
  });

  it('is powered off before another node is promoted, when Patroni is paused and the host is unreachable', async () => {
    await ask(real, ENTRY, 6432, "create table kept as select 'before' as value");
    await patroni(lost, 'pause --wait');
    await real.fleet.linkDown(lost);
    const run = await emergency();
    const changes = (await real.events(run)).flatMap((event) => (event.type === 'preview.taken' ? event.changes : []));
    const [shown] = changes.filter(({ step }) => step === 'promote');
    expect(shown?.detail).toMatch(
      /^promoted at [0-9A-F]+\/[0-9A-F]+, \d+ bytes behind: no acknowledged write is lost$/,
    );
    expect(describeOutcome(run)).toMatch(/^ok/);
    expect([hetzner.server(lost).status, pressed]).toEqual(['off', [`off ${lost}`]]);
    expect(asked()).toEqual([`/servers/${hetzner.server(lost).id}/actions/poweroff`]);
    await power;
    await expect(real.fleet.exec(lost, 'true')).rejects.toThrow('is off');
    const ends = (await real.events(run)).flatMap((event) => (event.type === 'host.finished' ? [event] : []));
    expect(ends.map(({ step }) => step).indexOf('fence')).toBe(0);
    expect(ends.flatMap(({ checks }) => checks ?? []).map(({ text }) => text)).toEqual(
      expect.arrayContaining([expect.stringContaining(`reboot ${lost} --hard`)]),
    );
  });

  it('is replaced: the endpoints accept writes, and no acknowledged write is lost', async () => {
    for (const port of [5432, 6432]) await ask(real, ENTRY, port, `insert into kept values ('${port}')`);
    expect(await ask(real, ENTRY, 6432, "select string_agg(value, ',' order by value) from kept")).toBe(
      '5432,6432,before',
    );
  });

  it('comes back after a hard reboot, and follows the new primary', async () => {
    const [other = 'db-slave-01'] = servers.filter((host) => host !== lost);
    await patroni(other, 'resume --wait');
    expect(describeOutcome(await command(real, `reboot ${lost} --hard`))).toMatch(/^ok/);
    await power;
    await until('a healthy cluster', 600_000, async () => {
      return describeOutcome(await command(real, 'status postgresql')) === HEALTHY || undefined;
    });
    const leader = await findPrimary(real);
    expect(leader).not.toBe(lost);
    expect(await streamingFrom(real, leader)).toBe(servers.filter((host) => host !== leader).join(','));
    expect(await askServer(real, leader, 'select count(*) from pg_stat_replication')).toBe('2');
    expect(pressed).toEqual([`off ${lost}`, `on ${lost}`]);
  });
});
