import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { DEBIAN } from '../host/settings.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import { command } from '../operator.ts';
import { PROXIES, SERVERS } from '../redis/moves.ts';
import { IMPORTS, startRedis } from '../running/redis-setup.ts';
import { IMAGE, openRunningFleet, type RunningFleet } from '../running/running-fleet.ts';
import { listOldCode, offerUpdates } from './offers.ts';
import { BOOT_ID, listMade, roll, rollWitnessed } from './results.ts';

const MEMBERS = Object.keys({ ...SERVERS, ...PROXIES });
const CONTAINERS = "docker ps --format '{{.Names}}' | sort";

describe('an update of an adopted Redis in containers, beside one without a restart policy', () => {
  let real: RunningFleet;

  const onEach = (script: string) => Promise.all(MEMBERS.map((host) => real.sh(host, script)));

  beforeAll(async () => {
    real = await openRunningFleet(MEMBERS, IMPORTS);
    await startRedis(real);
    await onEach(`docker update --restart no bystander; docker create --name retired ${IMAGE} sleep infinity`);
    await real.sh('haproxy-01', `docker run -d --network none --name ignores-signals ${IMAGE} sleep infinity`);
    for (const verb of ['adopt', 'deploy'])
      expect(describeOutcome(await command(real, `${verb} redis`))).toMatch(/^ok/);
  });

  afterAll(async () => {
    await real.close();
  });

  it.each([
    { how: 'reboots each host', packages: ['containerd', DEBIAN.openssl], isRebooted: true },
    { how: 'restarts Docker', packages: ['containerd'], isRebooted: false },
  ])('$how, loses no write, and leaves the same containers running', async ({ packages, isRebooted }) => {
    await offerUpdates(real.fleet, MEMBERS, packages);
    if (isRebooted) await onEach('touch /run/reboot-required');
    const [containers, boots] = [await onEach(CONTAINERS), await onEach(BOOT_ID)];

    const run = await rollWitnessed(real, 'redis', 'update redis');

    expect((await real.events(run)).filter(({ type }) => type === 'approval.given')).toHaveLength(1);
    expect(await onEach(CONTAINERS)).toEqual(containers);
    expect((await onEach(BOOT_ID)).filter((boot) => boots.includes(boot))).toEqual(isRebooted ? [] : boots);
    expect((await onEach('apt-get -s upgrade')).join()).not.toContain('Inst ');
    expect(listMade(run).filter((change) => change.startsWith('primary'))).toHaveLength(1);
    for (const host of MEMBERS) expect(await listOldCode(real.fleet, host)).toEqual([]);
    expect(real.slack.wire()).toMatch(/rebuild fleet \([\w ]+ days? old\)/);
    expect(describeOutcome(await command(real, 'update redis'))).toBe('ok: Nothing to change.');
  });

  it('does not run a job again that ends during the installation', async () => {
    await real.sh('haproxy-01', `docker run -d --network none --name job ${IMAGE} sleep infinity`);
    const edit = `printf '#!/bin/sh\\ndocker kill job' >DEBIAN/postinst; chmod +x DEBIAN/postinst`;
    await offerUpdates(real.fleet, ['haproxy-01'], ['psmisc'], { edit });
    await roll(real, 'update haproxy-01');
    expect(await real.sh('haproxy-01', CONTAINERS)).not.toContain('job');
  });

  it('lets an adopted container finish saving before a reboot', async () => {
    const slow = `bash -c 'trap "sleep 15; echo saved; exit" TERM; sleep infinity & wait'`;
    await real.sh(
      'haproxy-02',
      `docker run -d --network none --restart unless-stopped --name slow ${IMAGE} ${slow}
      echo 9 docker slow >>/var/lib/keybuzz/services; touch /run/reboot-required`,
    );
    await roll(real, 'update haproxy-02');
    expect(await real.sh('haproxy-02', 'docker logs slow')).toContain('saved');
    expect(await real.sh('haproxy-02', CONTAINERS)).toContain('slow');
  });

  it('refuses a reboot that would delete a container', async () => {
    await real.sh(
      'haproxy-01',
      `docker run -d --rm --network none --name once ${IMAGE} sleep infinity; touch /run/reboot-required`,
    );
    expect(describeOutcome(await command(real, 'update haproxy-01'))).toMatch(/^refused: .*once would delete it/);
  });
});
