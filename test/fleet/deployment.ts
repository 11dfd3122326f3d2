import { copyFile, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openDeployment, type Deployment, type DeploymentOptions } from '../helpers/deployment.ts';
import { openFleet, type Fleet } from './host/fleet.ts';

const INVENTORY = join(import.meta.dirname, '../../inventory/servers.tsv');

/** Canaries: values that may only be in the service files that the module lists. */
export const CANARIES = {
  REDIS_PASSWORD: 'canaryRedisPassword0123456789abcdef',
  SENTINEL_PASSWORD: 'canarySentinelPassword0123456789abcdef',
};

/** Redis' imported credentials. */
export const CREDENTIALS = {
  'redis.env': Object.entries(CANARIES)
    .map(([name, value]) => `${name}=${value}\n`)
    .join(''),
};

/** The reason for deploying modules without their requirements. */
const WITHOUT_BASE = 'test hosts without base';

/** Real processes and hosts, with direct access to the services. */
export interface RealDeployment extends Deployment {
  fleet: Fleet;
  /** Runs a Redis command on a host against an address, with the canary password. */
  askRedis(from: string, address: string, command: string): Promise<string>;
  /** Runs a command on a host's Sentinel. */
  askSentinel(host: string, command: string): Promise<string>;
  /** Start times of these services (default: those of redis), to detect restarts. */
  starts(hosts: readonly string[], units?: string): Promise<string[]>;
}

async function redisCli(fleet: Fleet, host: string, password: string, command: string): Promise<string> {
  const { stdout, stderr, exitCode } = await fleet.exec(
    host,
    `REDISCLI_AUTH=${password} redis-cli --no-auth-warning ${command}`,
  );
  if (exitCode !== 0) throw new Error(`redis-cli ${command} on ${host}: exit ${exitCode}: ${stdout}${stderr}`);
  return stdout.trim();
}

export interface RealOptions extends Partial<DeploymentOptions> {
  /** Base is deployed too, so nothing is overridden, and no credentials are imported. */
  hasBase?: boolean;
  /** The text of a platform.yaml, instead of the repository's. */
  platform?: string;
}

/** Opens a deployment on freshly reset hosts, with the canaries as credentials. `start` starts its processes. */
export async function openRealDeployment(
  hosts: readonly string[],
  { hasBase = false, platform, ...options }: RealOptions = {},
): Promise<RealDeployment> {
  const fleet = await openFleet({ hosts, isFresh: true });
  const directory = await mkdtemp(join(tmpdir(), 'keybuzz-fleet-test-'));
  const knownHostsFile = join(directory, 'known_hosts');
  await copyFile(fleet.knownHostsFile, knownHostsFile);
  const inventoryFile = platform === undefined ? INVENTORY : join(directory, 'servers.tsv');
  if (platform !== undefined) {
    await copyFile(INVENTORY, inventoryFile);
    await writeFile(join(directory, 'platform.yaml'), platform);
  }
  const deployment = await openDeployment({
    credentials: hasBase ? {} : CREDENTIALS,
    inventoryFile,
    knownHostsFile,
    sshKeyFile: fleet.sshKeyFile,
    ...options,
  });
  return {
    ...deployment,
    // Deploying base everywhere would need a resolver and take too long. test/fleet/base/base.test.ts tests it.
    run: (person, text) =>
      deployment.run(person, hasBase ? text : text.replace(/^deploy \S+$/, `$& --override ${WITHOUT_BASE}`)),
    fleet,
    askRedis: (from, address, command) => redisCli(fleet, from, CANARIES.REDIS_PASSWORD, `-h ${address} ${command}`),
    askSentinel: (host, command) => redisCli(fleet, host, CANARIES.SENTINEL_PASSWORD, `-p 26379 ${command}`),
    starts: (names, units = 'redis-server.service redis-sentinel.service haproxy.service') =>
      Promise.all(
        names.map(async (host) => {
          const show = 'systemctl show -p Id,MainPID,ActiveEnterTimestampMonotonic,ReloadResult';
          return `${host}\n${(await fleet.exec(host, `${show} ${units}`)).stdout}`;
        }),
      ),
    async close() {
      await deployment.close();
      await rm(directory, { recursive: true, force: true });
      await fleet.close();
    },
  };
}
