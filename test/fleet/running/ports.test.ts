import { readdirSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { loadLibrary, resolveNeeds } from '../../../src/modules/shared/assemble-script.ts';
import { until } from '../host/process.ts';
import { command } from '../operator.ts';
import { DOCKER_RUN, IMAGE, openRunningFleet, type RunningFleet } from './running-fleet.ts';

const UNIT = `[Service]
ExecStart=/usr/bin/docker run --rm --name entry --network host ${IMAGE} redis-server
Restart=always`;

/** A different way to hold port 6379 on each host of Redis. */
const CONTAINERS = {
  'redis-01': `${DOCKER_RUN} --name redis ${IMAGE} redis-server; docker kill redis`,
  'redis-02': `${DOCKER_RUN} --name crashing ${IMAGE} redis-server --no-such-option`,
  'redis-03': `docker run -d --name published -p 6379:6379 ${IMAGE} redis-server`,
  'haproxy-01': `docker run -d --name old -p 6379:80 ${IMAGE} sleep infinity; docker kill old`,
  'haproxy-02': `echo '${UNIT}' >/etc/systemd/system/haproxy-docker.service`,
};

describe('a port that belongs to a container', () => {
  let real: RunningFleet;
  beforeAll(async () => {
    real = await openRunningFleet(Object.keys(CONTAINERS), {});
    await Promise.all(Object.entries(CONTAINERS).map(([host, script]) => real.sh(host, script)));
  });
  afterAll(() => real.close());

  /** Runs shell with the functions that adopt a service, and with those that stop a service. */
  const run = (host: string, body: string) =>
    real.sh(
      host,
      `export KEYBUZZ_MODE=apply\nSECRET_NAMES=()\n${resolveNeeds(['lib.sh', 'services.sh', 'adoption.py'], 'base').map(loadLibrary).join('\n')}\n${body}`,
    );

  const untilListening = (host: string) =>
    until(`${host}: port 6379`, 30_000, async () => (await real.sh(host, 'ss -Hltn sport = 6379')) !== '' || undefined);

  it('is not free when the container is stopped, restarting or published: deploy changes nothing', async () => {
    const { ending, preview } = await command(real, 'deploy redis --override hosts without base');
    expect(ending?.ending).toBe('refused');
    expect(preview?.problems.map(({ reason }) => reason)).toEqual([
      'redis-01: The container redis (exited) may need port 6379.',
      expect.stringMatching(/^redis-02: The container crashing \((restarting|running)\) may need port 6379\.$/),
      'redis-03: Port 6379 is in use by the container published.',
      'haproxy-01: The container old (exited) may need port 6379.',
      'haproxy-02: The container of haproxy-docker.service may need port 6379.',
    ]);
    expect(readdirSync(real.credentialsDirectory)).toEqual(['keybuzz.installation-id']);
  });

  it.each([
    ['redis-03', 'docker start published', 'published'],
    ['haproxy-02', 'systemctl start haproxy-docker', 'haproxy-docker.service'],
  ])('can be killed and started again on %s, but only once it is adopted', async (host, start, service) => {
    await real.sh(host, start);
    await untilListening(host);
    await expect(run(host, 'require_service 6379')).rejects.toThrow('is not adopted');
    await run(
      host,
      'run_python adoption.record adopt 6379; require_service 6379; tell_service forbid_restart; service_kill 6379',
    );
    expect(await run(host, 'start_again 6379 none.service')).toBe(`::change service ${service} start`);
    await untilListening(host);
    await real.expectNoHarm();
  });
});
