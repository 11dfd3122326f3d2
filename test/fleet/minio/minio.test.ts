import { appendFile, cp } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { minio } from '../../../src/modules/minio/index.ts';
import { MINIO } from '../../helpers/conda.ts';
import { hasStopped, isOver, describeOutcome } from '../../helpers/slack/runs.ts';
import { describeWithConda } from '../../helpers/tools.ts';
import { dumpRedis, filesWithCanary, watchedWhile } from '../canary.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { until } from '../host/process.ts';
import { describeFaults } from '../injected.ts';
import { itLong } from '../../long/options.ts';
import {
  runStatus,
  command,
  interrupt,
  measureFailover,
  runFailover,
  resume,
  type FailoverResult,
} from '../operator.ts';
import { previewWith } from '../preview-with.ts';
import { describeApplication } from '../witness/application.ts';
import { witnessed } from '../witness/witness.ts';
import { CANARIES, on, s3, servers, UNIT, PROBE_HOST } from './cluster.ts';
import { DRIVE, MINIO_TABLE } from './faults.ts';
import { expectHealed } from './healed.ts';

/** These hosts have one file system each, so the checks warn that MinIO shares it and that it is nearly full. */
const HEALTHY = 'ok: 8 pass, 2 warn';

/** Four endpoints take five test writes a second each, and a failover takes seconds. */
const WRITES_MIN = 20;

const DATA = '/opt/keybuzz/minio/data';

/** Where a volume is mounted; minio-03 has none. */
const VOLUMES = { 'minio-01': DATA, 'minio-02': DRIVE };

