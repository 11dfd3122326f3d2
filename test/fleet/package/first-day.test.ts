import type { ChildProcess } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { startHetznerSandbox, type HetznerSandbox } from '../../../sandbox/hetzner/index.ts';
import { startSlackSandbox, type SlackSandbox } from '../../../sandbox/slack/index.ts';
import { generateSshKey } from '../../../sandbox/ssh-key.ts';
import { quoteAll } from '../../../src/core/quote.ts';
import { readBlock } from '../../docs/markdown.ts';
import { startAssistant } from '../../mcp/client.ts';
import { messageWith, readable } from '../../helpers/slack/messages.ts';
import { sh } from '../backup/backups.ts';
import { operate, type Orchestrated } from '../backup/orchestrator.ts';
import { openFleet } from '../host/fleet.ts';
import { ensureContainerImage } from '../host/image.ts';
import { until } from '../host/process.ts';
import { fleetSettings } from '../host/settings.ts';
import { PROXIES, SERVERS } from '../redis/moves.ts';
import { ENTRY_FILE, IMPORTS, startRedis } from '../running/redis-setup.ts';
import { INSTALL_DOCKER } from '../running/running-fleet.ts';
import {
  APT_INSTALL,
  BASTION,
  converse,
  deliverPackage,
  DESCRIBE_INSTALLATION,
  forwardUrls,
  FOUND_INVENTORY,
  listOnly,
  onBastion,
  prepareBastion,
  REDIS_CLI,
  SUDO,
  tryKey,
  USE_OLD_PORT,
  WORKERS_REDIS_CLI,
  write,
} from './bastion.ts';

const HOSTS = Object.keys({ ...SERVERS, ...PROXIES });
const HELLO = /hello \d{4}-\d{4}/;

const asOlga = (commands: string) => quoteAll(['runuser', '-u', 'olga', '--', 'bash', '-ec', commands]);

const BREAK_DOCKER = write('/usr/local/bin/docker', '#!/bin/sh\n[ "$1" != stop ] && exec /usr/bin/docker "$@"', '755');

/** Prints the CPU time of each command as a multiple of Node's. Other tests on this machine would distort wall time. */
const COMPARE_WITH_NODE = `python3 - <<'END'
import os, subprocess
def measure(*command):
    usage = os.wait4(subprocess.Popen(command, stdout=subprocess.DEVNULL).pid, 0)[2]
    return usage.ru_utime + usage.ru_stime
commands = [("/usr/lib/keybuzz/node/bin/node", "-e", "0"), ("keybuzz", "help"), ("keybuzz", "status")]
node, *others = map(sum, zip(*[[measure(*command) for command in commands] for _ in range(10)]))
print(*(round(time / node, 2) for time in others))
END`;

