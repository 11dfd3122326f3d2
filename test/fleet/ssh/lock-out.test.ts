import { afterAll, afterEach, beforeAll, describe, expect, it } from '@jest/globals';
import { assembleScript } from '../../../src/modules/index.ts';
import { tryLogin, type SshPool } from '../../../src/ssh/index.ts';
import { openBaseDeployment, TEST_PLATFORM, type BaseDeployment } from '../base/deployment.ts';
import { describeLong, itLong } from '../../long/options.ts';
import { openLiveDeployment } from '../deployment.ts';
import { on, readRefusal } from '../volumes/volume.ts';
import { poolFor, getSshTarget } from '../work.ts';

const HOST = 'redis-01';
const HOSTS = [HOST, 'install-01'];
const USE_SOCKET = 'systemctl disable --now ssh.service; systemctl enable --now ssh.socket';
const FILE = '/etc/ssh/sshd_config.d/50-hardening.conf';
const NO_KEYS = 'AuthorizedKeysFile /etc/ssh/keys/%u';
const LOCKED_OUT = `The settings of sshd on ${HOST} would lock out KeyBuzz: sshd would reject its key`;

const pending = (settings: string) => `printf '%s\\n' '${settings}' >${FILE}`;

describe('settings of sshd that someone has written, but not loaded yet', () => {
  let real: BaseDeployment;
  let pool: SshPool;

  beforeAll(async () => {
    real = await openBaseDeployment(HOSTS);
    pool = poolFor(real.fleet);
  });

  afterEach(() => on(real.fleet, HOST, `rm -f ${FILE}`));

  afterAll(async () => {
    await pool.close();
    await real.close();
  });

  async function expectRefusedDeploy(settings: string): Promise<void> {
    await on(real.fleet, HOST, pending(settings));
    const state = await real.deploy();
    expect(state.pause?.reason).toContain(LOCKED_OUT);
    expect(state.pause?.fix).toContain(FILE);
    expect(state.steps.flatMap(({ hosts }) => hosts).filter(({ attempt }) => attempt > 0)).toEqual([]);
    expect((await real.fleet.ssh(HOST, 'true')).exitCode).toBe(0);
    await real.abandon(state.runId);
  }

  async function refusalWith(settings: string): Promise<string | undefined> {
    await on(real.fleet, HOST, pending(settings));
    const script = assembleScript('base/try-sshd.sh');
    const { result, refusal } = await tryLogin(pool, getSshTarget(real.fleet, HOST), {
      script,
      inputs: { TRIAL: 'current' },
    });
    expect([result.outcome, result.reason]).toEqual(['ok', '']);
    return refusal;
  }

  it('are refused before any change if the reload of a deploy would lock us out', () => expectRefusedDeploy(NO_KEYS));

  it('are refused if our settings hide them, but a roll-back would load them', () =>
    expectRefusedDeploy('PubkeyAuthentication no'));

  it('fail the check sshd', async () => {
    await on(real.fleet, HOST, pending('AllowUsers deploy'));
    const { answer, text } = (await real.status('base')).find(({ check }) => check === 'sshd') ?? {};
    expect([answer, text]).toEqual([
      'fail',
      expect.stringMatching(/would lock out KeyBuzz: .*not listed in AllowUsers/),
    ]);
  });

  it.each([
    ['AllowUsers root@192.0.2.1', 'reject its key'],
    ['Match Address 10.0.0.254 LocalAddress 10.0.0.123 LocalPort 22\nDenyGroups root', 'reject its key'],
    ['AuthenticationMethods publickey,publickey', 'reject its key'],
    ['PubkeyAcceptedAlgorithms rsa-sha2-512', 'reject its key'],
    ['RevokedKeys /root/.ssh/authorized_keys', 'reject its key'],
    ['KexAlgorithms sntrup761x25519-sha512', 'allow none of its algorithms'],
    ['HostKey /etc/ssh/missing', 'end the connection'],
    ['RefuseConnection yes', 'end the connection'],
    ['ForceCommand internal-sftp', 'not run its commands'],
    ['MaxSessions 0', 'not run its commands'],
  ])('fail a trial login: %j', async (settings, refusal) => {
    expect(await refusalWith(settings)).toBe(`sshd would ${refusal}`);
  });

  it.each(['AllowUsers root@10.0.0.254', 'Match LocalPort 2222\nDenyUsers root'])(
    'pass a trial login: %j',
    async (settings) => {
      expect(await refusalWith(settings)).toBeUndefined();
    },
  );

  it('leave no refusal in the journal, for which fail2ban would ban the worker', async () => {
    expect(await on(real.fleet, HOST, 'journalctl --output cat')).not.toMatch(/not allowed because|\[preauth]/);
  });

  itLong('are refused with socket activation too, and a deploy without them works', async () => {
    await on(real.fleet, HOST, USE_SOCKET);
    expect((await real.fleet.ssh(HOST, 'true')).exitCode).toBe(0);
    await expectRefusedDeploy(NO_KEYS);
    await on(real.fleet, HOST, `rm ${FILE}`);
    const state = await real.deploy();
    expect([state.ending?.ending, state.pause]).toEqual(['ok', undefined]);
    await expectRefusedDeploy(NO_KEYS);
  });

  itLong('are reverted with socket activation if only the trial login finds the key', async () => {
    const dropIn = '/run/systemd/system/ssh.service.d/keys.conf';
    const loseKeyAtRestart = `cp /root/.ssh/authorized_keys /etc/ssh/none
      printf '[Service]\\nExecStartPre=rm -f /etc/ssh/none\\n' | install -D -m 644 /dev/stdin ${dropIn}
      systemctl daemon-reload`;
    for (const host of HOSTS) {
      await on(real.fleet, host, USE_SOCKET);
      expect((await real.fleet.ssh(host, 'true')).exitCode).toBe(0);
      await on(real.fleet, host, loseKeyAtRestart);
    }
    const sshd = { ...TEST_PLATFORM.hosts.sshd, AuthorizedKeysFile: '/etc/ssh/none' };
    const state = await real.deploy({ hosts: { sshd }, rollbackSeconds: 12 });
    expect(state.pause?.reason).toContain('reverted its sshd and firewall settings');
    for (const host of HOSTS) expect((await real.fleet.ssh(host, 'true')).exitCode).toBe(0);
    await real.abandon(state.runId);
  });
});

describeLong('a reboot', () => {
  it('is refused if sshd would lock us out, or an adopted service would start without its volume', async () => {
    const real = await openLiveDeployment({ hosts: [HOST] });
    try {
      await on(real.fleet, HOST, pending(NO_KEYS));
      expect(await readRefusal(real, `reboot ${HOST}`)).toContain(LOCKED_OUT);
      await on(real.fleet, HOST, pending('Port 2222'));
      expect(await readRefusal(real, `reboot ${HOST}`)).toContain('would no longer listen on 10.0.0.123:22');
      const adopted = "install -D /dev/stdin /var/lib/keybuzz/services <<<'6379 systemd own-redis.service'";
      await on(real.fleet, HOST, `rm ${FILE}; ${adopted}; echo '/dev/sdb /data ext4 nofail' >>/etc/fstab`);
      expect(await readRefusal(real, `reboot ${HOST}`)).toContain(`/data is not mounted on ${HOST}`);
    } finally {
      await real.close();
    }
  });
});