describeWithConda(MINIO)('the real MinIO on real hosts, driven by Slack messages alone', () => {
  let real: LiveDeployment;

  beforeAll(async () => {
    real = await openLiveDeployment({
      empty: ['minio'],
      credentials: { 'minio.env': `ROOT_PASSWORD=${CANARIES.ROOT_PASSWORD}\n` },
    });
    for (const [host, path] of Object.entries(VOLUMES)) {
      await on(
        real,
        host,
        `mkdir -p /var/volume/lost+found ${path}; echo '/var/volume ${path} none bind' >>/etc/fstab; mount ${path}`,
      );
    }
  });

  afterAll(async () => {
    await real.close();
  });

  const deploy = async () => expect(describeOutcome(await command(real, 'deploy minio'))).toMatch(/^ok/);

  /** The result of each check, as `answer: text`. */
  async function findings(): Promise<Record<string, string>> {
    return Object.fromEntries((await real.ask(minio)).map(({ check, answer, text }) => [check, `${answer}: ${text}`]));
  }

  /** Repeats the checks until this one matches, and returns all of them. */
  async function findingsOnce(check: string, wanted: RegExp): Promise<Record<string, string>> {
    let found: Record<string, string> = {};
    const matches = async () => wanted.test((found = await findings())[check] ?? '') || undefined;
    await until(check, 120_000, matches, 500).catch(() => expect(found[check]).toMatch(wanted));
    return found;
  }

  /**
   * Does `work` while the witness writes, then gives minio-02 an empty drive that MinIO can't use: a new file system
   * belongs to root. Every object must be on the other two nodes.
   */
  async function expectToSurviveWipe(work: () => Promise<void>): Promise<void> {
    await witnessed(await describeApplication(real, 'minio'), async () => {
      await work();
      const wipe = `find ${DRIVE} -mindepth 1 -delete; chown root: ${DRIVE}; chmod 755 ${DRIVE}`;
      await on(real, 'minio-02', `systemctl stop minio; ${wipe}; systemctl start minio`);
      await findingsOnce(
        'drives',
        /^fail: A drive of minio-02 does not belong to the user minio;.* minio-02\S* has 0 of 1 drives online/,
      );
    });
    expect(describeOutcome(await command(real, 'deploy minio'))).toBe(HEALTHY);
  }

  it('pauses at a broken host, names it and the cause, and completes when it is resumed', async () => {
    const seen = await watchedWhile(real.fleet, [...servers, PROBE_HOST], async () => {
      await on(real, 'minio-02', 'mv /etc/apt/sources.list /etc/apt/sources.list.aside; rm -rf /var/lib/apt/lists/*');
      const run = await command(real, 'deploy minio');
      expect(describeOutcome(run)).toMatch(/minio-02: Could not install curl/);
      for (const host of servers) expect(await on(real, host, 'ss -Hltn sport = :9000')).toBe('');
      await on(real, 'minio-02', 'mv /etc/apt/sources.list.aside /etc/apt/sources.list');
      expect(describeOutcome(await resume(real, run))).toBe(HEALTHY);
    });
    expect(seen).toEqual([]);
  });

  it('changes and restarts nothing on a second deploy, and needs no approval', async () => {
    const before = await real.starts(servers, UNIT);
    const again = await command(real, 'deploy minio');
    expect(describeOutcome(again)).toBe('ok: Nothing to change.');
    expect((await real.events(again)).filter(({ type }) => type === 'host.started')).toEqual([]);
    expect(await real.starts(servers, UNIT)).toEqual(before);
  });

  it('has its password only in the file that the module lists, unreadable for others', async () => {
    const listed = [...new Set(minio.credentials.flatMap(({ files }) => files))];
    for (const host of [...servers, PROBE_HOST]) {
      const wanted = host === PROBE_HOST ? [] : listed.map((path) => `600 ${path}`);
      expect(await filesWithCanary(real.fleet, host)).toEqual(wanted);
    }
    expect(real.logs()).not.toContain(CANARIES.ROOT_PASSWORD);
  });

  it('has a root user with a random name, and never shows it', async () => {
    const { user } = await describeApplication(real, 'minio');
    expect(user).toMatch(/^[0-9a-f]{32}$/);
    for (const text of [real.logs(), real.slack.wire(), dumpRedis(real.redis.port)])
      expect(text.includes(user)).toBe(false);
  });

  itLong('says in the plan that a cluster with another root user would lose that one', async () => {
    await on(real, 'minio-02', "sed -i.kept 's/ROOT_USER=.*/ROOT_USER=keybuzz-root/' /etc/default/minio");
    const { preview } = await command(real, 'plan minio');
    await on(real, 'minio-02', 'mv /etc/default/minio.kept /etc/default/minio');
    expect(preview?.changes.filter(({ target }) => target === 'minio:root-user')).toMatchObject([{ host: 'minio-02' }]);
  });

  it('refuses another minio.drivesPerNode in the plan', async () => {
    const facts = {
      reason: "MinIO has data, so its drives per node can't be changed from 1 to 2.",
      fix: expect.stringContaining('Correct minio.drivesPerNode in platform.yaml.'),
    };
    expect(await previewWith(real.fleet, minio, 'minio: { drivesPerNode: 2 }', CANARIES)).toEqual({
      exitCode: 69,
      changes: [],
      facts,
    });
  });

  it('takes objects through each node and the endpoint, as validate minio shows, and leaves none behind', async () => {
    const tested = await command(real, 'validate minio');
    expect(describeOutcome(tested)).toBe(HEALTHY);
    for (const host of servers) expect(await s3(real, 'minio-01', `/keybuzz-probe-${host}`)).toBe('404');
  });

  async function expectFailedOver(moved: FailoverResult): Promise<void> {
    expect(moved.outcome).toMatch(/^ok/);
    expect(moved.checks).toMatchObject({ outage: 'pass', 'lost-writes': 'pass', rejoin: 'pass' });
    await expectHealed(real, moved);
    expect(moved.facts).toMatchObject({ lost: '0', 'lost-by-all': '0', node: 'minio-03' });
    expect(Number(moved.facts.acknowledged)).toBeGreaterThan(WRITES_MIN);
    for (const host of [...servers, PROBE_HOST]) expect(await on(real, host, 'ls -A /run/systemd/system')).toBe('');
    expect(await s3(real, 'minio-01', '/keybuzz-probe')).toBe('404');
  }

  describe('when a node leaves or something is broken', () => {
    itLong('keeps every object when, after a drill, the drive of another node is wiped', async () => {
      await expectToSurviveWipe(async () => {
        const before = await real.starts(['minio-01', 'minio-02'], UNIT);
        const moved = await measureFailover(real, 'drill', 'minio');
        await expectFailedOver(moved);
        expect(moved.checks).toMatchObject({ takeover: 'pass' });
        expect(await real.starts(['minio-01', 'minio-02'], UNIT)).toEqual(before);
      });
    });

    itLong('takes a node out for maintenance and back, within the outage that it reports', async () => {
      const moved = await runFailover(real, 'failover', 'minio');
      await expectFailedOver(moved);
      expect(moved.checks).toMatchObject({ leave: 'pass' });
    });

    itLong('keeps serving without a killed node, within the outage that it reports', async () => {
      await expectFailedOver(await runFailover(real, 'drill', 'minio'));
    });

    itLong('reboots the host of a node, within the outage that it reports', async () => {
      expect(await interrupt(real, 'minio', 'reboot minio-01')).toMatchObject({
        outage: 'pass',
        'lost-writes': 'pass',
      });
    });

    itLong('keeps every object when, after a restart, the drive of another node is wiped', async () => {
      await expectToSurviveWipe(async () => {
        await on(real, 'minio-03', 'systemctl stop minio');
        await findingsOnce('live', /^fail/);
        expect(describeOutcome(await command(real, 'restart minio-03 minio'))).toMatch(/^ok/);
        expect((await findings()).maintenance).toMatch(/^pass/);
      });
    });

    itLong('spares no node after one was away unnoticed, until a repair has healed it', async () => {
      await expectToSurviveWipe(async () => {
        await real.fleet.linkDown('minio-03');
        const isConnected = async () => (await on(real, 'minio-01', 'ss -Htn state established dst 10.0.0.132')) !== '';
        await until('minio-01 to give up on minio-03', 300_000, async () => !(await isConnected()) || undefined, 1_000);
        await real.fleet.linkUp('minio-03');
        const isBack = async () => (await s3(real, 'minio-01', '/minio/health/cluster?maintenance=true')) === '200';
        await until('minio-03 to be back', 120_000, async () => (await isBack()) || undefined, 500);
        await findingsOnce('healing', /^fail: KeyBuzz has not healed MinIO/);
        for (const text of ['drill minio', 'restart minio-02 minio']) {
          expect(describeOutcome(await command(real, text))).toMatch(/has not healed MinIO/);
        }
        // As if it had missed the deletion of a bucket, too.
        await on(
          real,
          'minio-03',
          `cd ${DRIVE}; mkdir -p deleted/left; touch deleted/left/xl.meta; chown -R --reference=. deleted`,
        );
        expect(describeOutcome(await command(real, 'repair minio'))).toBe(HEALTHY);
        await on(real, 'minio-03', `rm -rf ${DRIVE}/deleted`);
      });
    });

    itLong('blames only the unreachable node while its cable is cut', async () => {
      await real.fleet.linkDown('minio-03');
      const seen = [await findings(), await findings(), await findings()];
      await real.fleet.linkUp('minio-03');
      for (const found of seen) {
        expect(found.quorum).toMatch(/^unknown: minio-03 is unreachable[^;]*$/);
        expect(Object.values(found).join()).not.toMatch(/MinIO on minio-0[12] is not responding/);
      }
      await deploy();
    });

    itLong('distinguishes a node without a quorum from one that waits for the others', async () => {
      for (const host of ['minio-02', 'minio-03']) await on(real, host, 'systemctl stop minio');
      const alone = await findings();
      expect(alone.quorum).toContain('No write quorum on minio-01');
      expect(Object.values(alone).join()).not.toContain('is not responding');
      await on(real, 'minio-01', 'systemctl restart minio');
      const waiting = await findingsOnce('quorum', /MinIO on minio-01 is waiting for the other nodes/);
      expect(Object.values(waiting).join()).not.toMatch(/can't reach|Parity is 0|rejects signed/);
      await deploy();
    });

    describeFaults(MINIO_TABLE, {
      inCi: ['one address of the S3 endpoint missing'],
      open: () => ({ fleet: real.fleet, ask: () => runStatus(real, 'minio'), repair: deploy }),
    });

    itLong('refuses a failover while a node is down, and restarts all nodes together after a change', async () => {
      await on(real, 'minio-01', 'systemctl stop minio');
      expect(describeOutcome(await command(real, 'drill minio'))).toMatch(/^refused/);
      await on(real, 'minio-02', "sed -i 's/MINIO_UPDATE=off/MINIO_UPDATE=on/' /etc/default/minio");
      const [before] = await real.starts(['minio-03'], UNIT);
      expect(describeOutcome(await command(real, 'deploy minio'))).toBe(HEALTHY);
      expect(await real.starts(['minio-03'], UNIT)).toEqual([before]);
      expect(await on(real, 'minio-02', 'grep -c UPDATE=off /etc/default/minio')).toBe('1');
    });
  });

  itLong('refuses other nodes once MinIO has data, names the reason and the fix, and changes nothing', async () => {
    const before = await real.starts(servers, UNIT);
    // Another domain gives the nodes other names.
    const settings = dirname(real.buildEnvironment('worker').KEYBUZZ_INVENTORY ?? '');
    const other = { KEYBUZZ_INVENTORY: join(real.directory, 'other/servers.tsv') };
    await cp(settings, dirname(other.KEYBUZZ_INVENTORY), { recursive: true });
    await appendFile(join(real.directory, 'other/platform.yaml'), 'domain: example.org\n');
    await Promise.all([real.bot.end('SIGTERM'), real.worker.end('SIGTERM')]);
    const [bot, worker] = [await real.start('bot', other), await real.start('worker', other)];
    const run = await real.when(await real.run('operator', 'deploy minio'), hasStopped);
    expect(describeOutcome(run)).toMatch(/can't be changed from http:\/\/minio-0\{1\.\.\.3\}/);
    expect(describeOutcome(run)).toMatch(/Restore the hosts.*Other nodes/);
    await real.decide('operator', run, 'abandon');
    await real.when(run, isOver);
    expect(await real.starts(servers, UNIT)).toEqual(before);
    await Promise.all([bot.end('SIGTERM'), worker.end('SIGTERM')]);
    await real.start('bot');
    await real.start('worker');
  });

  it('is removed after two approvals: the data is kept, also on volumes, and no password is left', async () => {
    expect(describeOutcome(await command(real, 'remove minio'))).toMatch(/^ok/);
    const kept = (host: string) =>
      on(real, host, "cd /opt/keybuzz/minio; find . -name format.json -not -path '*/config/*'");
    expect(await kept('minio-01')).toMatch(/^\.\/data\/removed-\w+\/drive1\/\.minio\.sys\/format\.json$/);
    expect(await kept('minio-02')).toMatch(/^\.\/data\/drive1\/removed-\w+\/\.minio\.sys\/format\.json$/);
    expect(await kept('minio-03')).toMatch(/^\.\/data\.removed-\w+\/drive1\/\.minio\.sys\/format\.json$/);
    for (const [host, path] of Object.entries(VOLUMES)) await on(real, host, `mountpoint ${path}`);
    for (const host of servers) {
      expect(await on(real, host, 'ss -Hltn sport = :9000')).toBe('');
      expect(await filesWithCanary(real.fleet, host)).toEqual([]);
    }
    expect(describeOutcome(await command(real, 'remove minio'))).toBe('ok: Nothing to change.');
  });
});
