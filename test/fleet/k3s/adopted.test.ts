import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { describeLong } from '../../long/options.ts';
import { command, runFailover } from '../operator.ts';
import { shell } from '../shell.ts';
import { quoted } from '../shell.ts';
import { MASTERS, NODES, UNITS } from './cluster.ts';

const HEALTHY = 'ok: 11 pass, 1 warn';
const PROGRAM = readFileSync(join(import.meta.dirname, '../host/artifacts/fake-k3s'), 'utf8');

/** Installs a node without KeyBuzz. Only the third master has its own data directory. */
function installByHand(name: string, address: string): string {
  const [unit, verb] = MASTERS.includes(name) ? ['k3s', 'server'] : ['k3s-agent', 'agent'];
  const config = `${name === MASTERS[0] ? 'cluster-init: true' : 'server: https://10.0.0.100:6443'}
token-file: /etc/rancher/k3s/${verb}-token
agent-token-file: /etc/rancher/k3s/agent-token
node-name: ${name}
node-ip: ${address}
${name === MASTERS[2] ? 'data-dir: /srv/k3s' : ''}`;
  const service = `[Service]
Type=notify
Restart=always
RestartSec=5
ExecStart=/usr/local/bin/k3s ${verb}
[Install]
WantedBy=multi-user.target`;
  // etcd refuses a new member for some seconds after the last one.
  return `set -e; mkdir -p /etc/rancher/k3s; cd /etc/rancher/k3s
    echo one >server-token; echo two >agent-token; echo ${quoted(config)} >config.yaml
    echo ${quoted(PROGRAM)} >/usr/local/bin/k3s; chmod +x /usr/local/bin/k3s
    echo ${quoted(service)} >/etc/systemd/system/${unit}.service; systemctl enable ${unit}
    timeout 90 sh -c 'until systemctl start ${unit}; do sleep 3; done'`;
}

describeLong('a K3s that someone else installed', () => {
  let real: LiveDeployment;

  beforeAll(async () => {
    real = await openLiveDeployment({ empty: ['k3s'] });
  });

  afterAll(async () => {
    await real.close();
  });

  const outcomeOf = async (text: string) => describeOutcome(await command(real, text));

  it('is not adopted before it runs', async () => {
    expect(await outcomeOf('adopt k3s')).toMatch(/^refused.*Kubernetes is not running on k8s-master-01/);
  });

  it('is healthy without our ingress and probe, and is adopted without a restart', async () => {
    for (const { name, address } of real.fleet.hosts.filter((host) => NODES.includes(host.name))) {
      await shell(real.fleet, name, installByHand(name, address));
    }
    await shell(real.fleet, 'k8s-master-03', 'k3s etcd-snapshot save');
    await until('a healthy cluster', 120_000, async () => (await outcomeOf('status k3s')) === HEALTHY || undefined);
    const before = await real.starts(NODES, UNITS);
    expect(await outcomeOf('adopt k3s')).toBe(HEALTHY);
    expect(await real.starts(NODES, UNITS)).toEqual(before);
  });

  it.each(['validate k3s', 'reboot k8s-worker-02'])('supports %s', async (text) => {
    expect(await outcomeOf(text)).toMatch(/^ok/);
  });

  it.each(['failover', 'drill'] as const)('loses no write in a %s', async (verb) => {
    const { outcome, facts } = await runFailover(real, verb, 'k3s');
    expect(outcome).toMatch(/^ok/);
    expect(facts.lost).toBe('0');
  });
});
