import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { assembleScript } from '../../../src/modules/index.ts';
import { LAST_LINE } from '../../../src/ssh/index.ts';
import { openFleet, type Fleet } from '../host/fleet.ts';

const host = 'redis-02';
const UNIT = 'keybuzz-drilled.service';
const FILE = `/etc/systemd/system/${UNIT}`;

/** The search for the primary and the wait for the next one are faked; units, systemd and SIGKILL are real. */
const PLAYED = `
node_confirm_choice() { :; }
node_can_leave() { :; }
node_before_stop() { :; }
node_replaced() { fact awaited yes; }
require_service() { use_service 'systemd|${UNIT}|'; }
LEFT_FILE=/dev/null
`;

describe('a drill keeps systemd from restarting what it kills', () => {
  let fleet: Fleet;
  beforeAll(async () => {
    fleet = await openFleet({ hosts: [host], isFresh: true });
  });
  afterAll(async () => {
    await fleet.close();
  });

  const show = async (property: string) =>
    (await fleet.exec(host, `systemctl show -P ${property} ${UNIT}`)).stdout.trim();

  beforeEach(async () => {
    const unit = '[Service]\nExecStart=/bin/sleep infinity\nRestart=always\nRestartSec=100ms\n';
    await fleet.exec(host, `printf '${unit}' >${FILE}; systemctl daemon-reload; systemctl start ${UNIT}`);
    expect(await show('ActiveState')).toBe('active');
  });
  afterEach(async () => {
    const left = `${FILE} ${FILE}.d /run/systemd/system/${UNIT}.d`;
    await fleet.exec(host, `systemctl stop ${UNIT}; rm -rf ${left}; systemctl daemon-reload`);
  });

  /** The drill's script, with the fakes before its last line. */
  async function drill(more = ''): Promise<{ exitCode: number | null; said: string }> {
    const script = assembleScript('redis/drill-server.sh').text.replace(
      LAST_LINE,
      () => `${PLAYED}${more}\n${LAST_LINE}`,
    );
    const ran = await fleet.exec(host, `export KEYBUZZ_MODE=apply HOST=${host} NODE=${host} MODULE=redis\n${script}`);
    return { exitCode: ran.exitCode, said: ran.stdout };
  }

  it('with a drop-in that lasts until the unit is released', async () => {
    expect(await drill()).toMatchObject({
      exitCode: 0,
      said: expect.stringContaining('::fact awaited yes') as unknown,
    });
    expect(await show('ActiveState')).toBe('failed');
    expect([await show('Restart'), await show('NRestarts')]).toEqual(['no', '0']);
    const letGo = assembleScript('redis/recover-server.sh').text.replace(
      LAST_LINE,
      `use_service 'systemd|${UNIT}|'; tell_service allow_restart`,
    );
    await fleet.exec(host, `export KEYBUZZ_MODE=apply HOST=${host} NODE=${host} MODULE=redis\n${letGo}`);
    expect(await show('Restart')).toBe('always');
  });

  it('and kills nothing where another drop-in overrules its own', async () => {
    const pid = await show('MainPID');
    const other = `mkdir -p ${FILE}.d; printf '[Service]\\nRestart=always\\n' >${FILE}.d/zzz-other.conf`;
    await fleet.exec(host, `${other}; systemctl daemon-reload`);
    const { exitCode, said } = await drill();
    expect({ exitCode, said }).toMatchObject({
      exitCode: 1,
      said: expect.stringContaining('was not killed') as unknown,
    });
    expect(await show('MainPID')).toBe(pid);
  });

  it('and fails without waiting for a takeover if the unit is restarted all the same', async () => {
    const { exitCode, said } = await drill('tell_service() { :; }');
    expect({ exitCode, said }).toMatchObject({
      exitCode: 1,
      said: expect.stringContaining('was restarted') as unknown,
    });
    expect(said).not.toContain('awaited');
  });
});
