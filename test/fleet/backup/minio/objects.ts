import { expect, it } from '@jest/globals';
import { isOver } from '../../../helpers/slack/runs.ts';
import { dumpRedis, hasCanary, watchedWhile } from '../../canary.ts';
import type { LiveDeployment } from '../../deployment.ts';
import { servers } from '../../minio/cluster.ts';
import { command, resume } from '../../operator.ts';
import { attempt, describeRun, sh, STORE, succeed, VOLUME } from '../backups.ts';
import { killWorkerAt, restoreDespite } from '../crashes.ts';
import { postponeTimer, runJob } from '../hourly.ts';
import { FILL, LONG, readFiles, withS3 } from './contents.ts';

/** A cluster, deployed or adopted, beside an empty backup host. */
export interface Cluster {
  real: LiveDeployment;
  /** Shell that stops a node. */
  stop: string;
  /** Wipes all drives, and starts an empty cluster. */
  rebuild: () => Promise<void>;
}

const MIRROR = `${VOLUME}/minio-mirror`;

const setQuota = (bytes: number) =>
  `put 'minio/admin/v3/set-bucket-quota?bucket=files' '{"quota": ${bytes}, "quotatype": "hard"}' -H 'content-type: application/json'`;

/** Runs shell for each `$drive` of a node. */
const onDrives = (real: LiveDeployment, host: string, text: string) =>
  sh(real, host, `for drive in $(find /opt/keybuzz/minio -name .minio.sys -printf '%h '); do ${text}; done`);

function describeBackups(get: () => Cluster): void {
  it('is backed up without showing a credential, and names what is missing', async () => {
    const { real } = get();
    await postponeTimer(real, 'minio');
    await withS3(real, FILL);
    const seen = await watchedWhile(real.fleet, [STORE], async () => {
      expect(describeRun(await succeed(real, 'deploy backup'))).toMatch(
        /1,014 intact objects in 5 buckets; a sample of 100 matches MinIO. Not backed up: old versions/,
      );
    });
    expect(seen).toEqual([]);
    expect(hasCanary(real.slack.wire() + real.logs() + dumpRedis(real.redis.port), [])).toBe(false);
  });

  it('fetches only what has changed, even at the same size, and drops what was deleted', async () => {
    const { real } = get();
    const tags = '<Tagging><TagSet><Tag><Key>kind</Key><Value>a b+c</Value></Tag></TagSet></Tagging>';
    await withS3(real, `put files/a b; put 'files/packed?tagging=' '${tags}'; s3 'many/[102-1001]' -X DELETE`);
    await sh(real, STORE, 'touch /tmp/before');
    expect(await runJob(real, 'backup', 'minio')).toContain('backup of');
    const count = (filter: string) => sh(real, STORE, `find ${MIRROR} -name '*.json' ${filter} | wc -l`);
    expect([await count(''), await count('-newer /tmp/before')]).toEqual(['114', '2']);
  });

  it('saves the other objects when one is damaged on all drives, and names that', async () => {
    const { real } = get();
    await withS3(real, 'put files/broken @packed');
    await Promise.all(
      servers.map((host) => sh(real, host, "shred -xn 1 $(find /opt/keybuzz/minio -path '*/broken/*/part.1')")),
    );
    expect(await runJob(real, 'backup', 'minio')).toMatch(/lacks 1 object\. Could not read \S+files\/broken/);
    expect(await runJob(real, 'restore-test', 'minio')).toMatch(/114 intact objects.*lacks 1 unreadable object/);
    await withS3(real, 's3 files/broken -X DELETE');
  });

  it('saves the other buckets when only one node has a bucket, and names that', async () => {
    const { real } = get();
    await onDrives(real, 'minio-03', 'cp -a $drive/site $drive/deleted');
    expect(await runJob(real, 'backup', 'minio')).toContain('The backup lacks the bucket deleted');
    expect(await runJob(real, 'restore-test', 'minio')).toMatch(/in 5 buckets.*lacks the bucket deleted/);
    await onDrives(real, 'minio-03', 'rm -rf $drive/deleted');
  });

  it('brings a bucket back with its settings after two nodes have lost it', async () => {
    const { real } = get();
    await Promise.all(['minio-01', 'minio-02'].map((host) => onDrives(real, host, 'rm -r $drive/site')));
    expect(await runJob(real, 'backup', 'minio')).toContain('The backup lacks the bucket site');
    const refusal = await attempt(real, 'restore minio');
    const offer = /^refused: .*lacks a bucket.*`(--at [^`]+)` for site, or `(--at [^`]+)`/s;
    expect(refusal).toMatch(offer);
    const [, withIt, newest] = offer.exec(refusal) ?? [];
    expect(describeRun(await succeed(real, `restore minio --copy ${newest}`))).toContain('it lacks the bucket site');
    expect(describeRun(await succeed(real, `restore minio ${withIt}`))).toContain('Filled 1 bucket: site');
    const read = "curl -s localhost:9000/site/index; s3 'site?versioning='";
    expect(await withS3(real, read)).toMatch(/^welcome.*Enabled/s);
    expect(await runJob(real, 'backup', 'minio')).toContain('backup of');
  });

  it('names an object that is damaged in the mirror', async () => {
    const { real } = get();
    await sh(real, STORE, `echo damage >$(grep -rl welcome ${MIRROR}/site)`);
    await runJob(real, 'backup', 'minio');
    expect(await runJob(real, 'restore-test', 'minio')).toMatch(/differs in \S+site\/index/);
    await sh(real, STORE, `rm -r ${MIRROR}`);
    expect(await runJob(real, 'backup', 'minio')).toContain('backup of');
  });
}

