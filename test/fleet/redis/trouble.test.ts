import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { RunState } from '../../../src/jobs/index.ts';
import type { Started } from '../../helpers/deployment.ts';
import { hasStopped, describeOutcome } from '../../helpers/slack/runs.ts';
import { openLiveDeployment, type LiveDeployment } from '../deployment.ts';
import { command, resume } from '../operator.ts';
import { CREDENTIALS, HEALTHY } from './moves.ts';

const HOSTS = ['redis-01', 'redis-02', 'redis-03', 'haproxy-01', 'haproxy-02'];

/** One deploy that hits one fault after another; each is undone, and a paused run is resumed. */
describe('a deploy that hits faults on real hosts', () => {
  let real: LiveDeployment;
  let worker: Started;
  let run: RunState;

  beforeAll(async () => {
    real = await openLiveDeployment({ hosts: HOSTS, credentials: CREDENTIALS });
    worker = real.worker;
  });

  afterAll(async () => {
    await real.close();
  });

  /** Expects the run to be paused for this reason, with what to do about it. */
  function expectPaused(why: RegExp): void {
    expect(run.status).toBe('paused');
    expect(describeOutcome(run)).toMatch(why);
  }

  it('pauses at a host that is not enrolled, and continues once it is', async () => {
    const pinned = await readFile(real.knownHostsFile, 'utf8');
    const others = pinned.split('\n').filter((line) => !line.includes('10.0.0.12 '));
    await writeFile(real.knownHostsFile, others.join('\n'));
    expect(describeOutcome(await command(real, 'plan redis'))).toMatch(/haproxy-02.*enroll haproxy-02/);
    run = await real.when(await real.run('operator', 'enroll haproxy-02'), hasStopped);
    const key = await real.fleet.exec('haproxy-02', 'ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub');
    const fingerprint = key.stdout.split(' ')[1] ?? 'none';
    expect(JSON.stringify(run.preview?.changes)).toContain(fingerprint);
    await real.decide('approver', run, 'approve');
    expect(describeOutcome(await real.when(run, hasStopped))).toMatch(/^ok/);
    expect(await readFile(real.knownHostsFile, 'utf8')).toContain('10.0.0.12');
  });

  it('is refused before any change when another program holds a port, and names host, program and fix', async () => {
    // It keeps accepting connections, as the preflight checks connect to the port, too.
    const squat = 'systemd-run --unit=squatter systemd-socket-activate --accept -l 6379 /bin/cat';
    await real.fleet.exec('redis-02', `${squat}; until ss -ltn | grep -q :6379; do :; done`);
    run = await command(real, 'deploy redis');
    expect(describeOutcome(run)).toMatch(/^refused: redis-02: Port 6379 .*systemd-socket.*free the port/);
    for (const host of HOSTS) expect((await real.fleet.exec(host, 'command -v redis-server')).exitCode).not.toBe(0);
    await real.fleet.exec('redis-02', 'systemctl stop squatter');
  });

  it('pauses when somebody has masked a unit', async () => {
    await real.fleet.exec('redis-03', 'systemctl mask redis-sentinel');
    run = await command(real, 'deploy redis');
    expectPaused(/redis-03: redis-sentinel.service is masked/);
    await real.fleet.exec('redis-03', 'systemctl unmask redis-sentinel');
  });

  it('pauses again when a host is down', async () => {
    await real.fleet.kill('redis-03');
    run = await resume(real, run);
    expectPaused(/redis-03 is unreachable/);
    await real.fleet.boot('redis-03');
  });

  it('pauses again when a disk is full', async () => {
    await real.fleet.exec('redis-01', 'mkdir -p /opt/keybuzz');
    await real.fleet.fillDisk('redis-01', '/opt/keybuzz');
    run = await resume(real, run);
    expectPaused(/redis-01: .*disk space for \/opt\/keybuzz/);
    await real.fleet.exec('redis-01', 'umount /opt/keybuzz');
  });

  it('is paused when a host reboots in the middle of its step, and never guesses how it ended', async () => {
    run = await resume(real, run);
    await real.decide('approver', run, 'approve');
    await real.fleet.exec('redis-02', 'until ls /var/lib/keybuzz/runs/*servers*/started >/dev/null 2>&1; do :; done');
    await real.fleet.reboot('redis-02');
    run = await real.when(run, hasStopped);
    expectPaused(/redis-02.*(?:rebooted|restarted)/);
  });

  it('completes on the remaining hosts, though the worker is stopped halfway', async () => {
    const before = await real.starts(['redis-01']);
    await real.decide('operator', run, 'resume');
    // The remaining changes may exceed the approved ones; then it requests a new approval.
    run = await real.when(run, ({ status }) => status === 'waiting-approval' || status === 'running');
    if (run.status === 'waiting-approval') await real.decide('approver', run, 'approve');
    await real.fleet.exec('redis-03', 'until ls /var/lib/keybuzz/runs/*servers*/started >/dev/null 2>&1; do :; done');
    expect(await worker.end('SIGTERM')).toBe(0);
    await real.start('worker');
    run = await real.when(run, hasStopped);
    expect(describeOutcome(run)).toBe(HEALTHY);
    expect(await real.starts(['redis-01'])).toEqual(before);
    const starts = (await real.events(run)).flatMap((event) => (event.type === 'host.started' ? [event] : []));
    expect(starts.map(({ host }) => host).sort()).toEqual([...HOSTS, 'redis-02'].sort());
    expect(await real.askRedis('redis-01', '10.0.0.11', 'ping')).toBe('PONG');
  });

  it("refuses credentials that differ from the running cluster's, and continues with the right ones", async () => {
    const file = join(real.credentialsDirectory, 'redis.env');
    await copyFile(file, `${file}.right`);
    await writeFile(file, (await readFile(file, 'utf8')).replaceAll('canary', 'wrong'), { mode: 0o600 });
    run = await command(real, 'deploy redis');
    expectPaused(/redis-0\d: .*password.*redis\.env/);
    await copyFile(`${file}.right`, file);
    expect((await resume(real, run)).status).not.toBe('paused');
  });
});
