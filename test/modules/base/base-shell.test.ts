import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { describeWith } from '../../helpers/tools.ts';
import { loadFunctions, runShell, type Ran } from '../shell.ts';

/** The status script's own functions, without running it. */
const STATUS = loadFunctions('base/status-host.sh');

const NEEDS = [
  'lib.sh',
  'system.sh',
  'preflight.sh',
  'base/confirm-or-revert.sh',
  'base/sshd.sh',
  'base/firewall.sh',
  'base/host.sh',
  'base/docker.sh',
];

const CONNECTION = "SSH_CONNECTION='10.0.0.250 40000 10.0.0.123 22' PLATFORM_ADDRESSES=(); read_connection";

const hex = (text: string): string => Buffer.from(text).toString('hex');

/** A rule as UFW 0.36.2 writes it to its files. */
const tuple = (rule: string, comment?: string): string =>
  `### tuple ### ${rule} in${comment === undefined ? '' : ` comment=${hex(comment)}`}\n-A ufw-user-input -j ACCEPT\n`;

describe('the shell of base, with fake system programs', () => {
  let directory: string;

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'keybuzz-base-shell-'));
  });
  afterEach(() => {
    rmSync(directory, { recursive: true });
  });

  function write(name: string, text: string): string {
    const path = join(directory, name);
    writeFileSync(path, text);
    return path;
  }

  /** Puts a program of that name first in the path. */
  function fake(name: string, script: string): void {
    chmodSync(write(name, `#!/bin/bash\n${script}\n`), 0o755);
  }

  const run = (body: string, mode: 'check' | 'apply' | 'read' = 'read'): Promise<Ran> =>
    runShell(`${STATUS}\n${body}`, { mode, needs: NEEDS, path: `${directory}:${process.env.PATH ?? ''}` });

  /** The lines that a body printed, without those of the protocol. */
  const printed = async (body: string): Promise<string[]> =>
    (await run(body)).output.split('\n').filter((line) => line !== '' && !line.startsWith('::'));

  describe('comparing rules', () => {
    const compare = (noted: string, wanted: string[]): Promise<string[]> => {
      const file = write('user.rules', `*filter\n${noted}COMMIT\n`);
      return printed(`${CONNECTION}; USER_RULES=${file}; RULES=('${wanted.join("' '")}'); compare_rules`);
    };

    it('adds all of them where UFW has none', async () => {
      expect(await compare('', ['ssh tcp 22 10.0.0.0/16', 'mail tcp 25 any'])).toEqual([
        'add tcp 22 10.0.0.0/16 ssh',
        'add tcp 25 0.0.0.0/0 mail',
      ]);
    });

    it('finds no difference in rules it added before, including ranges and whole networks', async () => {
      const noted = [
        tuple('allow tcp 22 0.0.0.0/0 any 10.0.0.0/16', 'keybuzz:ssh'),
        tuple('allow tcp 2379:2380 0.0.0.0/0 any 10.0.0.0/16', 'keybuzz:k3s'),
        tuple('allow any any 0.0.0.0/0 any 10.42.0.0/16', 'keybuzz:pods'),
        tuple('allow tcp 25 0.0.0.0/0 any 0.0.0.0/0', 'keybuzz:mail'),
      ].join('');
      const wanted = ['ssh tcp 22 10.0.0.0/16', 'k3s tcp 2379:2380 10.0.0.0/16', 'pods any any 10.42.0.0/16'];
      expect(await compare(noted, [...wanted, 'mail tcp 25 any'])).toEqual([]);
    });

    it('removes only our own rules, and accepts an equal rule that is not ours', async () => {
      const noted = [
        tuple('allow tcp 22 0.0.0.0/0 any 10.0.0.0/16', 'by hand'),
        tuple('allow tcp 7777 0.0.0.0/0 any 10.0.0.0/16', 'keybuzz:old'),
        tuple('allow tcp 9100 0.0.0.0/0 any 10.0.0.152'),
        tuple('deny tcp 23 0.0.0.0/0 any 0.0.0.0/0'),
      ].join('');
      expect(await compare(noted, ['ssh tcp 22 10.0.0.0/16'])).toEqual(['delete tcp 7777 10.0.0.0/16 -']);
    });
  });

  it('replaces neither a Docker from another source nor containerd.io', async () => {
    const host =
      'IN_CONTAINER=yes; ensure_packages() { echo "$*"; }; package_version() { [[ $1 != containerd.io ]] || echo 1; }';
    expect((await run(`${host}; has_other_docker() { false; }; require_no_other_runtime`)).exitCode).toBe(69);
    fake('dockerd', '');
    const [packages] = await printed(`${host}; require_no_other_runtime; ensure_base_packages`);
    expect(packages).toMatch(/ ufw .* systemd-resolved$/);
  });

  it("reads the offset from systemd-timesyncd's last answer, whether the clock is fast or slow", async () => {
    fake('dpkg-query', 'exit 1');
    const message = (origin: number, receive: number, transmit: number, destination: number): string =>
      `{"type":"(uuuuittayttttbtt)","data":[0,4,4,2,-24,15869,30533,[185,12,64,1],${origin},${receive},${transmit},${destination},false,12,2310]}`;
    fake('busctl', `echo '${message(1_000_000, 1_850_000, 1_850_100, 1_100_100)}'`);
    expect(await printed('clock_offset; echo')).toEqual(['800']);
    fake('busctl', `echo '${message(2_000_000, 1_450_000, 1_450_000, 2_100_000)}'`);
    expect(await printed('clock_offset; echo')).toEqual(['600']);
  });

  it('reports the time zone by its name in platform.yaml, also if that is a link', async () => {
    fake('readlink', 'case $2 in /etc/localtime | */UTC) echo /usr/share/zoneinfo/Etc/UTC ;; *) echo "$2" ;; esac');
    const report = async (zone: string) =>
      (await run(`IN_CONTAINER=yes TIME_ZONE=${zone}; report_clock`)).facts['clock.zone'];
    expect([await report('UTC'), await report('Europe/Paris')]).toEqual(['UTC', 'Etc/UTC']);
  });

  it("reads chrony's offset where chrony is installed", async () => {
    fake('dpkg-query', "case $* in *chrony*) printf 'installed 4.6' ;; *) exit 1 ;; esac");
    fake(
      'chronyc',
      "echo 'B90C4001,185.12.64.1,3,1764312345.123456789,-0.750123456,0.0,0.0,-1.5,0.0,0.01,0.02,0.001,64.2,Normal'",
    );
    expect(await printed('clock_offset; echo')).toEqual(['750']);
  });

  it('counts pending security updates, and names those that need a rolling update', async () => {
    fake(
      'apt-get',
      `cat <<'END'
Inst libc6 [2.41-12] (2.41-12+deb13u1 Debian-Security:13/stable-security [amd64])
Inst redis-server [5:8.0.2-3] (5:8.0.2-3+deb13u1 Debian-Security:13/stable-security [amd64])
Inst openssl [3.0.13-0ubuntu3] (3.0.13-0ubuntu3.1 Ubuntu:24.04/noble-updates, Ubuntu:24.04/noble-security [amd64])
Inst vim [2:9.1] (2:9.2 Debian:13.2/stable [amd64])
Conf libc6 (2.41-12+deb13u1 Debian-Security:13/stable-security [amd64])
END`,
    );
    const status = write('status', 'Package: libc6\n');
    const note = join(directory, 'note');
    const report = () => run(`APT_CACHE=${note} APT_INPUTS=(${status}); report_updates`);
    const three = { 'updates.security': '3', 'updates.held': 'redis-server' };
    expect((await report()).facts).toMatchObject(three);
    await run(`touch -d '-50 hours' ${note}.since`);
    fake('apt-get', 'true');
    // apt's answer is cached until one of its inputs changes.
    expect((await report()).facts).toMatchObject({ ...three, 'updates.days': '2' });
    writeFileSync(status, 'Package: libc7\n');
    expect((await report()).facts).toMatchObject({ 'updates.security': '0', 'updates.held': '' });
    expect((await report()).facts).toMatchObject({ 'updates.security': '0', 'updates.held': '' });
  });

  it('reports no number of updates when apt fails', async () => {
    fake('apt-get', 'exit 100');
    const { facts } = await run(`APT_CACHE=${join(directory, 'note')} APT_INPUTS=(${directory}/none); report_updates`);
    expect(facts['updates.security']).toBeUndefined();
    expect(facts['updates.lists']).toBeDefined();
  });

  it('plans a restart of systemd-resolved only for other resolvers', async () => {
    fake('systemctl', '');
    const current = `RESOLVER_FILE=${directory}/resolved.conf RESOLVERS=(10.0.0.2); resolver_file >"$RESOLVER_FILE"`;
    const plan = (address: string) =>
      run(`${current}; RESOLVERS=(${address}); ensure_resolver_file; ensure_resolver`, 'check');
    expect((await plan('10.0.0.3')).changes).toContain('service systemd-resolved.service restart');
    expect((await plan('10.0.0.2')).changes).not.toContain('service systemd-resolved.service restart');
  });

  describeWith('jq')('Docker', () => {
    beforeEach(() => {
      fake(
        'systemctl',
        `echo "$*" >>${directory}/asked; case $* in *show*) echo "Sat 2026-01-03 10:00:00 UTC" ;; esac`,
      );
    });

    const deploy = (docker: string): Promise<Ran> => {
      fake('docker', docker);
      const daemon = write('daemon.json', '{"registry-mirrors": ["https://mirror.example"], "log-driver": "local"}');
      const fakes = 'ensure_mode() { :; }; chown() { :; }; ensure_mount_dependency() { :; }';
      return run(`${fakes}; DAEMON=${daemon}; ensure_docker; cat ${daemon}`, 'apply');
    };

    it('keeps the options in daemon.json, adds ours, and is restarted when no container runs', async () => {
      const ran = await deploy('');
      expect(JSON.parse(/^\{[^]*^\}/m.exec(ran.output)?.[0] ?? '')).toEqual({
        'registry-mirrors': ['https://mirror.example'],
        'log-driver': 'json-file',
        'log-opts': { 'max-size': '20m', 'max-file': '3' },
      });
      expect(ran.changes.at(-1)).toBe('service docker.service restart');
    });

    it('has that restart in the plan', async () => {
      fake('docker', '');
      const daemon = write('daemon.json', '{}');
      const { changes } = await run(
        `ensure_mount_dependency() { :; }; DAEMON=${daemon}; touch -d 2026-01-01 ${daemon}; ensure_docker`,
        'check',
      );
      expect(changes.at(-1)).toBe('service docker.service restart');
    });

    it.each([
      ['has containers', 'echo id'],
      ["doesn't respond", 'exit 1'],
    ])('is not restarted when it %s, and reports that', async (_when, docker) => {
      const ran = await deploy(docker);
      expect(ran.facts['docker-restart']).toMatch(
        /^postponed: the host has containers; .* applies after the next restart$/,
      );
      expect(ran.changes.filter((change) => change.startsWith('service'))).toEqual([]);
      expect(readFileSync(join(directory, 'asked'), 'utf8')).not.toContain('restart docker');
    });

    it('accepts a file with the same options in another format', async () => {
      const same = { 'log-opts': { 'max-file': '3', 'max-size': '20m' }, 'log-driver': 'json-file', debug: false };
      const daemon = write('daemon.json', JSON.stringify(same));
      expect(await printed(`DAEMON=${daemon}; if daemon_file_has_options; then echo right; fi`)).toEqual(['right']);
    });
  });
});
