import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Redis } from 'ioredis';
import { preinstall } from '../../../sandbox/demo/running-fleet.ts';
import { createSite } from '../../../sandbox/demo/site.ts';
import { startFleet } from '../../../sandbox/fleet/index.ts';
import { findRedisServer, startPrivateRedis, type PrivateRedis } from '../../../sandbox/redis.ts';
import { openQuietStore } from '../../../src/jobs/store/append.ts';
import { markDeployed } from '../../../src/jobs/store/managed-modules.ts';
import { openCredentials } from '../../../src/jobs/steps/credentials.ts';
import { redis as redisModule } from '../../../src/modules/redis/index.ts';
import { until } from '../../fleet/host/process.ts';
import { runCli } from '../../helpers/cli.ts';
import { openDeployment, type Deployment } from '../../helpers/deployment.ts';
import { freshPrefix } from '../../helpers/redis.ts';
import { readable } from '../../helpers/slack/messages.ts';
import type { Ntfy } from './ntfy.ts';

/** What ntfy delivers when heartbeats stop. */
export const ALARM = 'Check KeyBuzz';
const DELAY_SECONDS = 45;
/** People must know within the heartbeat's delay plus one minute. */
const DEADLINE_MS = DELAY_SECONDS * 1000 + 60_000;

const POLICY = `
people:
  olga: { name: Olga, slack: [U0OPERATOR], logins: [olga] }
  anne: { name: Anne, slack: [U0APPROVER] }
rules: [{ who: [everyone], verbs: ['*'] }]
approvals: { disruptive: { by: [everyone] }, destructive: { approvals: 1, by: [everyone] } }
alerts: { pageAfter: 1m }
`;

/** A wall clock for the processes with its variables, by libfaketime. Throws if that isn't installed. */
function createClock(file: string) {
  const shift = (offset: string) => {
    writeFileSync(`${file}.new`, offset);
    renameSync(`${file}.new`, file);
  };
  shift('+0');
  execFileSync('dpkg-query', ['--status', 'libfaketime']);
  const variables = {
    // libc's malloc replaces Redis's jemalloc, which reads the clock before libfaketime is ready.
    LD_PRELOAD: '/usr/$LIB/faketime/libfaketimeMT.so.1:libc.so.6',
    FAKETIME_TIMESTAMP_FILE: file,
    FAKETIME_CACHE_DURATION: '1',
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
  };
  return { shift, variables };
}

/** Removes the shared memory that libfaketime leaves behind when its process is killed. */
export function cleanUpClocks(): void {
  for (const name of readdirSync('/dev/shm')) {
    const [, pid] = /faketime_(?:shm|sem)_(\d+)$/.exec(name) ?? [];
    if (pid !== undefined && !existsSync(`/proc/${pid}`)) rmSync(`/dev/shm/${name}`, { force: true });
  }
}

/** A Redis on a small disk that only it sees. After a restart it is empty. */
function startRedisOn(disk: string, variables: Record<string, string>): Promise<PrivateRedis> {
  const assignments = Object.entries(variables).map(([name, value]) => `${name}='${value}'`);
  const script = `#!/usr/bin/env -S unshare --mount sh -e
mount --mkdir -t tmpfs -o size=32m tmpfs '${disk}'
exec env ${assignments.join(' ')} '${findRedisServer()}' "$@"`;
  writeFileSync(`${disk}.sh`, script, { mode: 0o700 });
  return startPrivateRedis(undefined, ['--dir', disk], `${disk}.sh`);
}

/** What people get. Each wait fails after the deadline. */
function observe({ slack }: Deployment, ntfy: Ntfy, topic: string) {
  const pushed = async () => (await ntfy.read(topic)).map(({ message }) => message);
  const waitFor = (what: string, holds: () => boolean | Promise<boolean>) =>
    until(what, DEADLINE_MS, async () => (await holds()) || undefined, 1000);
  const readHeartbeat = async () => (await ntfy.read(topic, true)).findLast(({ message }) => message === ALARM)?.id;
  return {
    pushed,
    waitFor,
    untilPushed: (text: string, times = 1) =>
      waitFor(`"${text}" at ntfy`, async () => (await pushed()).filter((one) => one.includes(text)).length >= times),
    untilPosted: (text: string) =>
      waitFor(`"${text}" in Slack`, () => slack.messages('#ops').some((one) => readable(one).includes(text))),
    async untilHeartbeats(count: number) {
      for (let seen = 0; seen < count; seen += 1) {
        const last = await readHeartbeat();
        await waitFor('a heartbeat', async () => (await readHeartbeat()) !== last);
      }
    },
  };
}

export type Installation = Awaited<ReturnType<typeof openInstallation>>;

/** Redis, a bot and a worker that monitors a simulated Redis module, after their first heartbeat. */
export async function openInstallation(ntfy: Ntfy, onClose: (close: () => unknown) => void) {
  const site = createSite();
  onClose(site.remove);
  const hosts = site.hosts.filter(({ name }) => /^(redis|haproxy|install)-/.test(name));
  const fleet = await startFleet({ hosts, authorizedKey: site.publicKey });
  onClose(fleet.close);
  site.pinHosts(fleet.knownHosts);
  preinstall(fleet.world, redisModule);
  writeFileSync(site.policyFile, POLICY);

  const locate = (name: string) => join(dirname(site.keyFile), name);
  const clocks = { redis: createClock(locate('redis-clock')), keybuzz: createClock(locate('keybuzz-clock')) };
  const topic = freshPrefix();
  const real = await openDeployment({
    ...site,
    sshKeyFile: site.keyFile,
    sshPort: fleet.port,
    openRedis: () => startRedisOn(locate('disk'), clocks.redis.variables),
    environment: {
      ...clocks.keybuzz.variables,
      KEYBUZZ_POLICY: site.policyFile,
      KEYBUZZ_MONITOR: 'redis',
      KEYBUZZ_MONITOR_MS: '4000',
      KEYBUZZ_SWEEP_MS: '5000',
      KEYBUZZ_LEASE_MS: '15000',
      KEYBUZZ_HEARTBEAT_MS: '15000',
      KEYBUZZ_HEARTBEAT_URL: `${ntfy.url}/${topic}/heartbeat?in=${DELAY_SECONDS}s&priority=5&message=Check+KeyBuzz`,
      KEYBUZZ_PAGE_URL: `${ntfy.url}/${topic}/page?priority=5`,
    },
  });
  onClose(() => real.close());
  const redis = new Redis(real.redis.url).on('error', () => undefined);
  onClose(() => redis.disconnect());
  await markDeployed(openQuietStore(redis, 'keybuzz'), 'redis');
  await openCredentials(real.credentialsDirectory).save('redis', redisModule.credentials, 'generated');

  const [bot, worker] = await Promise.all([real.start('bot'), real.start('worker')]);
  const observed = observe(real, ntfy, topic);
  await observed.untilHeartbeats(1);
  return {
    ...observed,
    real,
    fleet,
    redis,
    bot,
    worker,
    topic,
    clocks,
    disk: `/proc/${real.redis.pid}/root${locate('disk')}`,
    type: (text: string) => runCli(text.split(' '), { ...real.buildEnvironment('worker'), SUDO_USER: 'olga' }),
    killRedisOn(...names: string[]) {
      for (const host of fleet.world.values()) if (names.includes(host.name)) host.isKilled = true;
    },
  };
}
