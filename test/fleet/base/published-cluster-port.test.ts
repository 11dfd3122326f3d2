import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { parsePlatform } from '../../../src/inventory/index.ts';
import { createBase } from '../../../src/modules/base/index.ts';
import { createInventory } from '../../../src/modules/inventory/index.ts';
import { mariadb } from '../../../src/modules/mariadb/index.ts';
import { defineModule } from '../../../src/modules/shared/define-module.ts';
import { readBlock } from '../../docs/markdown.ts';
import { startDns } from '../host/dns.ts';
import { ensureContainerImage } from '../host/image.ts';
import { until } from '../host/process.ts';
import { fleetSettings } from '../host/settings.ts';
import { openInProcess, type InProcess } from '../in-process.ts';
import { describeLong } from '../../long/options.ts';
import { IMAGE, INSTALL_DOCKER } from '../running/running-fleet.ts';
import { OWN_ADDRESS, TEST_PLATFORM } from './deployment.ts';

const NODE = 'maria-01';

/** install-01 also has this address of another node. */
const PEER = '10.0.0.171';

/** A module with MariaDB's ports, for which one host is enough. */
const galera = defineModule({
  name: 'galera',
  number: 7,
  title: 'Galera',
  roles: { servers: { hosts: {}, ...mariadb.roles?.servers, count: 1 } },
  status: () => [],
  read: () => ({}),
  checks: [],
});

describeLong("a cluster's port that a container publishes on the private address", () => {
  const base = createBase([galera]);
  let real: InProcess;
  let dns: Awaited<ReturnType<typeof startDns>>;

  async function sh(host: string, script: string): Promise<string> {
    const { exitCode, stdout, stderr } = await real.fleet.exec(host, `set -e\n${script}`);
    if (exitCode !== 0) throw new Error(`${script}\n${stdout}${stderr}`);
    return stdout.trim();
  }

  const connect = `import socket; socket.create_connection(("10.0.0.170", 4567), 2, ("${PEER}", 0))`;
  const admitsPeer = async () => (await real.fleet.exec('install-01', `python3 -c '${connect}'`)).exitCode === 0;
  const untilListening = () => until('the container', 60_000, async () => (await admitsPeer()) || undefined);
  const readCheck = async () => (await real.status(galera))[0];

  beforeAll(async () => {
    await ensureContainerImage(fleetSettings());
    const settings = parsePlatform(`mariadb: { otherNodes: [${PEER}] }`, 'platform.yaml').mariadb;
    real = await openInProcess({
      hosts: [NODE, 'install-01'],
      modules: [createInventory([galera]), base, galera],
      platform: { ...TEST_PLATFORM, mariadb: settings },
    });
    dns = await startDns(OWN_ADDRESS);
    await sh('install-01', `ip address add ${PEER}/32 dev "$(ip -o address show to 10.0.0.250 | awk '{ print $2 }')"`);
    const options = '-d --restart always --stop-signal KILL --name node -p 10.0.0.170:4567:80';
    await sh(NODE, `${INSTALL_DOCKER}\ndocker run ${options} ${IMAGE} python3 -m http.server 80`);
    await untilListening();
  });

  afterAll(async () => {
    await dns.close();
    await real.close();
  });

  it('is reported as open, although the service never sees a connection', async () => {
    const countConnections = () =>
      sh(NODE, `awk '$1 == "Tcp:" { print $7 }' "/proc/$(docker inspect -f '{{.State.Pid}}' node)/net/snmp"`);
    const before = await countConnections();
    expect(before).toMatch(/^PassiveOpens\n[1-9]/);
    expect(await readCheck()).toMatchObject({
      answer: 'warn',
      text: 'install-01 is outside the cluster, but can connect to port 4567 on maria-01',
    });
    expect(await countConnections()).toBe(before);
  });

  it('is closed to all but the nodes by the rule in the docs, also after a reboot', async () => {
    await sh(NODE, readBlock('ports.md', 'NODES='));
    expect([(await readCheck())?.answer, await admitsPeer()]).toEqual(['pass', true]);
    await real.fleet.reboot(NODE);
    await untilListening();
    expect((await readCheck())?.answer).toBe('pass');
    await sh(NODE, 'systemctl disable cluster-ports; nft delete table inet cluster_ports');
    expect((await readCheck())?.answer).toBe('warn');
  });

  it('is closed to all but the nodes by deploy base', async () => {
    const { ending, pause } = await real.run('deploy', base);
    expect([ending?.ending, pause]).toEqual(['ok', undefined]);
    expect([(await readCheck())?.answer, await admitsPeer()]).toEqual(['pass', true]);
  });

  it('is not closed to a client that an older filter has admitted', async () => {
    await sh(NODE, 'iptables -I keybuzz-published -s 10.0.0.0/16 -j RETURN');
    await sh('install-01', `systemd-run --collect bash -c 'exec 3<>/dev/tcp/10.0.0.170/4567; sleep infinity'`);
    const listClients = `nsenter --net --target "$(docker inspect -f '{{.State.Pid}}' node)" ss -Htn state established`;
    await until('the client', 60_000, async () => (await sh(NODE, listClients)) || undefined);
    const { pause } = await real.run('deploy', base);
    expect(pause?.reason).toMatch(/outside the cluster.*10\.0\.0\.250 to port 4567.*break-in/);
    expect(pause?.fix).toContain('`ufw allow from 10.0.0.250 to any port 4567 proto tcp`');
  });
});
