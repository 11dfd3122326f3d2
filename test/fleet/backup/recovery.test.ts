import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { until } from '../host/process.ts';
import { itLong } from '../../long/options.ts';
import { REDIS_PASSWORD, WORKERS_REDIS_CLI } from '../package/bastion.ts';
import { describeBotIsolation, readIsolation } from '../platform/bot-isolation.ts';
import { flipBit, sh, STORE, VOLUME } from './backups.ts';
import { damageOffSite, OFF_SITE_STORE, openOrchestrated, ORCHESTRATOR, type Orchestrated } from './orchestrator.ts';
import { describeSandbox, forgeSnapshot } from './sandbox.ts';

const LIST_FILES = `find /etc/keybuzz -type f ! -name keybuzz.env ! -name bot.env \
  -exec stat -c '%n %a %U' {} + -exec sha256sum {} + | sort`;

/** Flips a byte in the largest pack of a repository; the second time, back. */
const flipByte = (repository: string) => flipBit(`"$(ls -S ${repository}/data/*/* | head -1)"`, 99);

/** What an intruder can do to the first repository in a host's settings: add junk, and try to delete. */
const VANDALIZE = `export $(sed -n 2,3p /etc/keybuzz-backup/repositories.ini)
ids=$(restic list snapshots --quiet)
restic backup --quiet --tag keybuzz=%x /etc/hostname
restic forget $ids 2>&1 || true`;

let real: Orchestrated;
let sheet: string;

beforeAll(async () => {
  real = await openOrchestrated([], []);
  await real.succeed('deploy backup');
  sheet = await real.asRoot('keybuzz backup key');
});

afterAll(() => real.fleet.close());

describeBotIsolation(() => real);
describeSandbox(() => real);

describe('the recovery sheet', () => {
  it('is only shown to root, and the backup host lacks the key of KeyBuzz', async () => {
    expect(await real.asRoot('SUDO_USER=olga keybuzz backup key')).toMatch(/^Only root can use/);
    const [own, offSite] = [...sheet.matchAll(/^RESTIC_PASSWORD=(.*)/gm)].map(([, key]) => key);
    const find = (key = '') => sh(real, STORE, `grep -rlF ${key} /etc /opt /var/lib/keybuzz /var/log || true`);
    expect([await find(own), await find(offSite)]).toEqual(['', '/etc/keybuzz-backup/repositories.ini']);
  });

  it('fails its check until somebody has entered it without a typo', async () => {
    expect(await real.asRoot('keybuzz backup key --confirm', `${sheet}x`)).toContain('differs from the current one');
    expect(await real.listProblems()).toMatch(/^fail key: Nobody has confirmed.*$/);
    expect(await real.asRoot('keybuzz backup key --confirm', sheet)).toContain('and the off-site copy');
    expect(await real.listProblems()).toBe('');
  });
});

