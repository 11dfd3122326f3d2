import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { dumpRedis, hasCanary } from '../canary.ts';
import { openLiveDeployment, type LiveOptions, type LiveDeployment } from '../deployment.ts';
import { withDisks, saveDisks } from '../host/disks.ts';
import { openFleet } from '../host/fleet.ts';
import { ensureContainerImage } from '../host/image.ts';
import { fleetSettings, DEBIAN } from '../host/settings.ts';
import { command } from '../operator.ts';
import { shell } from '../shell.ts';

// Benchmarks use this file too, and Jest's `expect` only loads inside Jest.

/** The end of the options of `docker run`: the one test image, which has every service. */
export const IMAGE = '-v /srv/repo/containers/usr:/usr:ro fleet';

/** How the running fleet starts most containers. */
export const DOCKER_RUN = 'docker run -d --restart unless-stopped --network host';

// The host's disk is an overlay, on which Docker can't stack another.
export const INSTALL_DOCKER = `
mkdir -p /etc/docker
echo '{ "storage-driver": "vfs" }' >/etc/docker/daemon.json
apt-get -qq update
DEBIAN_FRONTEND=noninteractive apt-get -qqy --no-install-recommends install ${DEBIAN.docker} iptables
docker import /srv/repo/containers/image.tar fleet
${DOCKER_RUN} --name bystander --stop-signal KILL ${IMAGE} sleep infinity`;

export const START_TIMES = `
systemctl show -p MainPID,ActiveEnterTimestampMonotonic docker.service containerd.service
docker inspect --format '{{.State.Status}} {{.State.Pid}} {{.State.StartedAt}}' bystander`;

/** Hosts with Docker and a bystander container, and a KeyBuzz that has no credentials of its own. */
export interface RunningFleet extends LiveDeployment {
  /** Runs bash with `set -e` on a host, and returns its output. Throws when it fails. */
  sh(host: string, script: string): Promise<string>;
  /** `services` lists the container as running, and `logs` shows its log. */
  expectListedWithLog(host: string, container: string): Promise<void>;
  /** Docker and the bystanders were never restarted, and no canary is in Slack, the logs or the bot's Redis. */
  expectNoHarm(): Promise<void>;
}

/** Any host will do: each copy of its disk gets its own name and keys. */
const DOCKER_HOST = 'app-01';

async function buildDockerDisk(directory: string): Promise<void> {
  const fleet = await openFleet({ hosts: [DOCKER_HOST], isFresh: true });
  try {
    await shell(fleet, DOCKER_HOST, `set -e\n${INSTALL_DOCKER}`);
    await saveDisks(fleet, [DOCKER_HOST], directory);
  } finally {
    await fleet.close();
  }
}

/** Boots these hosts from a cached disk with Docker, and enrolls them and install-01. `imports` are the fleet's credentials files by name, with canaries as passwords. */
export async function openRunningFleet(
  hosts: readonly string[],
  imports: Record<string, string>,
  options: LiveOptions = {},
): Promise<RunningFleet> {
  await ensureContainerImage(fleetSettings());
  const directory = await mkdtemp(join(tmpdir(), 'keybuzz-import-'));
  for (const [name, text] of Object.entries(imports)) await writeFile(join(directory, name), text);
  const environment = { ...options.environment, KEYBUZZ_IMPORT: directory };
  const real = await withDisks('docker', {
    build: buildDockerDisk,
    use(saved) {
      const disks = Object.fromEntries(hosts.map((host) => [host, join(saved, DOCKER_HOST)]));
      return openLiveDeployment({ hasBase: true, ...options, hosts: [...hosts, 'install-01'], disks, environment });
    },
  });
  const sh = async (host: string, script: string) => {
    const { exitCode, stdout, stderr } = await real.fleet.exec(host, `set -e\n${script}`);
    if (exitCode !== 0) throw new Error(`A script on ${host} ended with ${exitCode}:\n${stdout}${stderr}`);
    return stdout.trim();
  };
  const everywhere = (script: string) => Promise.all(hosts.map((host) => sh(host, script)));
  await writeFile(real.knownHostsFile, '');
  const enrolled = await command(real, 'enroll all');
  assert.match(describeOutcome(enrolled), /^ok/);
  for (const name of [...hosts, 'install-01']) {
    assert.ok(
      enrolled.preview?.changes.some(({ host }) => host === name),
      `${name} was not enrolled.`,
    );
  }
  const before = await everywhere(START_TIMES);
  const canaries = Object.values(imports).flatMap((text) => text.match(/canary\w+/g) ?? []);
  return {
    ...real,
    sh,
    async expectListedWithLog(host, name) {
      const listed = (await command(real, `services ${host}`)).steps[0]?.checks[0]?.services?.[host];
      const service = listed?.find((one) => one.name === name);
      assert.equal(`${service?.runtime} ${service?.state}`, 'docker running');
      const tail = (await command(real, `logs ${host} ${name}`)).steps[0]?.hosts[0]?.tail ?? [];
      const log = await sh(host, `docker logs ${name} 2>&1 | sed 's/\\x1b[[0-9;]*m//g'`);
      assert.ok(
        tail.some((line) => line.trim() !== '' && log.includes(line.trim())),
        `logs shows: ${tail.join('\n')}`,
      );
    },
    async expectNoHarm() {
      assert.equal((await everywhere(START_TIMES)).join('\n'), before.join('\n'));
      const places = { slack: real.slack.wire(), logs: real.logs(), redis: dumpRedis(real.redis.port) };
      for (const [name, text] of Object.entries(places))
        assert.ok(!hasCanary(text, canaries), `A canary is in ${name}.`);
    },
    async close() {
      await real.close();
      await rm(directory, { recursive: true });
    },
  };
}
