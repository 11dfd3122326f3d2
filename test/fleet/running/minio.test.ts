import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { minio } from '../../../src/modules/minio/index.ts';
import { MINIO } from '../../helpers/conda.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { describeWithConda } from '../../helpers/tools.ts';
import { watchedWhile } from '../canary.ts';
import { describeLong } from '../../long/options.ts';
import { expectHealed } from '../minio/healed.ts';
import { SERVERS, servers } from '../minio/cluster.ts';
import { command, measureFailover, runFailover } from '../operator.ts';
import { untilVerdict } from '../redis/verdict.ts';
import { describeApplication } from '../witness/application.ts';
import { witnessed } from '../witness/witness.ts';
import { expectAdopted, listFindings, readStarts } from './mariadb.ts';
import { RUN_CONTAINER, serve, WAIT, IMPORTS, installMinio } from './minio-setup.ts';
import { openRunningFleet, type RunningFleet } from './running-fleet.ts';

// The drive is a file system of its own, so the check `disk` warns if it looks elsewhere.
const CONTAINER = `mount --mkdir -t tmpfs tmpfs /opt/keybuzz/minio/data
${RUN_CONTAINER}`;

const UNIT = `mount --mkdir -t tmpfs tmpfs /data/minio
printf '%s\\n' [Service] EnvironmentFile=/etc/default/minio Restart=always 'ExecStart=${serve('/data/minio')}' \\
  [Install] WantedBy=multi-user.target >/etc/systemd/system/storage.service
systemctl enable --now storage`;

const LAYOUTS = [
  {
    title: 'in containers, with an S3 name for only one node',
    start: CONTAINER,
    drive: '/opt/keybuzz/minio/data',
    hasName: true,
    settings: ['dns-records: fail'],
    stop: 'docker stop storage',
    remove: 'docker rm -f storage; umount /opt/keybuzz/minio/data; rm -r /opt/keybuzz/minio',
  },
  {
    title: 'under systemd, without an S3 name',
    start: UNIT,
    drive: '/data/minio',
    hasName: false,
    settings: ['entry: fail', 'dns-records: fail'],
    stop: 'systemctl stop storage',
    remove: 'systemctl disable --now storage',
  },
];

describeWithConda(MINIO)('the real MinIO, started by someone else', () => {
  describeLong('and adopted', () => {
    let real: RunningFleet;
    const everywhere = (script: string) => Promise.all(servers.map((host) => real.sh(host, script)));

    beforeAll(async () => {
      real = await openRunningFleet(servers, IMPORTS);
      await installMinio(real);
    });

    afterAll(async () => {
      await real.close();
    });

    describe.each(LAYOUTS)('$title', ({ start, drive, hasName, settings, stop, remove }) => {
      beforeAll(async () => {
        const name = hasName
          ? `echo '${SERVERS['minio-01']} s3.keybuzz.io' >>/etc/hosts`
          : 'sed -i /s3.keybuzz.io/d /etc/hosts';
        await real.sh('install-01', name);
        await everywhere(`${name}\n${start}\n${WAIT}`);
      });

      afterAll(() => everywhere(remove));

      it('spares no node until a repair has healed it, which restarts nothing', async () => {
        const findings = ['maintenance: fail', 'healing: fail', ...settings, 'end-of-life: warn'];
        expect(await watchedWhile(real.fleet, servers, () => expectAdopted(real, 'minio', servers, findings))).toEqual(
          [],
        );
        expect(describeOutcome(await command(real, 'drill minio'))).toMatch(/^refused.*has not healed MinIO/s);
        const starts = () => Promise.all([readStarts(real, servers), real.starts(servers, 'storage.service')]);
        const before = await starts();
        expect(describeOutcome(await command(real, 'repair minio'))).toMatch(/^ok/);
        expect(await listFindings(real, 'minio')).toEqual(findings.slice(2));
        expect(await starts()).toEqual(before);
      });

      it('takes an object through each node in validate', async () => {
        const { steps } = await command(real, 'validate minio');
        expect(steps[0]?.hosts.map(({ status }) => status)).toEqual(['ok', 'ok', 'ok']);
      });

      it('is down without inodes', async () => {
        const limit = (inodes: string) => everywhere(`mount -o remount,nr_inodes=${inodes} ${drive}`);
        await limit('20000');
        await everywhere(`cd ${drive}; ! seq -f .fill-%g 20000 | xargs touch 2>/dev/null`);
        try {
          await untilVerdict(real, minio, /^down: The disk of minio-0. has run out of inodes/);
        } finally {
          await everywhere(`rm ${drive}/.fill-*`);
          await limit('1m');
        }
      });

      it('fails over within the outage that it reports', async () => {
        const moved = await runFailover(real, 'failover', 'minio');
        expect(moved.outcome).toMatch(/^ok/);
        expect(moved.checks).toMatchObject({ leave: 'pass', 'lost-writes': 'pass' });
        await expectHealed(real, moved);
      });

      it('has every object on two more nodes after a drill and a restart', async () => {
        await witnessed(await describeApplication(real, 'minio'), async () => {
          const moved = await measureFailover(real, 'drill', 'minio');
          expect(moved.outcome).toMatch(/^ok/);
          expect(moved.checks).toMatchObject({ takeover: 'pass', 'lost-writes': 'pass' });
          await expectHealed(real, moved);
          expect(describeOutcome(await command(real, 'restart minio-03 storage'))).toMatch(/^ok/);
          expect(await listFindings(real, 'minio')).toEqual([...settings, 'end-of-life: warn']);
          await real.sh('minio-02', stop);
        });
        await real.expectNoHarm();
      });
    });
  });
});
