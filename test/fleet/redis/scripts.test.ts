import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { openFleet, type Fleet } from '../host/fleet.ts';
import { until } from '../host/process.ts';
import { runScript, type Ran } from '../run-script.ts';

const SERVERS = { 'redis-01': '10.0.0.123', 'redis-02': '10.0.0.124', 'redis-03': '10.0.0.125' };
const PASSWORDS = { REDIS_PASSWORD: 'canaryRedis0123456789', SENTINEL_PASSWORD: 'canarySentinel0123456789' };

const INPUTS = {
  CLUSTER: 'kb-redis-master',
  SERVERS: Object.entries(SERVERS).map(([name, address]) => `${name}=${address}`),
  SERVER_ADDRESSES: Object.values(SERVERS),
};

type Server = keyof typeof SERVERS;

/** Timeout for what has no promised time. */
const TIMEOUT_MS = 60_000;

/** The scripts on hosts that are not fresh. Other files test them through Slack. */
describe('the scripts of redis on real hosts', () => {
  let fleet: Fleet;

  beforeAll(async () => {
    fleet = await openFleet({ hosts: [...Object.keys(SERVERS), 'haproxy-01'], isFresh: true });
  });

  afterAll(async () => {
    await fleet.close();
  });

  /** The primary that the worker would choose. */
  let primary = SERVERS['redis-01'];

  const deploy = (host: Server, mode: 'check' | 'apply' = 'apply', limitSeconds?: number): Promise<Ran> => {
    const inputs = { ...INPUTS, ADDRESS: SERVERS[host], PRIMARY: primary };
    const at = { address: SERVERS[host], script: 'redis/deploy-server.sh', inputs, secrets: PASSWORDS };
    return runScript(fleet, at, mode, limitSeconds);
  };
  const deployProxy = (): Promise<Ran> => {
    const inputs = { ...INPUTS, ADDRESS: '10.0.0.11' };
    const at = { address: '10.0.0.11', script: 'redis/deploy-proxy.sh', inputs, secrets: PASSWORDS };
    return runScript(fleet, at, 'apply');
  };
  const readStarts = async (host: string): Promise<string> =>
    (await fleet.exec(host, 'systemctl show -p Id,MainPID,ActiveEnterTimestampMonotonic redis-server redis-sentinel'))
      .stdout;

  /** Polls a host's Sentinel until it reports one of these as primary, and returns that address. */
  async function named(host: Server, wanted: readonly string[]): Promise<string> {
    const ask = `REDISCLI_AUTH=${PASSWORDS.SENTINEL_PASSWORD} redis-cli -p 26379 sentinel get-master-addr-by-name kb-redis-master`;
    const found = `until [[ "${wanted.join(' ')}" == *"$(${ask} | head -n 1)"* ]]; do sleep 0.2; done; ${ask} | head -n 1`;
    return (await fleet.exec(host, `timeout 60 bash -c '${found}'`)).stdout.trim();
  }

  it('changes nothing in check mode, and a second apply changes and restarts nothing', async () => {
    for (const host of Object.keys(SERVERS) as Server[]) {
      expect((await deploy(host, 'check')).exitCode).toBe(0);
      expect((await fleet.exec(host, 'ls /etc/redis /opt/keybuzz /etc/sysctl.d/60-keybuzz-redis.conf')).stdout).toBe(
        '',
      );
      expect((await deploy(host)).exitCode).toBe(0);
      const before = await readStarts(host);
      expect(await deploy(host)).toMatchObject({ exitCode: 0, changes: [] });
      expect(await readStarts(host)).toBe(before);
    }
    expect((await deployProxy()).exitCode).toBe(0);
    expect(await deployProxy()).toMatchObject({ exitCode: 0, changes: [] });
  });

  it('repairs a setting that drifted, without a restart', async () => {
    const before = await readStarts('redis-02');
    const cli = `REDISCLI_AUTH=${PASSWORDS.REDIS_PASSWORD} redis-cli`;
    await fleet.exec('redis-02', `${cli} config set min-replicas-to-write 0; ${cli} config rewrite`);
    expect((await deploy('redis-02')).changes).toEqual(['setting redis:min-replicas-to-write']);
    expect((await deploy('redis-02')).changes).toEqual([]);
    expect(await readStarts('redis-02')).toBe(before);
  });

  it('keeps a fragment that is not valid from taking the others down', async () => {
    await fleet.exec('haproxy-01', 'printf "frontend x\\n  no-such-word\\n" >/etc/haproxy/conf.d/50-x.cfg');
    await fleet.exec('haproxy-01', 'echo >>/etc/haproxy/conf.d/40-redis.cfg');
    const ran = await deployProxy();
    expect(ran.exitCode).toBe(69);
    expect(ran.facts.reason).toContain('50-x.cfg');
    expect((await fleet.exec('haproxy-01', 'systemctl is-active haproxy')).stdout.trim()).toBe('active');
    await fleet.exec('haproxy-01', 'rm /etc/haproxy/conf.d/50-x.cfg');
    expect((await deployProxy()).changes).toEqual(['file /etc/haproxy/conf.d/40-redis.cfg', 'service haproxy.service']);
  });

  describe('the timer on a HAProxy', () => {
    const result = async () => (await fleet.exec('haproxy-01', 'cat /run/keybuzz-redis-update-master/result')).stdout;
    /** The drained servers, according to HAProxy itself. */
    const drained = async (): Promise<string> => {
      const ask = `perl -MIO::Socket::UNIX -e '$s = IO::Socket::UNIX->new("/run/haproxy/admin.sock"); print $s "show servers state be_redis_master\\n"; print while <$s>'`;
      const { stdout } = await fleet.exec('haproxy-01', ask);
      const rows = stdout.split('\n').map((line) => line.split(' '));
      return rows.flatMap(([, , , name, , , admin]) => ((Number(admin) & 8) === 8 ? [name] : [])).join(',');
    };
    const sentinels = (verb: 'stop' | 'start') =>
      Promise.all(['redis-02', 'redis-03'].map((host) => fleet.exec(host, `systemctl ${verb} redis-sentinel`)));

    it('drains a server that does not follow the primary within 5 s, and enables it again', async () => {
      await until('nobody drained', 600_000, async () => (await drained()) === '' || undefined);
      await fleet.exec('redis-03', 'systemctl stop redis-server');
      await until('redis-03 drained', 600_000, async () => (await drained()) === 'redis-03' || undefined);
      expect(await result()).toMatch(/^state ok\nmaster 10\.0\.0\.123$/m);
      await fleet.exec('redis-03', 'systemctl start redis-server');
      await until('redis-03 ready', 600_000, async () => (await drained()) === '' || undefined);
    });

    it('enables all servers and raises an alarm when no majority knows the primary', async () => {
      await fleet.exec('redis-03', 'systemctl stop redis-server');
      await until('redis-03 drained', TIMEOUT_MS, async () => (await drained()) === 'redis-03' || undefined);
      await sentinels('stop');
      await until('nobody drained', TIMEOUT_MS, async () => (await drained()) === '' || undefined);
      expect(await result()).toMatch(/^state unknown$[^]*^reason no majority/m);
      expect((await fleet.exec('haproxy-01', 'systemctl is-failed keybuzz-redis-update-master')).stdout.trim()).toBe(
        'failed',
      );
      await sentinels('start');
      await until('redis-03 drained', TIMEOUT_MS, async () => (await drained()) === 'redis-03' || undefined);
      await fleet.exec('redis-03', 'systemctl start redis-server');
      await until('redis-03 ready', TIMEOUT_MS, async () => (await drained()) === '' || undefined);
    });

    it('keeps a server in maintenance that an operator put there', async () => {
      const ask = `perl -MIO::Socket::UNIX -e '$s = IO::Socket::UNIX->new("/run/haproxy/admin.sock"); print $s "set server be_redis_master/redis-02 state STATE\\n"; print while <$s>'`;
      await fleet.exec('haproxy-01', ask.replace('STATE', 'maint'));
      const before = /^at (.*)$/m.exec(await result())?.[1];
      await until('another result', TIMEOUT_MS, async () => !(await result()).includes(`at ${before}\n`) || undefined);
      expect(
        (
          await fleet.exec(
            'haproxy-01',
            ask.replace('set server be_redis_master/redis-02 state STATE', 'show servers state be_redis_master'),
          )
        ).stdout,
      ).toMatch(/redis-02 \S+ 0 1 /);
      await fleet.exec('haproxy-01', ask.replace('STATE', 'ready'));
    });
  });

  it('starts no node if the primary has changed since the plan, and joins the new primary after a new plan', async () => {
    expect(await named('redis-02', Object.values(SERVERS))).toBe(primary);
    await fleet.reset('redis-01');
    const next = await named('redis-02', [SERVERS['redis-02'], SERVERS['redis-03']]);
    expect(await named('redis-03', [next])).toBe(next);
    const outdated = await deploy('redis-01');
    expect(outdated).toMatchObject({ exitCode: 69, changes: [] });
    expect(outdated.facts.reason).toContain('no longer the primary');
    primary = next;
    expect((await deploy('redis-01')).exitCode).toBe(0);
    const role = await fleet.exec('redis-01', `REDISCLI_AUTH=${PASSWORDS.REDIS_PASSWORD} redis-cli role`);
    expect(role.stdout).toMatch(new RegExp(`^slave\\n${next}\\n`));
  });

  it.each([0.4, 0.9, 1.6])('finishes an installation that was cut off after %s s', async (seconds) => {
    await fleet.reset('redis-01');
    await deploy('redis-01', 'apply', seconds);
    expect((await deploy('redis-01')).exitCode).toBe(0);
    expect(await deploy('redis-01')).toMatchObject({ exitCode: 0, changes: [] });
    expect((await fleet.exec('redis-01', 'ls -A /run/systemd/system')).stdout).not.toContain('redis');
  });
});
