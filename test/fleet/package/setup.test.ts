import type { ChildProcess } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { startHetznerSandbox, type HetznerSandbox } from '../../../sandbox/hetzner/index.ts';
import { startSlackSandbox, type SlackSandbox } from '../../../sandbox/slack/index.ts';
import { generateSshKey } from '../../../sandbox/ssh-key.ts';
import { sh } from '../backup/backups.ts';
import { operate, type Orchestrated } from '../backup/orchestrator.ts';
import { openFleet } from '../host/fleet.ts';
import { until } from '../host/process.ts';
import {
  APT_INSTALL,
  BASTION,
  converse,
  deliverPackage,
  DESCRIBE_INSTALLATION,
  forwardUrls,
  listOnly,
  prepareBastion,
  SUDO,
  tryKey,
  USE_OLD_PORT,
  write,
} from './bastion.ts';

const UNATTENDED = `${SUDO} keybuzz setup --yes --no-slack --inventory /srv/servers.tsv`;
const COUNT_KEYS = 'grep -c " keybuzz$" /root/.ssh/authorized_keys || true';

const FORGET = `systemctl disable --quiet --now keybuzz-{bot,worker,redis}
rm -rf /etc/keybuzz /var/lib/keybuzz-{redis,setup}; sed -i '/ keybuzz$/d' /root/.ssh/authorized_keys`;

const MOVE_KEY_TO_AGENT = `cd /etc/keybuzz; export SSH_AUTH_SOCK=/tmp/agent
systemd-run --uid keybuzz --service-type forking ssh-agent -a $SSH_AUTH_SOCK; ssh-add - <id_ed25519
echo SSH_AUTH_SOCK=$SSH_AUTH_SOCK >>keybuzz.env; rm id_ed25519* worker.env`;

const CLONE = '/opt/keybuzz-bot/node/bin/node /opt/keybuzz-bot/dist/cli.js';

