import { once } from 'node:events';
import { connect } from 'node:net';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { ensureContainerImage } from '../host/image.ts';
import { must, run, until } from '../host/process.ts';
import { fleetSettings } from '../host/settings.ts';
import { describeLong } from '../../long/options.ts';
import { IMAGE, INSTALL_DOCKER } from '../running/running-fleet.ts';
import { on } from '../volumes/volume.ts';
import { openBaseDeployment, type BaseDeployment } from './deployment.ts';

/** Its role opens port 5432 to the private network. */
const HOST = 'db-master-01';
const [INSIDER, OUTSIDER] = ['10.0.0.254', '203.0.113.9'];
const ROUTE = `ip route add ${OUTSIDER} via ${INSIDER}`;

describeLong('incidents of hosts', () => {
  let real: BaseDeployment;
  const sh = (script: string) => on(real.fleet, HOST, script);
  const getAddress = () => real.inventory.hosts.find(({ name }) => name === HOST)?.privateIp ?? '';
  const checkFirewall = async () => (await real.status('base')).find(({ check }) => check === 'firewall');

  async function reaches(from: string, port: number): Promise<boolean> {
    const url = `http://${getAddress()}:${port}`;
    return (
      (await run(['curl', '-sI', '--noproxy', '*', '--connect-timeout', '3', '--interface', from, url])).exitCode === 0
    );
  }

  const untilOpen = (from: string, port: number) =>
    until(`port ${port}`, 120_000, async () => (await reaches(from, port)) || undefined);

  async function publish(name: string, port: number): Promise<void> {
    const options = `--name ${name} -p ${port}:80 --restart always --stop-signal KILL`;
    await sh(`docker run -d ${options} ${IMAGE} python3 -m http.server 80`);
    await untilOpen(OUTSIDER, port);
  }

  beforeAll(async () => {
    await ensureContainerImage(fleetSettings());
    real = await openBaseDeployment(['install-01', HOST]);
    await must(['ip', 'address', 'add', OUTSIDER, 'dev', 'br0']);
    await sh(`${INSTALL_DOCKER}\n${ROUTE}`);
  });

  afterAll(async () => {
    await must(['ip', 'address', 'del', `${OUTSIDER}/32`, 'dev', 'br0']);
    await real.close();
  });

  it('names an apt repository that is gone', async () => {
    await sh("echo 'deb file:/srv/gone trixie main' >/etc/apt/sources.list.d/vendor.list");
    const { pause, runId } = await real.deploy();
    expect(pause?.reason).toBe(`${HOST}: The apt repository file:/srv/gone trixie does not have a Release file.`);
    await sh('rm /etc/apt/sources.list.d/vendor.list');
    expect((await real.resume(runId)).ending?.ending).toBe('ok');
  });

  it('fails for a port that Docker publishes to everyone', async () => {
    await publish('db', 5432);
    const text = `Container db publishes port 5432 to everyone (${HOST})`;
    expect(await checkFirewall()).toMatchObject({ answer: 'fail', text });
  });

  it('closes it once no outside client is connected and each port has a rule', async () => {
    await publish('web', 8080);
    const client = connect({ host: getAddress(), port: 5432, localAddress: OUTSIDER });
    await once(client, 'connect');
    const { pause, runId } = await real.deploy();
    client.resetAndDestroy();
    expect(pause?.reason).toContain(`8080/tcp (container web), 5432/tcp (container db, from ${OUTSIDER})`);
    await sh('ufw allow 8080/tcp');
    expect((await real.resume(runId)).ending?.ending).toBe('ok');
    const reached = [reaches(OUTSIDER, 5432), reaches(INSIDER, 5432), reaches(OUTSIDER, 8080)];
    expect(await Promise.all(reached)).toEqual([false, true, true]);
  });

  it('keeps it closed after a reboot', async () => {
    await real.fleet.reboot(HOST);
    await sh(ROUTE);
    await Promise.all([untilOpen(OUTSIDER, 8080), untilOpen(INSIDER, 5432)]);
    expect(await reaches(OUTSIDER, 5432)).toBe(false);
    const { preview, ending } = await real.deploy();
    expect([preview?.changes, ending?.ending]).toEqual([[], 'ok']);
  });
});
