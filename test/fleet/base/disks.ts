import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { loadInventory } from '../../../src/inventory/index.ts';
import { listSecrets } from '../../../src/modules/contract/secrets.ts';
import { assembleScript, MODULES } from '../../../src/modules/index.ts';
import { planRequest } from '../../commands/plans.ts';
import { runScript } from '../run-script.ts';
import { detach } from '../volumes/volume.ts';
import type { BaseDeployment } from './deployment.ts';

const HOST = 'redis-01';
const ADDRESS = '10.0.0.123';

/** A deploy script with the inputs of the platform's plan, as if its first host had the address of ours. */
function plannedScript(script: string) {
  const inventory = loadInventory(join(import.meta.dirname, '../../../inventory/servers.tsv'));
  const context = { inventory, modules: MODULES };
  const { plan } = planRequest({ verb: 'deploy', module: script.replace(/\/.*/, '') }, context);
  const step = plan.steps.filter((one) => one.kind === 'script').find((one) => one.script === script);
  const [work] = step?.work ?? [];
  const host = inventory.hosts.find(({ name }) => name === work?.host);
  if (step === undefined || work === undefined || host === undefined) throw new Error(`No step runs ${script}.`);
  const move = (text: string) => text.replaceAll(host.privateIp, ADDRESS);
  const inputs = Object.fromEntries(
    Object.entries(work.inputs).map(([name, value]) => [
      name,
      typeof value === 'string' ? move(value) : value.map(move),
    ]),
  );
  const secrets = Object.fromEntries(
    listSecrets(assembleScript(script).text).map(({ name }) => [name, 'not-a-real-secret']),
  );
  return { address: ADDRESS, script, inputs, secrets };
}

/** Tests of volumes on a host that has its base. `ask` runs a command on a host, and throws if it fails. */
export function describeDisks(
  open: () => BaseDeployment,
  ask: (host: string, command: string) => Promise<string>,
): void {
  const check = (script: string) => runScript(open().fleet, plannedScript(script), 'check');

  describe('volumes', () => {
    beforeEach(() => ask(HOST, 'cp /etc/fstab /run/fstab.before'));
    afterEach(() => ask(HOST, 'cp /run/fstab.before /etc/fstab'));

    it.each([
      ['base/deploy-host.sh', '/var/lib'],
      ['redis/deploy-server.sh', '/opt/keybuzz'],
      ['postgresql/deploy-server.sh', '/opt/keybuzz/postgresql/data'],
      ['mariadb/install-server.sh', '/opt/keybuzz/mariadb/data'],
      ['proxysql/deploy-proxy.sh', '/var/lib/proxysql'],
      ['rabbitmq/deploy-server.sh', '/opt/keybuzz/rabbitmq/data'],
      ['minio/install-server.sh', '/opt/keybuzz/minio/data/drive1'],
      ['k3s/deploy-server.sh', '/opt/keybuzz/k3s/data'],
    ])('%s refuses while %s is not mounted', async (script, point) => {
      await ask(HOST, `echo '/dev/sdb1 ${point}/ ext4 defaults 0 2' >>/etc/fstab`);
      const { exitCode, changes, facts } = await check(script);
      expect(facts.reason).toContain(`${point} is not mounted on ${HOST}`);
      expect([exitCode, changes]).toEqual([69, []]);
    });

    it('accepts the volume once it is mounted', async () => {
      const entry = '/srv/volume /opt/keybuzz/ none bind';
      await ask(HOST, `mkdir -p /srv/volume /opt/keybuzz && echo '${entry}' >>/etc/fstab && mount /opt/keybuzz`);
      const planned = plannedScript('redis/deploy-server.sh');
      const inputs = { ...planned.inputs, PRIMARY: ADDRESS };
      const { exitCode, facts } = await runScript(open().fleet, { ...planned, inputs }, 'check');
      await ask(HOST, 'umount /opt/keybuzz');
      expect([exitCode, facts.reason]).toEqual([0, undefined]);
    });

    it('keeps Docker from starting without its volume, and fails the check `disk`', async () => {
      const directory = '/var/lib/docker';
      await ask(HOST, `systemctl stop docker.socket docker; ${detach(directory)}; systemctl daemon-reload`);
      await expect(ask(HOST, 'systemctl start docker')).rejects.toThrow('A dependency job');
      const disk = (await open().status('base')).find((result) => result.check === 'disk');
      await ask(HOST, `cp /run/fstab.before /etc/fstab; systemctl daemon-reload; systemctl reset-failed`);
      await ask(HOST, `mv -T /srv/volume ${directory} && systemctl start docker`);
      expect(disk).toMatchObject({ answer: 'fail', text: `${directory} is not mounted on ${HOST}` });
    });

    it('fails the check `disk` while a volume is read-only', async () => {
      const entry = 'tmpfs /srv/my\\040data tmpfs size=4k';
      await ask(HOST, `printf '%s\\n' '${entry}' >>/etc/fstab && mount --mkdir -o ro '/srv/my data'`);
      const disk = (await open().status('base')).find((result) => result.check === 'disk');
      await ask(HOST, "umount '/srv/my data'");
      expect(disk).toMatchObject({ answer: 'fail', text: `/srv/my data is read-only (${HOST})` });
    });
  });
}