describe('the first day, on an install-01 without Node', () => {
  let real: Orchestrated;
  let slack: SlackSandbox;
  let hetzner: HetznerSandbox;
  let tunnel: ChildProcess;
  let deb: string;

  beforeAll(async () => {
    await ensureContainerImage(fleetSettings());
    real = operate(await openFleet({ hosts: [...HOSTS, BASTION], isFresh: true }));
    [slack, hetzner] = await Promise.all([startSlackSandbox(), startHetznerSandbox({ servers: [] })]);
    tunnel = await forwardUrls(real.fleet, [slack.apiUrl, hetzner.endpoint]);
    [deb] = await Promise.all([deliverPackage(), ...HOSTS.map((host) => sh(real, host, INSTALL_DOCKER))]);
    await startRedis({ sh: (host, script) => sh(real, host, script) });
    const files = [
      write(FOUND_INVENTORY, listOnly([...HOSTS, BASTION])),
      write('/opt/keybuzz-installer/credentials/redis.env', IMPORTS['redis.env'], '600'),
    ];
    await sh(real, BASTION, [prepareBastion(real.fleet, HOSTS), ...files].join('\n'));
  });

  afterAll(async () => {
    tunnel.kill();
    await Promise.all([real.fleet.close(), slack.close(), hetzner.close()]);
  });

  const typeInSlack = (person: string, text: string) => slack.person(person).command('ops', '/keybuzz', text);
  const awaitInSlack = (text: string) => until(text, 60_000, () => slack.wire().includes(text) || undefined);

  it('takes two commands, five answers and less than two minutes to a doctor without failures', async () => {
    expect(await real.asRoot('command -v node redis-server')).toBe('');
    const startMs = performance.now();
    const sudo = `${SUDO} SLACK_API_URL=${slack.apiUrl} HCLOUD_ENDPOINT=${hetzner.endpoint}`;
    const { exitCode, screen } = await converse(real.fleet, `${APT_INSTALL} ${deb} && ${sudo} keybuzz setup`, [
      [/SSH key to 6 hosts/, '\r'],
      [/Who approves/, '\r'],
      [/Bot token/, `${slack.botToken}\r`],
      [/App-level token/, `${slack.appToken}\r`],
      [/Hetzner API token/, `${hetzner.token}\r`],
      [HELLO, (text) => typeInSlack('operator', text)],
    ]);
    const seconds = (performance.now() - startMs) / 1000;
    process.stderr.write(`Installed and set up in ${seconds.toFixed(0)} s\n`);
    expect(screen).toMatch(/KeyBuzz is set up.*Next: sudo keybuzz adopt all\n$/s);
    expect(screen).toMatch(/Found credentials of redis.*disable --now redis-server/s);
    expect(exitCode).toBe(0);
    expect(seconds).toBeLessThan(120);
    for (const token of [slack.botToken, slack.appToken, hetzner.token]) expect(screen).not.toContain(token);
    expect(await sh(real, BASTION, 'keybuzz doctor')).toMatch(/✓ isolation.*✓ slack.*✓ ssh-login +Works on 6 hosts/s);
    await typeInSlack('operator', 'access');
    await awaitInSlack('Olga Petit');
  });

  it("adopts Redis with `adopt all`, and deletes its copy of the fleet's credentials", async () => {
    expect(await real.type('adopt all')).toMatch(/^ok/);
    expect(await real.type('adopt redis')).toContain('Nothing to change');
    expect(await real.asRoot('find /etc/keybuzz /opt/keybuzz-installer -name redis.env')).toBe(
      '/etc/keybuzz/credentials/redis.env\n/opt/keybuzz-installer/credentials/redis.env',
    );
    expect(await real.asRoot('keybuzz status redis')).toMatch(/Primary +redis-01/);
  });

  it('changes nothing and asks nothing the second time', async () => {
    const describeAll = () =>
      Promise.all([real.asRoot(DESCRIBE_INSTALLATION), sh(real, 'redis-01', 'cat /root/.ssh/authorized_keys')]);
    const before = await describeAll();
    expect((await converse(real.fleet, `${SUDO} keybuzz setup`, [])).screen).toContain('Nothing was changed');
    expect(await describeAll()).toEqual(before);
  });

  it('replaces a stolen SSH key on every host as the docs say, even if root has no SSH key of its own', async () => {
    await sh(real, BASTION, 'install -m 600 /etc/keybuzz/id_ed25519 /srv/stolen; rm /root/.ssh/id_ed25519');
    expect(await tryKey(real, '/srv/stolen', 'redis-01')).toBe('redis-01');
    const commands = asOlga(readBlock('incidents/break-in.md', 'id_ed25519'));
    expect((await converse(real.fleet, commands, [[/SSH key to 6 hosts/, '\r']])).screen).toContain('Works on 6 hosts');
    for (const host of [...HOSTS, BASTION]) {
      expect(await tryKey(real, '/srv/stolen', host)).toContain('Permission denied');
    }
    await real.succeed('services redis-01');
  });

  it('adds a colleague with a code that works once', async () => {
    const { screen } = await converse(real.fleet, 'keybuzz people add anne', [
      [HELLO, (text) => typeInSlack('approver', text)],
    ]);
    expect(await real.asRoot('grep anne: /etc/keybuzz/inventory/policy.yaml')).toContain(slack.person('approver').id);
    await typeInSlack('viewer', HELLO.exec(screen)?.[0] ?? '');
    await awaitInSlack('wrong, used or expired');
  });

  it('starts `help` and `status` in at most three times the time of Node itself', async () => {
    const factors = await sh(real, BASTION, `SUDO_USER=olga ${COMPARE_WITH_NODE}`);
    process.stderr.write(`help and status, as multiples of node -e 0: ${factors}\n`);
    expect(Math.max(...factors.split(' ').map(Number))).toBeLessThanOrEqual(3);
  });

  it('helps without sudo, and asks for it otherwise', async () => {
    expect(await real.asRoot('runuser -u olga keybuzz help')).toContain('keybuzz setup');
    expect(await real.asRoot('runuser -u olga keybuzz status')).toMatch(/Use sudo\.$/);
  });

  it("passes no flag to Node, which would run anybody's code as root", async () => {
    const script = `cd /srv; echo 'require("fs").writeFileSync("/srv/hacked", "")' >hack.cjs
echo 'NODE_OPTIONS=--require /srv/hack.cjs' >env; echo '{"nodeOptions":{"require":["/srv/hack.cjs"]}}' >config
for verb in runs status; do
  for flag in --env-file=env --experimental-config-file=config; do keybuzz $verb $flag &>/dev/null || true; done
done
ls hack*`;
    expect(await real.asRoot(script)).toBe('hack.cjs');
  });

  it('refuses an upgrade while a run is paused, and upgrades once that run has ended', async () => {
    await sh(real, 'haproxy-01', BREAK_DOCKER);
    const paused = await real.run('deploy redis');
    if (typeof paused === 'string') throw new Error(paused);
    expect(paused.status).toBe('paused');
    const readPids = async () =>
      (await real.asRoot('systemctl show -P MainPID keybuzz-{redis,worker,bot}')).split(/\s+/);
    const before = await readPids();
    const upgrade = `${APT_INSTALL} ${await deliverPackage('1.0.1')}`;

    expect(await real.asRoot(upgrade)).toContain(`${paused.runId} (deploy redis) is paused`);
    expect([await real.asRoot('keybuzz --version'), await readPids()]).toEqual(['1.0.0', before]);
    await sh(real, 'haproxy-01', 'rm /usr/local/bin/docker');
    expect(await real.type(`resume ${paused.runId}`)).toMatch(/^ok/);
    expect(await sh(real, 'haproxy-01', `cat ${ENTRY_FILE}`)).toContain('role:master');

    await sh(real, BASTION, upgrade);
    expect(await real.asRoot('keybuzz --version')).toBe('1.0.1');
    expect((await readPids()).map((pid) => before.includes(pid))).toEqual([true, false, false]);
  });

  it('moves the Redis of version 1.0.0 to a Unix socket in an upgrade, with new passwords and all runs', async () => {
    await sh(real, BASTION, USE_OLD_PORT);
    const listRuns = () => sh(real, BASTION, 'SUDO_USER=olga keybuzz runs --json | grep -o \'"runId".*\'');
    const runs = await listRuns();
    expect(await real.asRoot('keybuzz doctor')).toContain('can take its TCP port');

    expect(await sh(real, BASTION, `dpkg -i ${await deliverPackage('1.0.1')}`)).toMatch(/new passwords.*is set up/s);
    expect(await real.asRoot('ss -Hltn sport 6390')).toBe('');
    for (const login of ['default old-worker', 'keybuzz-bot old-bot']) {
      expect(await real.asRoot(`${REDIS_CLI} auth ${login}`)).toMatch(/^WRONGPASS/);
    }
    expect(await listRuns()).toBe(runs);
    expect(await sh(real, BASTION, 'keybuzz doctor')).toContain('✓ isolation');
  });

  it('deletes what a hacked bot has left in Redis as the docs say, and keeps the runs and the audit log', async () => {
    const follow = (text: string) => sh(real, BASTION, asOlga(readBlock('incidents/break-in.md', text)));
    const planted = `$'{keybuzz}:interaction:planted\\n"by the bot'`;
    const request = await real.asRoot(`${SUDO} keybuzz restart redis-03 redis`);
    const [, forged] = /approve (\S+)/.exec(request) ?? [];
    expect(await follow('systemctl stop')).toContain(forged);
    await sh(real, BASTION, `${SUDO} keybuzz cancel ${forged}`);
    await sh(real, BASTION, `${WORKERS_REDIS_CLI} set ${planted} 1`);

    await follow('redis-cli');
    expect(await sh(real, BASTION, `${WORKERS_REDIS_CLI} exists ${planted}`)).toBe('0');
    expect(await follow('systemctl stop')).toContain('deploy redis');
    expect(await real.asRoot(`${SUDO} keybuzz setup`)).toContain('KeyBuzz is set up');
    await real.succeed('services redis-01');
    expect(await real.type(`runs ${forged}`)).toMatch(/^cancelled/);
    expect(await sh(real, BASTION, `${SUDO} keybuzz audit verify`)).toContain('intact');
  });

  it('has only units that systemd rates as well protected', async () => {
    const units = (await sh(real, BASTION, "dpkg -L keybuzz | grep -o '[^/]*\\.service$'")).split('\n');
    expect(units).toContain('keybuzz-worker.service');
    // systemd rates the exposure from 0 to 100, and fails above the threshold.
    for (const unit of units) await sh(real, BASTION, `systemd-analyze security --threshold=25 ${unit}`);
  });

  describe("with the key of Olga's assistant", () => {
    const key = generateSshKey();
    const add = (publicKey: string) => real.asRoot(`keybuzz assistant add olga ${publicKey} --json`);
    /** The printed command, on install-01 itself. Root's ~ stands for the assistant's. */
    let ssh: string[];

    it('adds it once, but no key that has a shell, and prints the command for its client', async () => {
      const own = generateSshKey().public;
      await sh(
        real,
        BASTION,
        [
          write('/root/.ssh/keybuzz-assistant', key.private, '600'),
          write('/etc/sudoers.d/olga', 'olga ALL=(root) ALL', '440'),
          `runuser -u olga -- sh -c 'mkdir ~/.ssh; printf "${own}" >~/.ssh/authorized_keys'`,
          'ssh-keyscan "$(hostname)" >>/root/.ssh/known_hosts',
        ].join('\n'),
      );
      expect(await add(own)).toContain('KEYBUZZ_KEY_IN_USE');
      expect(await add('ssh-ed25519 AAAA')).toContain('not a public SSH key');
      const { reply } = JSON.parse(await add(key.public)) as {
        reply: { client: { mcpServers: { keybuzz: { command: string; args: string[] } } } };
      };
      const { command, args } = reply.client.mcpServers.keybuzz;
      ssh = [command, ...args];
      expect(await add(key.public)).toContain('"changes": []');
    });

    it('gives it no shell, no other command and no tunnel', async () => {
      const login = quoteAll(ssh.slice(0, -1));
      const output = await real.asRoot(`echo 'touch /tmp/shell' | ${login}
${login} 'touch /tmp/shell; sudo keybuzz freeze' </dev/null
${login} -W localhost:22 </dev/null 2>&1 || true
${SUDO} -n keybuzz freeze 2>&1 || true
ls /tmp/shell 2>&1 || true`);
      expect(output).toMatch(/administratively prohibited.*password is required.*No such file/s);
    });

    it('finds a stopped node through sshd, and starts it only after Olga has confirmed that in Slack', async () => {
      const isRunning = () => sh(real, 'redis-03', "docker inspect -f '{{.State.Running}}' redis");
      await sh(real, 'redis-03', 'docker stop redis');
      const { call, client } = await startAssistant(onBastion(real.fleet, quoteAll(ssh)));
      try {
        expect(await call('status', { module: 'redis' })).toMatchObject({ outcome: 'unhealthy' });
        expect((await call('logs', { run: 'redis-03', step: 'redis' })).text).toContain('ready to exit');
        const proposal = { target: 'redis-03', service: 'redis', reason: 'It was stopped.' };
        const { run = '' } = await call('propose_restart', proposal);
        const request = await until('the request', 120_000, () => messageWith(slack, run, 'confirm'));
        expect(readable(request)).toContain("'s assistant");
        expect(await isRunning()).toBe('false');

        const olga = slack.person('operator');
        await olga.submitView((await olga.openModal(request, 'keybuzz_confirm')).view, {});
        const result = await until('the result', 300_000, async () => {
          const { outcome } = await call('runs', { run });
          return ['waiting-approval', 'running'].includes(outcome) ? undefined : outcome;
        });
        expect([result, await isRunning()]).toEqual(['ok', 'true']);
        expect(await real.asRoot('SUDO_USER=olga keybuzz audit')).toMatch(/Olga Petit's assistant.*It was stopped/);
      } finally {
        await client.close();
      }
    });

    it('is served without root, and may do nothing once Olga has been removed', async () => {
      const { call, client } = await startAssistant(onBastion(real.fleet, quoteAll(ssh)));
      try {
        expect(await call('runs', {})).toMatchObject({ outcome: 'ok' });
        expect(await real.asRoot(`ps -o uname= -p "$(pgrep -d , -f 'cli.js mcp$')"`)).toBe('keybuzz');
        expect(await real.asRoot('keybuzz people remove olga')).toMatch(/still has full sudo.*olga can no longer/s);
        expect(await call('runs', {})).toMatchObject({ text: expect.stringContaining('not in policy.yaml') });
      } finally {
        await client.close();
      }
      expect(await real.asRoot(`${quoteAll(ssh)} </dev/null`)).toContain('Permission denied');
      expect(await real.asRoot('ls /etc/sudoers.d')).not.toContain('assistant');
      expect(await real.asRoot('grep -c ssh- ~olga/.ssh/authorized_keys')).toBe('1');
      expect(await real.asRoot('SUDO_USER=anne keybuzz audit --json')).toContain('Removed login olga as olga.');
    });
  });
});
