import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { describeWith } from '../../helpers/tools.ts';
import { runShell } from '../shell.ts';

const stanza = (name: string, ...fields: string[]): string =>
  [`Package: ${name}`, 'Architecture: all', 'Maintainer: nobody', 'Description: none', ...fields, '\n'].join('\n');

const REPOSITORY = Object.entries({
  ufw: ['Depends: iptables (>= 2)', 'Breaks: iptables-persistent, netfilter-persistent'],
  iptables: [],
  'systemd-timesyncd': ['Conflicts: ntpsec'],
}).map(([name, fields]) => stanza(name, 'Version: 2', `Filename: ${name}.deb`, 'Size: 1', ...fields));

const INSTALLED = 'install ok installed';
const PERSISTENT = { 'iptables-persistent': INSTALLED, 'netfilter-persistent': INSTALLED };
const REMOVED = ['package iptables-persistent removed', 'package netfilter-persistent removed'];
const UFW = 'package ufw newest, predicted';

describeWith('apt-get')('packages, with apt in a directory of its own', () => {
  let root: string;

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'keybuzz-packages-'));
    const directories = ['etc/apt', 'var/lib/apt/lists/partial', 'var/cache/apt/archives/partial'];
    for (const path of [...directories, 'var/lib/dpkg/updates', 'var/lib/dpkg/info']) {
      mkdirSync(join(root, path), { recursive: true });
    }
    writeFileSync(join(root, 'apt.conf'), `Dir "${root}"; Dir::State::status "${root}/var/lib/dpkg/status";\n`);
    writeFileSync(join(root, 'etc/apt/sources.list'), 'deb [trusted=yes] file:/repository ./\n');
    writeFileSync(join(root, 'Packages'), REPOSITORY.join(''));
  });
  afterEach(() => {
    rmSync(root, { recursive: true });
  });

  /** Runs a body on a host with these packages. Calls that would install something are only reported, as facts. */
  function run(mode: 'check' | 'apply', packages: Record<string, string>, body: string) {
    const status = Object.entries(packages).map(([name, state]) => stanza(name, 'Version: 1', `Status: ${state}`));
    writeFileSync(join(root, 'var/lib/dpkg/status'), status.join(''));
    for (const file of Object.keys(packages).flatMap((name) => [`${name}.list`, `${name}.md5sums`])) {
      writeFileSync(join(root, 'var/lib/dpkg/info', file), '');
    }
    const host = `cd ${root}
      export APT_CONFIG=${root}/apt.conf DPKG_ADMINDIR=${root}/var/lib/dpkg
      HOSTNAME=redis-01.keybuzz.io APT_LOCKS=("\${APT_LOCKS[@]/#/${root}}") LIST=var/lib/apt/lists/_repository_._Packages
      apt-get() { case $1 in update) cp Packages "$LIST" ;; install) fact apt "$*" ;; *) command apt-get "$@" ;; esac; }
      dpkg() { if [[ $1 == --audit ]]; then command dpkg "$@"; else fact dpkg "$*"; return "\${DPKG_EXIT:-0}"; fi; }
      lslocks() { echo "\${LOCKED:-}"; }
      lock() { touch "$1"; LOCKED=$1; }
      apt-get update`;
    return runShell(`${host}\n${body}`, { mode, needs: ['lib.sh', 'system.sh'] });
  }

  it.each<[string, Record<string, string>, string, string[]]>([
    ['an installed package', { ufw: INSTALLED }, 'ufw', []],
    ['a package that only waits for a trigger', { ufw: 'install ok triggers-pending\nTriggers-Pending: a' }, 'ufw', []],
    ['a package that was removed but not purged', { ufw: 'deinstall ok config-files' }, 'ufw', [UFW]],
    ['ufw beside iptables-persistent', PERSISTENT, 'ufw', [UFW, ...REMOVED]],
    [
      'systemd-timesyncd beside ntpsec',
      { ntpsec: INSTALLED },
      'systemd-timesyncd',
      ['package systemd-timesyncd newest, predicted', 'package ntpsec removed'],
    ],
  ])('plans %s', async (_, packages, wanted, changes) => {
    const ran = await run('check', packages, `ensure_package ${wanted}`);
    expect([ran.exitCode, ran.changes, ran.facts]).toEqual([0, changes, {}]);
  });

  it('shows the dependencies that apt would install or upgrade', async () => {
    const { diff } = await run('check', { iptables: INSTALLED }, 'ensure_package ufw');
    expect(diff).toEqual(['-iptables 1', '+iptables 2', '+ufw 2']);
  });

  it('refuses a plan that a held package stands in the way of', async () => {
    const ran = await run('check', { 'iptables-persistent': 'hold ok installed' }, 'ensure_package ufw');
    expect(ran.exitCode).toBe(69);
    expect(ran.facts.reason).toMatch(/^Can't install ufw: .*held/i);
  });

  it('says what it does not know while the package lists are empty', async () => {
    const ran = await run('check', { ufw: 'deinstall ok config-files' }, 'rm "$LIST"; ensure_package ufw');
    expect([ran.exitCode, ran.changes]).toEqual([0, [UFW]]);
    expect(ran.diff[0]).toContain('Dependencies are not known yet');
  });

  it('does not refuse a plan because old package lists lack one of the packages', async () => {
    const ran = await run('check', { 'docker-cli': 'deinstall ok config-files' }, 'ensure_packages ufw docker-cli');
    expect(ran.exitCode).toBe(0);
  });

  it('removes what the plan showed', async () => {
    const shown = "KEYBUZZ_REMOVALS='iptables-persistent netfilter-persistent'";
    const ran = await run('apply', PERSISTENT, `${shown}; ensure_package ufw`);
    expect([ran.exitCode, ran.changes.slice(1)]).toEqual([0, REMOVED]);
  });

  it('refuses to remove what the plan did not show', async () => {
    const ran = await run('apply', PERSISTENT, 'KEYBUZZ_REMOVALS=iptables-persistent; ensure_package ufw');
    expect([ran.exitCode, ran.facts.apt]).toEqual([69, undefined]);
    expect(ran.facts.reason).toBe('Installing ufw would remove netfilter-persistent, which the plan did not show.');
  });

  const HALF = { ufw: 'install ok half-configured' };

  it.each(['lib/dpkg/lock-frontend', 'lib/dpkg/lock', 'lib/apt/lists/lock', 'cache/apt/archives/lock'])(
    'gives up when /var/%s stays locked',
    async (path) => {
      const ran = await run('apply', HALF, `lock var/${path}; APT_WAIT_SECONDS=0; ensure_package ufw`);
      expect([ran.exitCode, ran.facts.dpkg, ran.facts.apt]).toEqual([75, undefined, undefined]);
      expect(ran.facts.reason).toBe('Another package installation is still running on redis-01.');
    },
  );

  it('waits for another apt, then installs only what is still missing', async () => {
    const finish = 'sleep() { sed -i s/half-configured/installed/ var/lib/dpkg/status; LOCKED=; }';
    const ran = await run('apply', HALF, `lock var/lib/dpkg/lock-frontend; ${finish}; ensure_packages ufw iptables`);
    expect([ran.exitCode, ran.facts.dpkg]).toEqual([0, undefined]);
    expect(ran.facts.apt).toMatch(/--no-remove iptables$/);
  });

  it('repeats a call that lost the lock to another apt', async () => {
    const loseOnce = 'call() { if [[ ! -e var/lib/dpkg/lock ]]; then lock var/lib/dpkg/lock; return 100; fi; }';
    expect((await run('apply', {}, `${loseOnce}; sleep() { LOCKED=; }; when_apt_is_idle call`)).exitCode).toBe(0);
  });

  it('finishes an interrupted installation first, or says that it could not', async () => {
    expect((await run('apply', HALF, 'ensure_package iptables')).facts.dpkg).toContain('--configure -a');
    const { facts } = await run('apply', HALF, 'DPKG_EXIT=1; ensure_package iptables');
    expect([facts.reason, facts.apt]).toEqual(['Could not finish an earlier package installation.', undefined]);
  });
});
