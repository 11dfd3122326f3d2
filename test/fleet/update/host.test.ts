import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { DEBIAN } from '../host/settings.ts';
import { describeOutcome, hasStopped } from '../../helpers/slack/runs.ts';
import { itLong } from '../../long/options.ts';
import { approveAll, command, resume } from '../operator.ts';
import { shell } from '../shell.ts';
import { listOldCode, offerUpdates, type OfferOptions } from './offers.ts';
import { BOOT_ID, listMade, roll } from './results.ts';

const HOST = 'crm-01';
const UPDATE = `update ${HOST}`;
const POLICY = '/usr/sbin/policy-rc.d';
const OFFERS = '/etc/apt/sources.list.d/offers-*';

describe('an update of a host without a module', () => {
  let real: LiveDeployment;

  const sh = (script: string) => shell(real.fleet, HOST, `set -e\n${script}`);
  const offer = (name: string, options?: OfferOptions) => offerUpdates(real.fleet, [HOST], [name], options);
  const withdrawOffers = () => sh(`rm -rf /srv/offers ${OFFERS}`);
  const readVersion = (name: string) => sh(`dpkg-query -W ${name} | cut -f 2`);
  const outcome = async (text: string) => describeOutcome(await command(real, text));
  const plan = async () => real.when(await real.run('operator', UPDATE), hasStopped);

  beforeAll(async () => {
    real = await openLiveDeployment({ hosts: [HOST] });
    await sh('apt-get -qq update; apt-get -qqy --no-install-recommends install redis-server socat jq');
  });

  afterAll(async () => {
    await real.close();
  });

  it('asks for no approval when nothing is pending', async () => {
    const run = await command(real, UPDATE);
    expect([describeOutcome(run), run.approval]).toEqual(['ok: Nothing to change.', undefined]);
  });

  it('installs the approved security update, restarts its service once, and keeps the files of the operator', async () => {
    await sh(`echo '# ours' >>/etc/redis/redis.conf; printf '#!/bin/sh\\n' >${POLICY}; chmod +x ${POLICY}`);
    await offer('redis-server', { edit: `[ ! -d etc/redis ] || echo '# theirs' >>etc/redis/redis.conf` });
    await offer('socat', { isSecurity: false });
    const boot = await sh(BOOT_ID);
    const planned = await plan();
    await offer('redis-server', { suffix: '+t2' });
    await sh('apt-get -qq update');

    expect(describeOutcome(await approveAll(real, planned))).toMatch(/^ok/);
    expect(await readVersion('redis-server')).toMatch(/\+t1$/);
    expect(await readVersion('socat')).not.toMatch(/\+t1$/);
    expect(await sh('journalctl -u redis-server | grep -c Stopped')).toBe('1');
    expect(await listOldCode(real.fleet, HOST)).toEqual([]);
    expect(await sh(`cat ${POLICY}*; tail -n 1 /etc/redis/redis.conf; ${BOOT_ID}`)).toBe(`#!/bin/sh\n# ours\n${boot}`);
    expect(await sh('apt-mark showauto redis-tools redis-server')).toBe('redis-tools');
    expect(real.slack.wire()).toContain('/etc/redis/redis.conf was kept');

    await sh(`rm ${POLICY}`);
    await roll(real, `${UPDATE} --all-packages`);
    expect([await readVersion('redis-server'), await readVersion('socat')].join()).toMatch(/\+t2,.*\+t1$/);
  });

  itLong('restarts what still uses a library that somebody else has updated', async () => {
    await offer(DEBIAN.openssl);
    await sh('apt-get -qq update; apt-get -qqy upgrade');
    expect(await listOldCode(real.fleet, HOST)).toContain('redis-server');
    expect(listMade(await roll(real, UPDATE))).toContain('service redis-server.service restart');
    expect(await listOldCode(real.fleet, HOST)).not.toContain('redis-server');
    expect(await outcome(UPDATE)).toBe('ok: Nothing to change.');
  });

  itLong('reports a new kernel that does not boot, and does not reboot for it again', async () => {
    const boot = await sh(`touch /boot/vmlinuz-99.0; ${BOOT_ID}`);
    await roll(real, UPDATE);
    expect(await sh(BOOT_ID)).not.toBe(boot);
    expect(real.slack.wire()).toContain('Kernel 99.0 is installed, but');
    expect(await outcome(UPDATE)).toBe('ok: Nothing to change.');
    await sh('rm /boot/vmlinuz-99.0');
  });

  itLong(
    'plans the restart of dependent units, and pauses with a redacted log for one that does not stay up',
    async () => {
      const addUnit = (name: string, text: string) => `printf '${text}' >/etc/systemd/system/${name}.service`;
      await sh(`printf '#!/bin/sh\\nmkdir /run/once && exec sleep infinity; echo password=Hunter2Secret; exit 1' >/opt/app
      ${addUnit('app', '[Unit]\\nRequires=redis-server.service\\n[Service]\\nExecStart=sh /opt/app')}
      systemctl start app; systemd-run --unit unrelated false`);
      await offer('redis-server');
      const paused = await command(real, UPDATE);
      expect(paused.approval?.changes).toContainEqual(
        expect.objectContaining({ target: 'app.service', detail: 'restart' }),
      );
      expect(describeOutcome(paused)).toMatch(/^paused: crm-01: app.service did not stay up/);
      expect(real.slack.wire()).toContain('password=[REDACTED]');
      expect(real.slack.wire()).not.toContain('Hunter2');
      await real.decide('operator', paused, 'abandon');
      expect(await outcome(UPDATE)).toBe('ok: Nothing to change.');
    },
  );

  itLong('leaves out a held package, a new major version, and an update that removes a package', async () => {
    await offer('jq');
    await offer('redis-server', { edit: `sed -i 's/5:8\\./5:9./g' DEBIAN/control` });
    await offer('socat', { edit: `sed -i '1a Conflicts: lsof' DEBIAN/control` });
    await offer('psmisc');
    await sh('apt-mark hold jq');
    const run = await roll(real, UPDATE);
    await withdrawOffers();
    expect(listMade(run)).toEqual([expect.stringMatching(/^update psmisc/)]);
    expect(JSON.stringify(run.preview?.remarks)).toMatch(
      /jq is left out: it is on hold.*redis-server is left out: [^"]*major version.*socat is left out: it would remove lsof/,
    );
  });

  itLong.each([
    [
      'dpkg was interrupted',
      'touch /var/lib/dpkg/updates/0001',
      'dpkg --configure -a',
      /did not finish.*dpkg --configure -a/,
    ],
    [
      '/boot is full',
      'mount -t tmpfs -o size=1M boot /boot; fallocate -l 1M /boot/initrd.img-1',
      'umount /boot',
      /space for \/boot/,
    ],
    ['a repository is gone', 'mv /srv/offers /srv/gone', 'mv /srv/gone /srv/offers', /srv\/offers/],
    [
      'a repository does not respond',
      'echo deb http://127.0.0.9/ sid main >/etc/apt/sources.list.d/far.list',
      'rm /etc/apt/sources.list.d/far.list',
      /127\.0\.0\.9/,
    ],
  ])('refuses before the approval when %s', async (_, damage, repair, cause) => {
    await offer('psmisc');
    await sh(damage);
    const run = await command(real, UPDATE);
    await sh(repair);
    expect([run.ending?.ending, run.approval]).toEqual(['refused', undefined]);
    expect(describeOutcome(run)).toMatch(cause);
  });

  itLong('changes nothing when the repository disappears after the plan', async () => {
    await offer('redis-server');
    const planned = await plan();
    await sh('rm -r /srv/offers');
    const run = await approveAll(real, planned);
    await withdrawOffers();
    expect([describeOutcome(run), listMade(run)]).toEqual([expect.stringMatching(/^refused: .*download failed/), []]);
  });

  itLong('pauses when dpkg is killed, leaves no policy behind, and does the rest next time', async () => {
    const die = `sed -i '1a if mkdir /run/died; then kill -9 $PPID; exit; fi' DEBIAN/postinst`;
    await offer('redis-server', { suffix: '+t3', edit: `[ ! -d etc/redis ] || ${die}` });
    const paused = await command(real, UPDATE);
    expect(describeOutcome(paused)).toMatch(/^paused: .*installation failed.*dpkg --configure -a/);
    expect(await sh(`ls ${POLICY}* || redis-cli ping`)).toBe('PONG');
    await sh('dpkg --force-confold --configure -a');
    await resume(real, paused);
    await roll(real, UPDATE);
    expect([await readVersion('redis-server'), await listOldCode(real.fleet, HOST)]).toEqual([
      expect.stringMatching(/\+t3$/),
      [],
    ]);
  });

  itLong("refuses an update that would replace RabbitMQ's cookie", async () => {
    await sh(`systemctl mask rabbitmq-server; apt-get -qqy --no-install-recommends install rabbitmq-server
      printf ABCDEFGHIJKLMNOPQRST >/var/lib/rabbitmq/.erlang.cookie`);
    await offer('rabbitmq-server');
    expect(await outcome(UPDATE)).toMatch(/^refused: .*would replace the weak Erlang cookie/);
  });
});