/** Sets backups up, loses objects, and restores them. */
export function describeObjects(get: () => Cluster): void {
  let before: string;

  describeBackups(get);

  it('restores into empty and missing buckets, and beside those in use, although the worker dies at each step', async () => {
    const { real } = get();
    before = await withS3(real, readFiles('files'));
    await withS3(real, `put files/a c; put ${LONG}/a second; s3 site/index -X DELETE; s3 empty -X DELETE`);
    const result = describeRun(await restoreDespite(real, 'minio', killWorkerAt(real, ['copy', 'prepare', 'upload'])));
    const filled = /Filled 4 buckets: empty, (files-restored-\S+), (l\S+), site/;
    expect(result).toMatch(filled);
    const [, files = '', long] = filled.exec(result) ?? [];
    expect(await withS3(real, `s3 ${files}/a; s3 '${files}?list-type=2'`)).toMatch(/^b.*<KeyCount>1</s);
    expect(await withS3(real, `s3 '{files/a,${LONG}/a,${long}/a,site/index}' -w ' '`)).toBe('c second first welcome');
    await runJob(real, 'backup', 'minio');
    await withS3(real, 'put files/a b');
  });

  it('is backed up without its first node, but not restored', async () => {
    const { real, stop } = get();
    await sh(real, 'minio-01', stop);
    await succeed(real, 'backup minio');
    expect(await attempt(real, 'restore minio')).toMatch(/^refused: .*MinIO on minio-01 is unreachable/);
  });

  it('takes no backup without a quorum', async () => {
    const { real, stop } = get();
    await sh(real, 'minio-03', stop);
    expect(await runJob(real, 'backup', 'minio')).toContain('Could not read');
  });

  it('brings objects, settings and users back after all drives are lost, although the upload fails halfway', async () => {
    const { real, rebuild } = get();
    await rebuild();
    await withS3(real, `put files ''; ${setQuota(1_000_000)}`);
    const abandoned = await command(real, 'restore minio');
    await real.when(await real.decide('operator', abandoned, 'abandon'), isOver);
    const refusal = await runJob(real, 'backup', 'minio');
    expect(refusal).toContain('A restore of minio is unfinished');
    const paused = await command(real, `restore minio ${/--at [^`]+/.exec(refusal)?.[0]}`);
    expect(describeRun(paused)).toMatch(/Could not write .*files\/packed/);
    await withS3(real, `${setQuota(1e9)}; put many ''; put many/1 newer`);
    // Without this file, the next attempt ends after it has created the bucket, and an application writes to that.
    const file = await sh(real, STORE, `find ${VOLUME} -path '*upload*/site/settings.zip'`);
    await sh(real, STORE, `mv ${file} /tmp/settings.zip`);
    const pausedAgain = await resume(real, paused);
    await withS3(real, 'put site/new page');
    await sh(real, STORE, `mv /tmp/settings.zip ${file}`);
    expect(describeRun(await resume(real, pausedAgain))).toMatch(/^ok.*(?:\npass .*)*$/);
    expect(await withS3(real, readFiles('files'))).toBe(before);
    expect(await withS3(real, 'login=shop:shop-secret s3 many/1')).toBe('newer');
    const settings = "curl -s localhost:9000/site/index; s3 'site?versioning='; s3 'empty?object-lock='";
    expect(await withS3(real, settings)).toMatch(/^welcome.*Enabled.*<ObjectLockEnabled>Enabled/s);
  });

  it('goes on with its backups, and tells them from those of the lost cluster', async () => {
    const { real } = get();
    expect(await runJob(real, 'backup', 'minio')).toContain('backup of');
    expect(await attempt(real, 'restore minio')).toMatch(/^refused: .*of a new cluster/);
    expect(await runJob(real, 'restore-test', 'minio')).toContain('in 7 buckets');
    expect(await attempt(real, 'deploy backup')).toBe('ok: Nothing to change.');
  });
}
