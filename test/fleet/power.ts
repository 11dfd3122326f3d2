import { readFile, writeFile } from 'node:fs/promises';
import { expect } from '@jest/globals';
import { describeOutcome } from '../helpers/slack/runs.ts';
import type { LiveDeployment } from './deployment.ts';
import type { Fleet } from './host/fleet.ts';
import { startHost } from './host/host.ts';
import { until } from './host/process.ts';
import { fleetSettings } from './host/settings.ts';
import { command } from './operator.ts';

/** Cuts the cables first, so that no node learns of another's end. */
export async function powerOff(fleet: Fleet, hosts: readonly string[]): Promise<void> {
  await Promise.all(hosts.map((host) => fleet.linkDown(host)));
  await Promise.all(hosts.map((host) => fleet.kill(host)));
}

/** Waits only for SSH: a boot doesn't finish while a node waits for its cluster. */
export async function powerOn(fleet: Fleet, names: readonly string[]): Promise<void> {
  const boots = fleet.hosts
    .filter(({ name }) => names.includes(name))
    .map(async (host) => {
      await fleet.linkUp(host.name);
      await startHost(fleetSettings(), host);
      const hasSsh = async () => (await fleet.ssh(host.name, 'true')).exitCode === 0 || undefined;
      await until(`SSH on ${host.name}`, 120_000, hasSsh, 500);
    });
  await Promise.all(boots);
}

/** Gives a host an empty disk, and enrolls it again. */
export async function reinstall(real: LiveDeployment, host: string): Promise<void> {
  await real.fleet.reset(host);
  // A test host keeps its key.
  const address = real.fleet.hosts.find(({ name }) => name === host)?.address ?? '';
  const lines = (await readFile(real.knownHostsFile, 'utf8')).split('\n');
  await writeFile(real.knownHostsFile, lines.filter((line) => !line.includes(`${address} `)).join('\n'));
  expect(describeOutcome(await command(real, `enroll ${host}`))).toMatch(/^ok/);
}
