import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { dumpRedis, hasCanary, watchedWhile } from '../../canary.ts';
import { openLiveDeployment, type LiveDeployment } from '../../deployment.ts';
import { CANARIES, MASTERS } from '../../k3s/cluster.ts';
import { attempt, CREDENTIALS, describeRun, onlySources, sh, STORE, succeed, VOLUME } from '../backups.ts';
import { postponeTimer, runJob } from '../hourly.ts';
import { listExposed } from '../sandbox.ts';

const SERVER = '/opt/keybuzz/k3s/data/server';
const COPY = `${VOLUME}/copies/k3s.kept/work/dump`;

describe('backups of fake-k3s, whose etcd is real', () => {
  let real: LiveDeployment;
  const onOthers = (script: string) => Promise.all(MASTERS.slice(1).map((host) => sh(real, host, script)));
  const takeBackup = () => runJob(real, 'backup', 'k3s');

  beforeAll(async () => {
    real = await openLiveDeployment({
      deployed: ['k3s'],
      hosts: [STORE],
      credentials: CREDENTIALS,
      platform: onlySources('k3s'),
    });
    await postponeTimer(real, 'k3s');
  });

  afterAll(() => real.close());

  it('is backed up and tested without showing a credential', async () => {
    const seen = await watchedWhile(real.fleet, [...MASTERS, STORE], async () => {
      expect(describeRun(await succeed(real, 'deploy backup'))).toMatch(/etcd reads \d+ keys from the snapshot/);
    });
    expect(seen).toEqual([]);
    expect(hasCanary(real.slack.wire() + real.logs() + dumpRedis(real.redis.port), [])).toBe(false);
    expect(await sh(real, STORE, 'systemctl show --value -p ActiveState,UnitFileState etcd')).toBe(
      'inactive\ndisabled',
    );
  });

  it('is pushed by a hardened unit', async () => {
    expect(await listExposed(real, 'k8s-master-01', 'keybuzz-push-*')).toEqual([]);
  });

  it.each(['backup', 'k3s'])('leaves nothing for deploy %s', async (module) => {
    expect(await attempt(real, `deploy ${module}`)).toBe('ok: Nothing to change.');
  });

  it('gets the latest write and the token while a master is down', async () => {
    await real.fleet.stop('k8s-master-01');
    const write = `curl -fsS --retry 9 localhost:2379/v3/kv/put -d '{"key": "${btoa('/late')}", "value": "${btoa('kept')}"}'`;
    await sh(real, 'k8s-master-02', write);
    await succeed(real, 'backup k3s');
    await succeed(real, 'restore k3s --copy');
    const read = `etcdutl snapshot restore ${COPY}/snapshot --data-dir /tmp/etcd >&2
      systemd-run -q etcd --data-dir /tmp/etcd
      etcdctl --dial-timeout 1m --command-timeout 1m get /late --print-value-only; cut -d : -f 4 ${COPY}/token`;
    expect(await sh(real, STORE, read)).toBe(`kept\n${CANARIES.SERVER_TOKEN}`);
  });

  it('leaves no snapshot behind on a master, and shows it no backup', async () => {
    const look = `systemctl start keybuzz-push-k3s; find ${SERVER}/db -name 'keybuzz-push-*'; ls /var/lib/keybuzz-push-k3s
      set -a; . /etc/default/keybuzz-push-k3s
      restic -r rest:http://k3s:$RESTIC_PASSWORD@$BACKUP_ADDRESS:8000/k3s --no-cache snapshots --json`;
    expect(await onOthers(look)).toEqual(['[]', '[]']);
  });

  it('notices the token of another cluster', async () => {
    await onOthers(`echo K10${'0'.repeat(64)}::server:other >${SERVER}/token`);
    expect(await takeBackup()).toContain('backup of');
    expect(await runJob(real, 'restore-test', 'k3s')).toContain('token does not belong to the snapshot');
    expect(await attempt(real, 'restore k3s --copy')).toMatch(/is of a new cluster/);
  });

  it('takes no snapshot that is cut off', async () => {
    await onOthers("sed -i '/^RESTIC_REPOSITORY/i truncate -s -4096 snapshot' /usr/local/sbin/keybuzz-push-k3s");
    expect(await takeBackup()).toContain('damaged or compressed snapshot');
  });
});
