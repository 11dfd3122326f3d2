import { expect } from '@jest/globals';
import { ensureContainerImage } from '../host/image.ts';
import { fleetSettings } from '../host/settings.ts';
import { itLong } from '../../long/options.ts';
import { DOCKER_RUN, IMAGE, INSTALL_DOCKER, START_TIMES } from '../running/running-fleet.ts';
import { openBaseDeployment } from './deployment.ts';

const HOST = 'install-01';

const SERVICES = `
${DOCKER_RUN} --name web --stop-signal KILL ${IMAGE} python3 -m http.server 9001
systemd-run --unit=stats systemd-socket-activate --datagram -l 0.0.0.0:9002 cat
systemd-run --unit=private python3 -m http.server -b "$ADDRESS" 9003
systemd-run --unit=local python3 -m http.server -b 127.0.0.1 9004
docker run -d -p 9005:80 --name published --stop-signal KILL ${IMAGE} python3 -m http.server 80
for port in 9001 9002 9003 9004 9005; do until ss -Hlntu | grep -q :$port; do sleep 0.1; done; done`;

itLong('deploy base closes no port that is in use, and leaves Docker and its containers running', async () => {
  await ensureContainerImage(fleetSettings());
  const real = await openBaseDeployment([HOST]);
  const address = real.inventory.hosts[0]?.privateIp ?? '';
  const sh = async (script: string) => {
    const ran = await real.fleet.exec(HOST, `set -e; ADDRESS=${address}\n${script}`);
    if (ran.exitCode !== 0) throw new Error(`${script}\n${ran.stdout}${ran.stderr}`);
    return ran.stdout;
  };
  try {
    await sh(`${INSTALL_DOCKER}${SERVICES}`);
    const [starts, packages] = [await sh(START_TIMES), await sh('dpkg-query -W')];
    const { pause, runId } = await real.deploy();
    expect(pause?.reason).toBe(
      `${HOST}: The firewall would close ports that are in use: 9001/tcp (container web), 9002/udp (stats.service), 9003/tcp (private.service), 9005/tcp (container published).`,
    );
    expect(await sh('dpkg-query -W')).toBe(packages);

    await sh(`yes | { ${pause?.fix.split('`')[1]}; }`);
    const resumed = await real.resume(runId);
    expect([resumed.ending?.ending, resumed.pause]).toEqual(['ok', undefined]);
    expect(await sh('ufw status')).toMatch(/Status: active.*9002\/udp +ALLOW/s);
    for (const port of [9001, 9003, 9005])
      expect((await fetch(`http://${address}:${port}`, { method: 'HEAD' })).status).toBe(200);
    expect(await sh(START_TIMES)).toBe(starts);
  } finally {
    await real.close();
  }
});