/** Turns the installation into one from a Git clone, with its own unit and wrapper, and Debian's Redis. */
const MAKE_MANUAL = `cp -a /usr/lib/keybuzz /opt/keybuzz-bot; dpkg --purge keybuzz
cd /etc/keybuzz; cat worker.env >>keybuzz.env; rm worker.env redis.conf credentials/*.installation-id
sed -i 's|^REDIS_URL=.*|REDIS_URL=redis://:old@127.0.0.1:6379/0|' *.env
printf '%s\\n' 'appendonly yes' 'appendfsync always' 'requirepass old' >>/etc/redis/redis.conf
${write('/usr/local/bin/keybuzz', `#!/bin/sh\nset -a\n. /etc/keybuzz/keybuzz.env\nexec ${CLONE} "$@"`, '755')}
${write(
  '/etc/systemd/system/keybuzz.service',
  `[Service]\nUser=keybuzz\nEnvironment=OPENSSL_CONF=/dev/null\nEnvironmentFile=/etc/keybuzz/keybuzz.env\nExecStart=${CLONE} worker`,
)}
systemctl restart redis-server; systemctl start keybuzz`;

let real: Orchestrated;
let slack: SlackSandbox;
let hetzner: HetznerSandbox;
let tunnel: ChildProcess;
let deb: string;

beforeAll(async () => {
  real = operate(await openFleet({ hosts: [BASTION, 'redis-01', 'redis-02'], isFresh: true }));
  const servers = real.fleet.hosts
    .filter(({ name }) => name !== 'redis-02')
    .map(({ name, address }) => ({ name, privateIp: address }));
  [slack, hetzner, deb] = await Promise.all([startSlackSandbox(), startHetznerSandbox({ servers }), deliverPackage()]);
  tunnel = await forwardUrls(real.fleet, [slack.apiUrl, hetzner.endpoint]);
  await sh(real, BASTION, `${prepareBastion(real.fleet, ['redis-01'])}\n${APT_INSTALL} ${deb}`);
  await sh(real, BASTION, write('/srv/servers.tsv', listOnly([BASTION, 'redis-01'])));
  await sh(real, 'redis-01', 'systemd-run --unit web python3 -m http.server');
});

afterAll(async () => {
  tunnel.kill();
  await Promise.all([real.fleet.close(), slack.close(), hetzner.close()]);
});

/** The output, and then the exit code. */
const attempt = (command: string) => real.asRoot(`set +e; ${command}; echo "exit $?"`);
const withUrls = () => `${SUDO} SLACK_API_URL=${slack.apiUrl} HCLOUD_ENDPOINT=${hetzner.endpoint}`;
const startOver = () => sh(real, BASTION, FORGET);

describe('an upgrade', () => {
  it('needs no Redis before the first setup', async () => {
    expect(await attempt(`dpkg -i ${deb}`)).toMatch(/Next: sudo keybuzz setup.*exit 0$/s);
  });
});

describe('setup changes nothing', () => {
  it.each([
    ['if answers are missing', 'keybuzz setup', /--inventory.*--yes.*SLACK_BOT_TOKEN.*--channel.*exit 78$/s],
    [
      'with a broken inventory',
      'sed s/10.0.0.123/10.0.0/ /srv/servers.tsv >/srv/bad.tsv; keybuzz setup --yes --no-slack --inventory /srv/bad.tsv',
      /bad.tsv.*line 2, IP_PRIVEE.*exit 78$/s,
    ],
    ['in a dry run', `${UNATTENDED} --dry-run`, /Create the user keybuzz.*Enroll.*Start keybuzz-worker\nexit 0$/s],
    [
      'for somebody who may only run `sudo keybuzz`',
      "echo 'nobody ALL=(root) NOPASSWD: /usr/bin/keybuzz' >>/etc/sudoers; runuser -u nobody -- sudo keybuzz setup",
      /full sudo rights.*exit 4$/s,
    ],
  ])('%s', async (_when, command, expected) => {
    const before = await real.asRoot(DESCRIBE_INSTALLATION);
    expect(await attempt(command)).toMatch(expected);
    expect(await real.asRoot(DESCRIBE_INSTALLATION)).toBe(before);
  });
});

describe('setup', () => {
  it('leaves no user without its group if it is cut off between the two', async () => {
    // A mount point can't be replaced. So the write of /etc/group fails, just as if the program had been killed there.
    expect(await attempt(`mount --bind /etc/group /etc/group; ${UNATTENDED}`)).toMatch(/add failed.*exit 1$/s);
    await sh(real, BASTION, 'umount /etc/group; rm -r /etc/keybuzz');
    expect(await real.asRoot('getent passwd keybuzz')).toBe('');
  });

  it('completes after it was killed again and again, and adds its key once', async () => {
    await attempt(`for tenths in $(seq 5 2 200); do
      SUDO_USER=olga timeout -s KILL $((tenths / 10)).$((tenths % 10)) ${UNATTENDED.replace(SUDO, '')} && break; done`);
    expect(await attempt(UNATTENDED)).toMatch(/Nothing was changed.*exit 0$/s);
    expect(await attempt('keybuzz doctor')).toMatch(/exit 0$/);
    expect([await sh(real, 'redis-01', COUNT_KEYS), await real.asRoot(COUNT_KEYS)]).toEqual(['1', '1']);
  });

  it('names an unreachable host, and trusts an unknown key only after `enroll`', async () => {
    const hosts = listOnly([BASTION, 'redis-01', 'redis-02', 'redis-03']);
    await real.asRoot(write('/etc/keybuzz/inventory/servers.tsv', hosts));
    expect(await attempt(UNATTENDED)).toMatch(
      /Kept.*Unreachable: redis-03.*known_hosts: redis-02.*runs anyway.*exit 1$/s,
    );
    expect(await sh(real, 'redis-02', COUNT_KEYS)).toBe('0');
    await real.succeed('enroll redis-02');
    await real.asRoot('sed -i /redis-03/d /etc/keybuzz/inventory/servers.tsv');
    expect(await attempt(UNATTENDED)).toMatch(/Works on 3 hosts.*exit 0$/s);
  });

  it('lets the worker write to a folder outside /etc/keybuzz that the settings name', async () => {
    await sh(
      real,
      BASTION,
      `cp -a /etc/keybuzz/ssh /srv/ssh; sed -i /redis-02/d /srv/ssh/known_hosts
