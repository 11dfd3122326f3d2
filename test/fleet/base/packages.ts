import { expect, it } from '@jest/globals';
import type { RunState } from '../../../src/jobs/index.ts';
import { describeLong } from '../../long/options.ts';
import type { BaseDeployment } from './deployment.ts';

const HOST = 'haproxy-01';

/** Starts an apt whose package stays half-configured until a step says that it is waiting. */
const BUSY_APT = `set -e; mkdir -p /run/slow/DEBIAN; cd /run
  printf '%s\\n' 'Package: slow' 'Version: 1' 'Architecture: all' 'Maintainer: nobody' 'Description: none' >slow/DEBIAN/control
  printf '%s\\n' '#!/bin/sh' 'echo >/run/slow.started' \\
    'until grep -rqx "Waiting for another package installation." /var/lib/keybuzz/runs; do sleep 0.2; done' >slow/DEBIAN/postinst
  chmod 0755 slow/DEBIAN slow/DEBIAN/postinst; dpkg-deb --build slow; mkfifo slow.started
  systemd-run apt-get install -qy /run/slow.deb; cat slow.started`;

const approvedPackages = ({ approval }: RunState) =>
  approval?.changes.filter(({ kind }) => kind === 'package').map(({ target, detail }) => `${target} ${detail}`);

/** Tests with the real apt on a host that has its base. `ask` runs a command on a host, and throws if it fails. */
export function describePackages(
  open: () => BaseDeployment,
  ask: (host: string, command: string) => Promise<string>,
): void {
  const readPackageState = (name: string) => ask(HOST, `dpkg-query -W -f '\${db:Status-Status}' ${name}`);

  describeLong('a host with iptables-persistent in place of ufw', () => {
    let paused: RunState;

    it('keeps it when the plan could not show its removal', async () => {
      await ask(HOST, 'DEBIAN_FRONTEND=noninteractive apt-get -qy install iptables-persistent');
      await ask(HOST, 'rm -r /var/lib/apt/lists/*');
      paused = await open().deploy();
      expect(approvedPackages(paused)).toEqual(['ufw newest, predicted']);
      expect(paused.pause?.reason).toContain('would remove iptables-persistent netfilter-persistent');
      expect(await readPackageState('iptables-persistent')).toBe('installed');
    });

    it('removes it after a new approval, once another apt has finished', async () => {
      await ask(HOST, BUSY_APT);
      expect(await readPackageState('slow')).toBe('half-configured');
      const state = await open().resume(paused.runId);
      expect([state.ending?.ending, state.pause]).toEqual(['ok', undefined]);
      expect(approvedPackages(state)).toEqual([
        'ufw newest, predicted',
        'iptables-persistent removed',
        'netfilter-persistent removed',
      ]);
      const states = await Promise.all(['slow', 'ufw', 'iptables-persistent'].map(readPackageState));
      expect(states).toEqual(['installed', 'installed', 'config-files']);
    });
  });
}
