import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { Platform } from '../../../src/inventory/index.ts';
import type { RunState } from '../../../src/jobs/index.ts';
import { createBase } from '../../../src/modules/base/index.ts';
import { createInventory } from '../../../src/modules/inventory/index.ts';
import { openOwnWorker, type OwnWorker } from '../in-process.ts';
import { describeFaults } from '../injected.ts';
import { describeLong, isLong, itLong } from '../../long/options.ts';
import { runScript } from '../run-script.ts';
import { describeClusterPorts } from './cluster-ports.ts';
import { baseWith, openBaseDeployment, TEST_PLATFORM, type BaseDeployment } from './deployment.ts';
import { describeDisks } from './disks.ts';
import { INVENTORY_TABLE, BASE_TABLE } from './faults.ts';
import { describePackages } from './packages.ts';

// Each host adds a round of package installations, and only the long tests need four.
const HOSTS = ['redis-01', ...(isLong ? ['haproxy-01', 'db-master-01'] : []), 'install-01'];

/** Set up by hand, before KeyBuzz. */
const install = (name: string): string => `{ apt-get -q update && apt-get -q -y install ${name}; } >/dev/null 2>&1`;

/** Test hosts are containers, which share the machine's clock. */
const CONTAINERS = ['clock'];

describe('deploy base on real hosts', () => {
  let real: BaseDeployment;

  beforeAll(async () => {
    real = await openBaseDeployment(HOSTS);
  });

  afterAll(async () => {
    await real.close();
  });

  async function ask(host: string, command: string): Promise<string> {
    const { stdout, stderr, exitCode } = await real.fleet.exec(host, command);
    if (exitCode !== 0) throw new Error(`${command} on ${host}: exit ${exitCode}: ${stdout}${stderr}`);
    return stdout.trim();
  }

  const onAll = (command: string) => Promise.all(HOSTS.map((host) => ask(host, command)));
  const readFacts = (state: RunState, host: string) =>
    state.steps
      .filter(({ id }) => id.startsWith('host-'))
      .flatMap(({ hosts }) => hosts)
      .find((one) => one.host === host)?.facts;

  /** The attempt in which each host was last worked on; 0: not yet. */
  const listAttempts = (state: RunState) =>
    Object.fromEntries(
      state.steps.flatMap(({ id, hosts }) =>
        id.startsWith('host-') ? hosts.map(({ host, attempt }) => [host, attempt] as const) : [],
      ),
    );

  /** What does not pass in status, as `check: answer`. */
  async function notPassing(module: 'base' | 'inventory' = 'base'): Promise<string[]> {
    const results = await real.status(module);
    return results
      .filter(({ check, answer }) => answer !== 'pass' && !CONTAINERS.includes(check))
      .map(({ check, answer }) => `${check}: ${answer}`);
  }

  /** Runs deploy-host.sh on redis-01 without a worker, for another platform and without the modules' ports. */
  function runDeployScript(platform: Platform, mode: 'check' | 'apply') {
    const probes = createBase([], 600).probes({ ...real.inventory, platform });
    const inputs = probes.find(({ host }) => host === 'redis-01')?.inputs ?? {};
    return runScript(real.fleet, { address: '10.0.0.123', script: 'base/deploy-host.sh', inputs, secrets: {} }, mode);
  }

  const starts = () =>
    onAll(
      'systemctl show -p Id,MainPID,ActiveEnterTimestampMonotonic docker fail2ban systemd-resolved ssh systemd-journald',
    );

  it('keeps what others have set up, and closes no port that is in use', async () => {
    await ask('redis-01', `${install('ufw')}; ufw allow 9100/tcp comment monitoring`);
    const run = 'systemd-run --unit=by-hand python3 -m http.server 9999';
    await ask('redis-01', `${run}; until ss -Hltn | grep -q :9999; do :; done`);
    const { pause, runId } = await real.deploy();
    expect(pause?.reason).toBe('redis-01: The firewall would close ports that are in use: 9999/tcp (by-hand.service).');
    await ask('redis-01', pause?.fix.split('`')[1] ?? '');
    const state = await real.resume(runId);
    expect([state.ending, state.pause]).toEqual([{ ending: 'ok', reason: '', fix: '' }, undefined]);
    expect(await ask('redis-01', 'ufw show added')).toContain(
      "ufw allow 9100/tcp comment 'monitoring'\nufw allow 9999/tcp",
    );
    for (const host of HOSTS) expect(readFacts(state, host)).toMatchObject({ access: 'confirmed' });
  });

  it('has set up every host, as seen on the hosts', async () => {
    expect(await onAll('docker info --format "{{.LoggingDriver}}"')).toEqual(HOSTS.map(() => 'json-file'));
    expect(await onAll('systemctl is-active docker fail2ban systemd-resolved')).toEqual(
      HOSTS.map(() => 'active\nactive\nactive'),
    );
    expect(await onAll('systemctl is-enabled ufw')).toEqual(HOSTS.map(() => 'enabled'));
    expect(await onAll('iptables -S INPUT | head -n 1')).toEqual(HOSTS.map(() => '-P INPUT DROP'));
    expect(await ask('redis-01', 'ufw show added')).toContain("to any port 26379 proto tcp comment 'keybuzz:redis'");
    expect(await ask('install-01', 'ufw show added')).not.toContain('26379');
    const sshd = await ask('install-01', 'sshd -T');
    for (const line of ['passwordauthentication no', 'maxsessions 4', 'allowtcpforwarding no']) {
      expect(sshd).toContain(line);
    }
    expect(await onAll('sysctl -n net.core.somaxconn net.ipv4.tcp_fin_timeout fs.inotify.max_user_watches')).toEqual(
      HOSTS.map(() => '65535\n15\n524288'),
    );
    expect(await onAll('readlink -f /etc/localtime')).toEqual(HOSTS.map(() => '/usr/share/zoneinfo/Europe/Paris'));
    expect((await onAll('resolvectl query --legend=no some.name.test'))[0]).toContain('192.0.2.1');
    expect(await ask('redis-01', 'fail2ban-client get sshd ignoreip')).toContain('10.0.0.0/16');
    expect(
      await onAll('ls /var/lib/keybuzz/access /etc/systemd/system/keybuzz-access-rollback.service 2>&1 | wc -l'),
    ).toEqual(HOSTS.map(() => '2'));
  });

  it('lets in what the role needs, and nothing else', async () => {
    const listen = (port: number) => `systemd-run --unit=by-hand-${port} python3 -m http.server ${port}`;
    await ask('redis-01', `${listen(6379)}; ${listen(8000)}; until ss -Hltn | grep -q :8000; do :; done`);
    const connect = (port: number) => `timeout 2 bash -c "exec 3<>/dev/tcp/10.0.0.123/${port}"`;
    await ask('install-01', `until ${connect(6379)}; do :; done`);
    expect((await real.fleet.exec('install-01', connect(8000))).exitCode).toBe(124);
    await ask('redis-01', 'systemctl stop by-hand-6379 by-hand-8000');
  });

  it('changes nothing and restarts nothing the second time', async () => {
    const before = await starts();
    const state = await real.deploy();
    expect(state.ending).toMatchObject({ ending: 'ok', reason: 'Nothing to change.' });
    expect(state.preview?.changes).toEqual([]);
    expect(await starts()).toEqual(before);
  });

  it('refuses a time zone that the host lacks', async () => {
    const hosts = { ...TEST_PLATFORM.hosts, timeZone: 'Europe/Atlantis' };
    const { exitCode, facts } = await runDeployScript({ ...TEST_PLATFORM, hosts }, 'check');
    expect([exitCode, facts.fix]).toEqual([69, 'Correct hosts.timeZone in platform.yaml.']);
  });

  it('refuses a kernel setting that the host lacks', async () => {
    const hosts = { ...TEST_PLATFORM.hosts, sysctl: { 'vm.swapiness': '1' } };
    const { exitCode, facts } = await runDeployScript({ ...TEST_PLATFORM, hosts }, 'check');
    expect([exitCode, facts.reason]).toEqual([69, 'The kernel has no setting vm.swapiness.']);
  });

  it('plans to drop a kernel setting that is no longer in platform.yaml', async () => {
    const hosts = { ...TEST_PLATFORM.hosts, sysctl: { 'vm.swappiness': '10' } };
    const { changes } = await runDeployScript({ ...TEST_PLATFORM, hosts }, 'check');
    expect(changes).toContain('file /etc/sysctl.d/60-keybuzz-base.conf');
  });

  it('passes every check that containers can', async () => {
    expect(await notPassing()).toEqual([]);
    const clock = (await real.status('base')).find(({ check }) => check === 'clock');
    expect(clock).toMatchObject({
      answer: 'warn',
      text: expect.stringContaining(`all ${HOSTS.length} hosts`) as unknown,
    });
  });

  it('finds that the hosts match the inventory, which lacks most of the platform', async () => {
    expect(await notPassing('inventory')).toEqual(['roles: fail']);
  });

  describeFaults(INVENTORY_TABLE, {
    inCi: ['a host that refuses SSH'],
    open: () => ({ fleet: real.fleet, ask: () => real.status('inventory') }),
  });

  describeFaults(BASE_TABLE, {
    inCi: ['the firewall off', 'a full file system'],
    open: () => ({ fleet: real.fleet, ask: () => real.status('base') }),
  });

  describeClusterPorts(() => real, ask);
  describeDisks(() => real, ask);
  describePackages(() => real, ask);

  itLong('repairs changes made by hand, and removes a rule that we no longer need', async () => {
    const byHand = "ufw allow proto tcp from 10.0.0.0/16 to any port 7777 comment 'keybuzz:old'";
    await ask('redis-01', `${byHand}; sysctl -w net.ipv4.tcp_fin_timeout=60; rm /etc/fail2ban/jail.d/keybuzz.local`);
    const state = await real.deploy();
    expect(state.ending?.ending).toBe('ok');
    expect([...new Set(state.preview?.changes.map(({ host }) => host))]).toEqual(['redis-01']);
    expect(await ask('redis-01', 'ufw show added')).not.toContain('7777');
    expect(await notPassing()).toEqual([]);
  });

  itLong('pauses at a broken host, names it and the cause, and resumes with the remaining hosts', async () => {
    await onAll('rm /etc/fail2ban/jail.d/keybuzz.local');
    const broken = '/etc/systemd/system/fail2ban.service.d';
    const dropIn = `printf '[Service]\\nExecStartPre=/bin/false\\n' >${broken}/broken.conf`;
    await ask('db-master-01', `mkdir -p ${broken} && ${dropIn} && systemctl daemon-reload`);
    const stopped = await real.deploy();
    expect(stopped.pause?.reason).toContain('db-master-01: fail2ban.service did not restart');
    expect(listAttempts(stopped)).toEqual({ 'haproxy-01': 1, 'redis-01': 1, 'db-master-01': 1, 'install-01': 0 });
    await ask('db-master-01', `rm -r ${broken} && systemctl daemon-reload`);
    const resumed = await real.resume(stopped.runId);
    expect([resumed.ending?.ending, resumed.pause]).toEqual(['ok', undefined]);
    expect(listAttempts(resumed)).toEqual({ 'haproxy-01': 1, 'redis-01': 1, 'db-master-01': 2, 'install-01': 2 });
    expect(await notPassing()).toEqual([]);
  });

  it('is not locked out by an sshd that knows no key: the host reverts sshd and firewall, and no other is touched', async () => {
    // The trial login still finds the key.
    const dropIn = '/run/systemd/system/ssh.service.d';
    await onAll(`cp /root/.ssh/authorized_keys /etc/ssh/none; mkdir -p ${dropIn}
      printf '[Service]\\nExecReload=rm -f /etc/ssh/none\\n' >${dropIn}/keys.conf; systemctl daemon-reload`);
    const sshd = { ...TEST_PLATFORM.hosts.sshd, AuthorizedKeysFile: '/etc/ssh/none' };
    const state = await real.deploy({ hosts: { sshd, sshFrom: ['10.9.0.0/16'] }, rollbackSeconds: 12 });
    expect(state.status).toBe('paused');
    expect(state.pause?.reason).toContain('reverted its sshd and firewall settings');
    const touched = state.steps.flatMap(({ hosts }) =>
      hosts.filter(({ attempt }) => attempt > 0).map(({ host }) => host),
    );
    expect(touched).toHaveLength(1);
    for (const host of HOSTS) {
      expect(await ask(host, 'sshd -T; ufw show added; iptables -S')).not.toMatch(/ssh\/none|10\.9\.0\.0/);
      expect((await real.fleet.ssh(host, 'true')).exitCode).toBe(0);
    }
    await real.abandon(state.runId);
    const after = await real.deploy();
    expect([after.ending?.ending, after.pause]).toEqual(['ok', undefined]);
    expect(await notPassing()).toEqual([]);
  });

  itLong(
    'refuses, before it changes anything, an sshd that another file overrules or that keeps root out',
    async () => {
      await ask('redis-01', 'echo "MaxSessions 2" >/etc/ssh/sshd_config.d/00-by-hand.conf');
      await ask('haproxy-01', 'echo "AllowUsers deploy" >/etc/ssh/sshd_config.d/90-by-hand.conf');
      const state = await real.deploy();
      expect(state.status).toBe('paused');
      const reasons = state.preview?.problems.map(({ host, reason }) => `${host}: ${reason}`).sort();
      expect(reasons?.[0]).toMatch(/haproxy-01 would lock out KeyBuzz: .*AllowUsers/);
      expect(reasons?.[1]).toMatch(/redis-01: sshd would keep MaxSessions 2 instead of 4/);
      expect(state.steps.flatMap(({ hosts }) => hosts).filter(({ attempt }) => attempt > 0)).toEqual([]);
      await onAll('rm -f /etc/ssh/sshd_config.d/*by-hand.conf');
      await real.abandon(state.runId);
    },
  );

  itLong('reverts sshd and firewall when the host reboots before the confirmation', async () => {
    // Without a connection the script assumes that we are install-01, so it does not notice that it locks us out.
    const hosts = { ...TEST_PLATFORM.hosts, sshFrom: ['10.0.0.250'] };
    const ran = await runDeployScript({ ...TEST_PLATFORM, network: '10.9.0.0/16', hosts }, 'apply');
    expect(ran.exitCode).toBe(0);
    expect((await ask('redis-01', 'ufw show added')).match(/10\.9\.0\.0/g)).not.toBeNull();
    await real.fleet.reboot('redis-01');
    expect((await real.fleet.ssh('redis-01', 'true')).exitCode).toBe(0);
    expect(await ask('redis-01', 'ufw show added')).not.toContain('10.9.0.0');
    await real.deploy();
    expect(await notPassing()).toEqual([]);
  });

  // Last, as these hosts no longer listen on port 22 afterwards.
  describeLong('with SSH on port 2222, lists of users and groups, and rules that deny', () => {
    const HARDENED = ['redis-01', 'db-master-01'];
    const SSHD = ['Port 2222', 'Match LocalPort 2222', 'AllowGroups ssh-users', 'AllowUsers ro*@10.0.0.254'];
    const base = baseWith();
    const peers = createInventory([{ ...base, roles: { all: { hosts: {}, count: 2 } } }]);
    let worker: OwnWorker;

    beforeAll(async () => {
      const harden = `set -e; groupadd -U root ssh-users; ufw allow 2222/tcp comment keybuzz:old
        echo '${SSHD.join('\n')}' >>/etc/ssh/sshd_config; systemctl restart ssh`;
      await Promise.all(HARDENED.map((host) => ask(host, harden)));
      await ask('db-master-01', 'ufw prepend deny 5432/tcp');
      await ask('redis-01', 'ufw prepend limit 6379/tcp && ufw prepend deny from 10.0.9.9');
      const hosts = real.inventory.hosts.filter(({ name }) => HARDENED.includes(name));
      const inventory = { ...real.inventory, hosts, sshPort: 2222 };
      worker = await openOwnWorker({ ...real, inventory, knownHostsFile: real.fleet.knownHostsFile }, [peers, base]);
    });

    afterAll(() => worker.close());

    it('reports the blocked ports, and accepts sshd', async () => {
      const results = await worker.status(base);
      expect(results.find(({ check }) => check === 'sshd')?.answer).toBe('pass');
      const firewall = results.find(({ check }) => check === 'firewall');
      expect(firewall?.answer).toBe('fail');
      expect(firewall?.text).toContain('an earlier rule blocks port 5432 (db-master-01)');
      expect(firewall?.text).toContain('an earlier rule blocks port 6379 (redis-01)');
    });

    it('deploys, with our rules ahead of those that block them but behind a ban', async () => {
      const state = await worker.run('deploy', base);
      expect([state.ending?.ending, state.pause]).toEqual(['ok', undefined]);
      for (const host of HARDENED) expect(readFacts(state, host)).toMatchObject({ access: 'confirmed' });
      expect(await ask('db-master-01', 'iptables -S ufw-user-input')).toMatch(/5432 -j ACCEPT\n.*5432 -j DROP/);
      const rules = await ask('redis-01', 'ufw show added');
      expect(rules).toMatch(/deny from 10\.0\.9\.9\nufw allow .* port 6379 .*\nufw limit 6379/);
      expect(rules.match(/.*\b(22|2222)\b/g)).toEqual(['ufw allow from 10.0.0.0/16 to any port 2222']);
      expect(await ask('redis-01', 'fail2ban-client -d')).toContain("['port', '2222']");
    });

    it('reaches the peers on that port', async () => {
      const results = await worker.status(peers);
      expect(results.find(({ check }) => check === 'peers')).toMatchObject({ answer: 'pass', value: '2/2' });
    });

    it('refuses to reload an sshd whose files have since been changed to lock us out', async () => {
      await ask('redis-01', "sed -i 's/^AllowGroups .*/AllowGroups staff/' /etc/ssh/sshd_config");
      await ask('db-master-01', "sed -i '/^Port 2222/d' /etc/ssh/sshd_config");
      const state = await worker.run('deploy', base);
      expect(state.preview?.problems.map(({ reason }) => reason).sort()).toEqual([
        expect.stringMatching(/^The settings of sshd on redis-01 would lock out KeyBuzz: .*AllowGroups/),
        'db-master-01: A reload of sshd would close 10.0.0.120:2222, which KeyBuzz connects to.',
      ]);
    });
  });
});