sed -i 's|^KEYBUZZ_KNOWN_HOSTS=.*|KEYBUZZ_KNOWN_HOSTS=/srv/ssh/known_hosts|' /etc/keybuzz/*.env`,
    );
    expect(await attempt(UNATTENDED)).toContain('Not enrolled: redis-02');
    await real.succeed('enroll redis-02');
    expect(await attempt(UNATTENDED)).toMatch(/Works on 3 hosts.*exit 0$/s);
  });

  it("keeps the worker running if it couldn't read its key after a restart", async () => {
    const key = '/etc/keybuzz/id_ed25519';
    expect(await attempt(`chown root ${key}; ${UNATTENDED}`)).toMatch(/chown keybuzz.*exit 78$/s);
    expect(await real.asRoot(`chown keybuzz ${key}; systemctl is-active keybuzz-worker`)).toBe('active');
  });

  it('gives nobody the rights of a person with a similar login', async () => {
    expect(await attempt('keybuzz people add Olga:U0EVIL')).toMatch(/already has olga.*exit 4$/s);
  });

  it("ends a person's access even if a rule names the person", async () => {
    const policy = '/etc/keybuzz/inventory/policy.yaml';
    await sh(real, BASTION, `cp ${policy} /srv/policy; keybuzz people add tom`);
    await sh(real, BASTION, `sed -i 's/resetBy: .*]/resetBy: [tom]/' ${policy}; SUDO_USER=tom keybuzz runs`);
    expect(await attempt('keybuzz people remove tom')).toMatch(/tom stays.*totp.resetBy.*can no longer.*exit 0$/s);
    expect(await attempt('SUDO_USER=tom keybuzz runs')).toMatch(/not in policy.yaml.*exit 4$/s);
    expect(await attempt('runuser -u nobody -- sudo keybuzz doctor')).toMatch(/full sudo rights.*exit 4$/s);
    expect(await attempt('keybuzz people remove tim')).toMatch(/tim is not in.*olga.*exit 2$/s);
    await sh(real, BASTION, `cp /srv/policy ${policy}`);
  });

  it('removes the keys that version 1.0.0 left behind, but only with consent, and no key of anyone else', async () => {
    const file = '/root/.ssh/authorized_keys';
    const [old, other] = [generateSshKey(), generateSshKey()].map((key) => key.public.split(' ', 2).join(' '));
    await sh(real, 'redis-01', `echo '${other} olga at keybuzz' >>${file}; sed -i 's/^from=[^ ]* //' ${file}`);
    await sh(real, 'redis-01', `printf '${old} keybuzz' >>${file}`);
    const before = await sh(real, 'redis-01', `cat ${file}`);
    expect(await attempt('keybuzz setup </dev/null')).toMatch(/missing or outdated on redis-01\..*exit 0$/s);
    expect(await sh(real, 'redis-01', `cat ${file}`)).toBe(before);

    await sh(real, BASTION, UNATTENDED);
    const after = await sh(real, 'redis-01', `cat ${file}`);
    expect(after).not.toContain(old);
    expect(after).toContain('# KeyBuzz has replaced this key');
    expect(after).toContain(`${other} olga at keybuzz\n`);
    expect(after).toContain('\nfrom="10.0.0.0/16,');
    expect(await attempt(UNATTENDED)).toMatch(/Nothing was changed.*exit 0$/s);
  });

  it("replaces a deleted key with root's own SSH access, and forwards no agent to the hosts", async () => {
    await sh(real, 'redis-01', write('/root/.ssh/rc', 'echo "agent: ${SSH_AUTH_SOCK:-none}" >>/srv/logins'));
    await sh(real, BASTION, `${write('/root/.ssh/config', 'ForwardAgent yes')}\nrm /etc/keybuzz/id_ed25519`);
    expect(await attempt('ssh-agent keybuzz setup --yes')).toMatch(/Works on 3 hosts.*exit 0$/s);
    expect(await sh(real, 'redis-01', 'rm /root/.ssh/rc; sort -u /srv/logins')).toBe('agent: none');
    await sh(real, BASTION, 'rm /root/.ssh/config');
  });

  it('lets a second worker use the key, until hosts.workers names other addresses, and never locks itself out', async () => {
    const platform = '/etc/keybuzz/inventory/platform.yaml';
    await sh(real, 'redis-02', write('/root/key', await real.asRoot('cat /etc/keybuzz/id_ed25519'), '600'));
    expect(await tryKey(real, '/root/key', 'redis-01', 'redis-02')).toBe('redis-01');

    await sh(real, BASTION, `echo 'hosts: { workers: [10.0.0.99] }' >${platform}`);
    expect(await attempt(UNATTENDED)).toMatch(/Works on 3 hosts.*exit 0$/s);
    expect(await tryKey(real, '/root/key', 'redis-01', 'redis-02')).toContain('Permission denied');
    await sh(real, BASTION, `rm ${platform}; ${UNATTENDED}`);
  });

  it('refuses an upgrade before it unpacks while a run is open, and names the run', async () => {
    await sh(real, BASTION, 'systemctl stop keybuzz-worker');
    const [, run] = /runs (\S+)$/.exec(await real.asRoot(`${SUDO} keybuzz services redis-01 --detach`)) ?? [];
    const inspect = `${DESCRIBE_INSTALLATION}; stat -c %i /usr/lib/keybuzz/dist/cli.js; dpkg -s keybuzz`;
    const before = await real.asRoot(inspect);
    const refusal = await attempt(`dpkg -i ${deb}`);
    expect(refusal).toContain(`${run} (services redis-01) is under way`);
    expect(refusal).toMatch(/exit 1$/);
    expect(await real.asRoot(inspect)).toBe(before);
    await sh(real, BASTION, UNATTENDED);
    await until(
      'the end of the run',
      60_000,
      async () => (await real.type(`runs ${run}`)).startsWith('ok') || undefined,
    );
  });

  it('refuses an upgrade while Redis is down, unless it is forced', async () => {
    const refusal = await attempt(`systemctl stop keybuzz-redis; dpkg -i ${deb}`);
    expect(refusal).toMatch(/unknown whether a run is open.*KEYBUZZ_FORCE_UPGRADE=1.*exit 1$/s);
    const forced = await attempt(`${SUDO} KEYBUZZ_FORCE_UPGRADE=1 ${APT_INSTALL} --reinstall ${deb}`);
    expect(forced).toMatch(/KeyBuzz is set up.*exit 0$/s);
  });

  it('leaves a stopped KeyBuzz stopped in an upgrade', async () => {
    const upgrade = `systemctl stop keybuzz-worker; dpkg -i ${deb}; systemctl is-active keybuzz-worker`;
    expect(await real.asRoot(upgrade)).toMatch(/Next: sudo keybuzz setup.*inactive$/s);
    await sh(real, BASTION, UNATTENDED);
  });

  it("stays on the TCP port of version 1.0.0 while an operator's own unit lacks the socket", async () => {
    const override =
      '[Service]\nExecStart=\nExecStart=/usr/bin/redis-server /etc/keybuzz/redis.conf --supervised systemd';
    const install = write('/etc/systemd/system/keybuzz-redis.service.d/override.conf', override);
    await sh(real, BASTION, `${install}\nsystemctl daemon-reload\n${USE_OLD_PORT}`);
    const before = await real.asRoot(DESCRIBE_INSTALLATION);
    expect(await attempt(UNATTENDED)).toMatch(/doesn't open the socket.*systemctl revert.*exit 78$/s);
    expect(await real.asRoot(DESCRIBE_INSTALLATION)).toBe(before);
    expect(await attempt(`systemctl revert keybuzz-redis; ${UNATTENDED}`)).toMatch(/new passwords.*exit 0$/s);
  });

  it('restarts nothing in an upgrade whose settings are invalid', async () => {
    await real.asRoot('echo KEYBUZZ_MONITOR_MS=soon >>/etc/keybuzz/worker.env');
    const before = await real.asRoot(DESCRIBE_INSTALLATION);
    expect(await attempt(`dpkg -i ${deb}`)).toMatch(/KEYBUZZ_MONITOR_MS.*needs attention.*exit 0$/s);
    expect(await real.asRoot(DESCRIBE_INSTALLATION)).toBe(before);
  });

  it('creates no key for an installation that uses an SSH agent', async () => {
    await sh(real, BASTION, MOVE_KEY_TO_AGENT);
    expect(await attempt(UNATTENDED)).toMatch(/Works on 3 hosts.*exit 0$/s);
    expect(await real.asRoot('ls /etc/keybuzz')).not.toContain('id_ed25519');
    await real.succeed('services redis-01');
  });

  it("proposes Hetzner's servers, asks again for a wrong token, and continues after Ctrl-C", async () => {
    await startOver();
    const first = await converse(real.fleet, `${withUrls()} keybuzz setup`, [
      [/Hetzner API token/, 'wrong\r'],
      [/✗.*Hetzner API token/s, `${hetzner.token}\r`],
      [/redis-01 +10.0.0.123 +redis master.*Use these roles/s, '\r'],
      [/Who approves/, 'anne\r'],
      [/Bot token/, '\u0003'],
    ]);
    expect(first.exitCode).toBe(130);
    const second = await converse(real.fleet, `${SUDO} keybuzz setup`, [
      [/Bot token/, '\r'],
      [/Hetzner API token/, '\r'],
    ]);
    expect(second.screen).toContain('KeyBuzz is set up');
    expect((await converse(real.fleet, `${SUDO} keybuzz setup`, [])).screen).toContain('Nothing was changed');
    expect(await real.type('restart redis-01 web')).toContain("can't approve your own run");
  });

  it('adds Slack later without a terminal, and saves no wrong token', async () => {
    const connect = (botToken: string) =>
      attempt(`echo ${botToken} >/srv/token; ${withUrls()} SLACK_BOT_TOKEN_FILE=/srv/token \
        SLACK_APP_TOKEN=${slack.appToken} keybuzz setup --channel '#ops' --person olga:${slack.person('operator').id}`);
    expect(await connect('xoxb-wrong')).toMatch(/Slack refuses SLACK_BOT_TOKEN.*exit 78$/s);
    expect(await connect(slack.botToken)).toMatch(/the bot is in the ops channel.*exit 0$/s);
  });

  it('saves a setting from its environment later, too, but replaces none', async () => {
    await attempt(`${SUDO} KEYBUZZ_SSH_PORT=22 keybuzz setup`);
    expect(await attempt(`${SUDO} KEYBUZZ_SSH_PORT=2222 keybuzz setup`)).toContain('Kept the saved KEYBUZZ_SSH_PORT');
    expect(await real.asRoot('grep -h SSH_PORT /etc/keybuzz/*.env | sort -u')).toBe('KEYBUZZ_SSH_PORT=22');
  });

  it('takes over an installation from a Git clone, with its runs and its settings', async () => {
    expect(await sh(real, BASTION, MAKE_MANUAL)).toContain('Kept the settings and credentials in /etc/keybuzz');
    const [, run] = /approve (\S+)/.exec(await real.asRoot(`${SUDO} keybuzz restart redis-01 web`)) ?? [];
    const hashes = 'cd /etc/keybuzz; sha256sum keybuzz.env bot.env id_ed25519 inventory/* ssh/* /etc/redis/*.conf';
    const before = await real.asRoot(hashes);
    expect(await attempt(`dpkg -i ${deb}; rm -r /opt/keybuzz-bot`)).toContain('KeyBuzz is set up');
    expect(await real.asRoot(hashes)).toBe(before);
    expect(await real.asRoot('systemctl is-active keybuzz keybuzz-{redis,worker}')).toBe('inactive\ninactive\nactive');
    expect(await attempt(`SUDO_USER=anne keybuzz approve ${run}`)).toMatch(/Restarted.*exit 0$/s);
  });
});