describe('the backups of KeyBuzz and the off-site copy', () => {
  itLong('need no second deploy', async () => {
    expect(await real.type('deploy backup')).toBe('ok: Nothing to change.');
  });

  itLong.each([
    ['keybuzz', STORE, `${VOLUME}/pushed/keybuzz`],
    ['off-site', OFF_SITE_STORE, '/srv/far/copy'],
  ])('fail the restore test of %s after a flipped byte', async (source, host, repository) => {
    await sh(real, host, flipByte(repository));
    expect(await real.type(`validate backup ${source}`)).toMatch(/^fail .*repository contains errors/m);
    expect(await real.listProblems()).toMatch(/^fail tested: .*$/);
    await sh(real, host, flipByte(repository));
    await real.succeed(`validate backup ${source}`);
  });

  itLong("fail the restore test if a run's log is missing", async () => {
    const log = `{keybuzz}:run:${await real.asRoot(`${WORKERS_REDIS_CLI} zrange '{keybuzz}:runs' 0 0`)}:log`;
    await real.asRoot(
      `${WORKERS_REDIS_CLI} rename ${log} hidden; systemctl start keybuzz-backup@keybuzz; ${WORKERS_REDIS_CLI} rename hidden ${log}`,
    );
    expect(await real.type('validate backup keybuzz')).toContain('The audit log of the copy is not intact');
  });

  itLong("don't silently miss credentials in another directory", async () => {
    await real.asRoot('echo KEYBUZZ_CREDENTIALS=/opt/credentials >>/etc/keybuzz/worker.env');
    expect(await real.type('backup keybuzz')).toContain('KEYBUZZ_CREDENTIALS is not in /etc/keybuzz');
    await real.asRoot("sed -i '$d' /etc/keybuzz/worker.env");
  });

  itLong('find their Redis through Sentinel', async () => {
    await real.asRoot(`${WORKERS_REDIS_CLI} config set bind 127.0.0.1 port 6390
printf 'sentinel monitor own 127.0.0.1 6390 1\\nrequirepass %s\\n' ${REDIS_PASSWORD} >/tmp/sentinel.conf
echo sentinel auth-pass own ${REDIS_PASSWORD} >>/tmp/sentinel.conf
systemd-run --unit sentinel -p Type=notify redis-server /tmp/sentinel.conf --sentinel --supervised systemd
systemd-run --unit replica redis-server --dir /tmp --port 6391 --replicaof 127.0.0.1 6390 --masterauth ${REDIS_PASSWORD}
${WORKERS_REDIS_CLI} wait 1 60000
echo REDIS_URL=redis+sentinel://:${REDIS_PASSWORD}@127.0.0.1:1,127.0.0.1/own >>/etc/keybuzz/worker.env`);
    await real.succeed('backup keybuzz');
    await real.succeed('validate backup keybuzz');
    await real.asRoot(
      `sed -i '$d' /etc/keybuzz/worker.env; systemctl stop sentinel replica; ${WORKERS_REDIS_CLI} config set port 0`,
    );
  });

  itLong('put no empty repository in place of one that has vanished', async () => {
    await sh(real, OFF_SITE_STORE, 'mv /srv/far/copy /srv/gone');
    expect(await real.type('backup off-site')).toMatch(/^fail .*If it is gone for good/m);
    await sh(real, OFF_SITE_STORE, 'mv -T /srv/gone /srv/far/copy');
  });

  itLong('say why the off-site store is out of reach, without its password', async () => {
    await sh(real, OFF_SITE_STORE, 'sed -i s/^far/other/ /srv/far/.htpasswd; systemctl restart far');
    expect(await real.type('backup off-site')).not.toContain('canary');
    expect(await real.listProblems()).toMatch(/^warn off-site: The last off-site copy failed.*401.*$/);
    await sh(real, OFF_SITE_STORE, 'sed -i s/^other/far/ /srv/far/.htpasswd; systemctl restart far');
  });
});

