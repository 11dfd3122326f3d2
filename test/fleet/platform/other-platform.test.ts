import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { projectFile } from '../../../src/core/project-file.ts';
import { loadInventory, parsePlatform } from '../../../src/inventory/index.ts';
import { redis } from '../../../src/modules/redis/index.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { must } from '../host/process.ts';
import { isLong, itLong } from '../../long/options.ts';
import { runStatus, command } from '../operator.ts';
import * as postgresql from '../postgresql/cluster.ts';
import { CANARIES, CREDENTIALS } from '../redis/moves.ts';
import { runScript } from '../run-script.ts';
import { describeApplication, type WitnessedModule } from '../witness/application.ts';
import { witnessed } from '../witness/witness.ts';

const PLATFORM = `
domain: example.org
network: 172.20.0.0/16
postgresql: { cluster: shop-db, database: shop }
redis: { cluster: shop-cache }
`;

const REDIS_HOSTS = ['redis-01', 'redis-02', 'redis-03', 'haproxy-01', 'haproxy-02'];
const HOSTS = isLong ? [...REDIS_HOSTS, ...Object.keys(postgresql.SERVERS)] : REDIS_HOSTS;

/** Gives the worker an address in the platform's network, or takes it away. */
const route = (action: 'add' | 'del') => must(['ip', 'address', action, '172.20.0.250/16', 'dev', 'br0']);

describe('a platform with its own domain, network and cluster names', () => {
  let directory: string;
  let real: LiveDeployment;

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'keybuzz-other-platform-'));
    const inventoryFile = join(directory, 'servers.tsv');
    const servers = await readFile(projectFile('inventory/servers.tsv'), 'utf8');
    await writeFile(
      inventoryFile,
      servers.replaceAll('\t10.0.0.', '\t172.20.0.').replaceAll('keybuzz.io', 'example.org'),
    );
    await writeFile(join(directory, 'platform.yaml'), PLATFORM);
    // The test hosts get their addresses from it.
    process.env.KEYBUZZ_INVENTORY = inventoryFile;
    real = await openLiveDeployment({
      hosts: HOSTS,
      inventoryFile,
      credentials: { ...CREDENTIALS, ...postgresql.CREDENTIALS },
    });
    await route('add');
  });

  afterAll(async () => {
    await real.close();
    await route('del');
    await rm(directory, { recursive: true });
  });

  /** Deploys a module, and returns the checks that don't pass while an application writes to it. */
  async function deploy(module: WitnessedModule, login = {}): Promise<string[]> {
    expect(describeOutcome(await command(real, `deploy ${module}`))).toMatch(/^ok: \d+ pass/);
    const application = { ...(await describeApplication(real, module)), ...login };
    const results = await witnessed(application, () => runStatus(real, module));
    return results.filter(({ answer }) => answer !== 'pass').map(({ check, answer }) => `${check} ${answer}`);
  }

  it('deploys Redis under its name, and passes its checks', async () => {
    expect(await deploy('redis')).toEqual(['cluster-ports warn']);
    expect(await real.askSentinel('redis-01', 'sentinel masters')).toMatch(/^name\nshop-cache\nip\n172\.20\.0\./);
  });

  itLong('deploys PostgreSQL under its name, and passes its checks', async () => {
    // As with the default platform: RAFT is deprecated.
    expect(await deploy('postgresql', { user: 'shop', database: 'shop' })).toEqual([
      'dcs-supported warn',
      'cluster-ports warn',
    ]);
    const psql = `PGPASSWORD=${postgresql.CANARIES.APP_PASSWORD} psql -XAtq -U shop -h 172.20.0.11`;
    expect((await real.fleet.exec('db-master-01', `${psql} -c 'show cluster_name'`)).stdout).toBe('shop-db\n');
  });

  it('has none of the defaults in any configuration', async () => {
    const defaults = String.raw`\b10\.0\.0\.|keybuzz\.io|keybuzz-pg|kb-redis-master`;
    const folders = '/etc/redis /etc/haproxy /etc/patroni /etc/pgbouncer /etc/keybuzz /opt/keybuzz/postgresql';
    for (const host of HOSTS) {
      const found = await real.fleet.exec(host, `grep -rIsE '^[^#]*(${defaults})' ${folders}`);
      expect([host, found.stdout]).toEqual([host, '']);
    }
  });

  it('refuses to rename Redis in the plan, whether Sentinel runs or not', async () => {
    const platform = parsePlatform(PLATFORM.replace('shop-cache', 'cache'), 'platform.yaml');
    const inventory = { ...loadInventory(join(directory, 'servers.tsv')), platform };
    const inputs = redis.probes(inventory)[0]?.inputs ?? {};
    const call = { address: '172.20.0.123', script: 'redis/deploy-server.sh', inputs, secrets: CANARIES };
    for (const action of ['start', 'stop']) {
      await real.fleet.exec('redis-01', `systemctl ${action} redis-sentinel`);
      expect(await runScript(real.fleet, call, 'check')).toMatchObject({
        exitCode: 69,
        facts: {
          reason: "Sentinel on this host monitors shop-cache, not cache, and a cluster can't be renamed.",
          fix: expect.stringContaining('redis.cluster in platform.yaml'),
        },
      });
    }
  });
});