describe('after a loss', () => {
  it('the sheet alone brings back both hosts despite a damaged pack, and no old run continues', async () => {
    const unneeded = 'pushed/keybuzz/notes';
    await sh(real, STORE, `echo no backup needs this file >${VOLUME}/${unneeded}`);
    const [, waiting] =
      /approve (\S+)/.exec(await real.asRoot(`SUDO_USER=olga keybuzz restart ${STORE} restic-rest-server`)) ?? [];
    await real.succeed('backup all');
    const files = await real.asRoot(LIST_FILES);
    const snapshots = await sh(real, STORE, `ls ${VOLUME}/pushed/keybuzz/snapshots`);
    for (const host of [ORCHESTRATOR, STORE]) expect(await sh(real, host, VANDALIZE)).toContain('403');
    const undoDamage = await damageOffSite(real, sheet, unneeded);
    await real.wipe([ORCHESTRATOR, STORE]);

    expect(await real.recover(sheet)).toMatch(
      /off-site copy\n.*\nLeft out the damaged file .*notes.*\nRestored KeyBuzz as of/,
    );
    expect(await real.asRoot(LIST_FILES)).toBe(files);
    expect(await real.type(`runs ${waiting}`)).toMatch(/^abandoned: KeyBuzz was restored/);
    expect(await real.type('restore off-site')).toContain('root started a change freeze');
    await real.type('unfreeze');
    for (const host of [ORCHESTRATOR, STORE]) await real.succeed(`enroll ${host}`);
    expect(await real.type('restore off-site')).toMatch(
      /^fail .*damaged in the off-site copy: pushed.keybuzz.notes\. /m,
    );
    await undoDamage();
    expect(await sh(real, STORE, `ls ${VOLUME}/pushed/keybuzz/snapshots`)).toContain(snapshots.slice(0, 64));
  });

  it('the bot is as isolated as before', async () => {
    expect(await readIsolation(real)).toMatch(/^pass/);
  });

  it("a forged off-site copy can't make `restore keybuzz` write to install-01 as root", async () => {
    const tag = `keybuzz=${encodeURIComponent(JSON.stringify({ at: 4_000_000_000, identity: 'forged' }))}`;
    const offSiteLogin = sheet.slice(sheet.indexOf('[off-site]')).split('\n').slice(1).join(' ');
    // `config` makes the folder pass for a restic repository. tar only complains about the attack itself if a new
    // folder happens to reuse a link's inode. It always complains about the long name, which shows that it got the archive.
    const names = ['config', 'long'.repeat(64)];
    await sh(real, STORE, `export ${offSiteLogin}\n${forgeSnapshot(tag, '/root', 'pushed/keybuzz', names)}`);
    // The backup host forces the use of the off-site copy by refusing the login.
    const output = await real.asRoot(
      `systemctl stop keybuzz-worker keybuzz-bot; sed -i '/^REDIS_URL/s|$|?db=9|' /etc/keybuzz/keybuzz.env
keybuzz restore keybuzz || true
sed -i 's|?db=9$||' /etc/keybuzz/keybuzz.env; systemctl start keybuzz-worker keybuzz-bot`,
      sheet.replace(/(RESTIC_REPOSITORY=.*:).*@/, '$1wrong@'),
    );
    await sh(real, OFF_SITE_STORE, 'cd /srv/far/copy/snapshots; rm "$(ls -t | head -n 1)"');
    expect(await real.asRoot('find /root -name marker')).toBe('');
    expect(output).toMatch(/from the off-site copy\ntar failed: .*File name too long/);
  });

  itLong('a deploy makes all checks pass again', async () => {
    await real.succeed('deploy backup');
    expect(await real.listProblems()).toBe('');
  });

  itLong('KeyBuzz comes back from the backup host, but never over a running one or its data', async () => {
    expect(await real.asRoot('keybuzz restore keybuzz', sheet)).toContain('KeyBuzz is running');
    expect(await real.asRoot('systemctl stop keybuzz-worker keybuzz-bot; keybuzz restore keybuzz', sheet)).toContain(
      'is not empty',
    );
    await real.asRoot("sed -i '/^REDIS_URL/s|$|?db=1|' /etc/keybuzz/keybuzz.env");
    expect(await real.asRoot('keybuzz restore keybuzz; systemctl start keybuzz-worker', sheet)).toMatch(
      /from the backup host\nRestored KeyBuzz.*Kept: \/etc\/keybuzz.before-restore-/s,
    );
    await real.type('unfreeze');
    await real.succeed('backup all');
    await real.succeed('validate backup');
  });

  itLong("the copy of an emptied backup volume doesn't pass for the old one", async () => {
    const list = () => sh(real, STORE, `ls ${VOLUME}/pushed/keybuzz/snapshots`);
    const snapshots = (await list()).split('\n');
    await sh(real, STORE, `rm -r ${VOLUME}/{sources,pushed}/*; systemctl start keybuzz-backup@off-site`);
    expect(await real.listProblems()).toContain('fail fresh: There is no backup of keybuzz');
    const [, at] = /that the newest lacks. Use `(.*?)`/.exec(await real.type('restore off-site')) ?? [];
    await real.succeed(`restore off-site ${at}`);
    expect(snapshots).toEqual(expect.arrayContaining((await list()).split('\n')));
    await sh(real, STORE, `test -s ${VOLUME}/before-restore-*/sources/volume-id`);
    await real.succeed('deploy backup');
    expect(await real.listProblems()).toBe('');
  });

  itLong("nor does the backup of KeyBuzz's emptied Redis", async () => {
    const flush = `systemctl stop keybuzz-worker keybuzz-bot; ${WORKERS_REDIS_CLI} flushall`;
    await real.asRoot('touch /etc/keybuzz/newest; systemctl start keybuzz-backup@keybuzz');
    await real.asRoot(`${flush}; systemctl start keybuzz-backup@keybuzz; systemctl start keybuzz-worker`);
    await until('the alert', 60_000, async () => (await real.type('alerts')).includes('database-1') || undefined);
    await real.type('unfreeze');
    await real.succeed('backup keybuzz');
    expect(await real.listProblems()).toMatch(/^fail size: /);
    await real.succeed('backup off-site');
    await sh(real, STORE, `mv ${VOLUME}/pushed/keybuzz /root`);
    const [, at] =
      /was emptied.*?Use `(.*?)`/s.exec(await real.asRoot(`${flush}; keybuzz restore keybuzz`, sheet)) ?? [];
    expect(await real.asRoot(`keybuzz restore keybuzz ${at}; systemctl start keybuzz-worker`, sheet)).toContain(
      'off-site copy\nRestored',
    );
    await sh(real, ORCHESTRATOR, 'rm /etc/keybuzz/newest');
    await sh(real, STORE, `mv /root/keybuzz ${VOLUME}/pushed`);
    await real.type('unfreeze');
    await real.succeed('backup keybuzz');
    expect(await real.listProblems()).not.toContain('fail');
  });

  itLong('a deploy fills a new off-site store at once, and asks for the new sheet', async () => {
    await real.asRoot(
      "sed -i 's|/copy$|/second|' /etc/keybuzz/inventory/platform.yaml; systemctl restart keybuzz-worker",
    );
    await real.succeed('deploy backup');
    await sh(real, OFF_SITE_STORE, 'ls /srv/far/second/snapshots/*');
    expect(await real.listProblems()).toMatch(/^fail key: .*$/);
  });
});
