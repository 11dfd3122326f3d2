import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RunState } from '../../../src/jobs/index.ts';
import { approveCommand } from '../../../src/presenters/run/plan.ts';
import { newestOfRun } from '../../../src/presenters/run/results.ts';
import { openFleet, type Fleet } from '../host/fleet.ts';
import { initPid } from '../host/host.ts';
import { must } from '../host/process.ts';
import { fleetSettings } from '../host/settings.ts';
import { describeRun, onlySources, sh, STORE, SUCCEEDED } from './backups.ts';

const ROOT = join(import.meta.dirname, '../../..');

export const ORCHESTRATOR = 'install-01';
/** It stands in for a store outside the fleet. */
export const FAR_STORE = 'vault-01';
const FAR_PASSWORD = 'canary/Off@Site%Password';
export const FAR_LOGIN = `OFF_SITE_USER=far\nOFF_SITE_PASSWORD='${FAR_PASSWORD}'`;

export const TOTP_KEY = 'canary-totp-key-'.repeat(2);

const INSTALL = 'apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qqy --no-install-recommends install';

/** So that a test does the same at any time of day. */
const HOLD_TIMERS = `mkdir -p /etc/systemd/system/keybuzz-backup@.timer.d
printf '[Timer]\\nOnCalendar=\\nOnCalendar=2099-01-01\\n' >/etc/systemd/system/keybuzz-backup@.timer.d/test.conf`;

const NEW_HOST_KEY = `cd /etc/ssh; rm ssh_host_ed25519_key
ssh-keygen -q -t ed25519 -N '' -f ssh_host_ed25519_key; systemctl try-restart ssh`;

/** What `git clone` and `npm ci` leave that the program needs. */
const PROGRAM = [
  'dist',
  'src',
  'inventory',
  'package.json',
  'manifest.json',
  ...['ssh2', 'asn1', 'bcrypt-pbkdf', 'safer-buffer', 'tweetnacl'].map((name) => `node_modules/${name}`),
];

export const START_FAR_STORE = `${INSTALL} restic-rest-server
mkdir /srv/far
echo "far:{SHA}$(printf %s '${FAR_PASSWORD}' | openssl sha1 -binary | base64)" >/srv/far/.htpasswd
systemd-run --unit far restic-rest-server --append-only --path /srv/far --listen :8100`;

/** The first block of code in a page of docs/ that contains this text. */
function readBlock(page: string, text: string): string {
  const blocks = readFileSync(join(ROOT, 'docs', page), 'utf8').matchAll(/^```\w*\n(.*?)^```/gms);
  const block = [...blocks].find(([, code]) => code?.includes(text))?.[1];
  if (block === undefined) throw new Error(`No code in ${page} has ${text}.`);
  return block.replaceAll('apt install', INSTALL).replace(/^.*(?:git clone|npm ci).*\n/gm, '');
}

const write = (path: string, text: string) => `cat >${path} <<'END'\n${text.trimEnd()}\nEND`;
const firstDay = (text: string) => readBlock('first-day.md', text);

/** Slack is out of reach, so only the terminal works. One-time codes are off. */
function configure({ sshKeyFile, knownHostsFile }: Fleet, platform: string): string {
  const fillIn = (text: string) =>
    firstDay(text)
      .replace('<password>', 'old')
      .replace('<bot password>', 'bot-password')
      .replace(/<ID.*/, 'C0OPS')
      .replace(/<output.*/, TOTP_KEY)
      .replace(/^HCLOUD.*/m, 'KEYBUZZ_MONITOR=off')
      .replaceAll('…', 'none');
  return [
    fillIn('requirepass'),
    'useradd --system --create-home keybuzz',
    'mkdir -p -m 700 /etc/keybuzz/{credentials,import,ssh} && cd /etc/keybuzz && cp -r /opt/keybuzz-bot/inventory .',
    write('id_ed25519', readFileSync(sshKeyFile, 'utf8')),
    write('ssh/known_hosts', readFileSync(knownHostsFile, 'utf8')),
    write('inventory/policy.yaml', firstDay('self: confirm').replace(/^totp:/m, '#$&')),
    write('inventory/platform.yaml', platform),
    write('keybuzz.env', fillIn('KEYBUZZ_TOTP_KEY=')),
    write('bot.env', fillIn('SLACK_BOT_TOKEN=')),
    write('credentials/backup.env', FAR_LOGIN),
    'chmod 600 credentials/backup.env',
    write('/etc/systemd/system/keybuzz.service', firstDay('cli.js worker')),
    write('/etc/systemd/system/keybuzz-bot.service', firstDay('cli.js bot')),
    write('/usr/local/bin/keybuzz', firstDay('#!/bin/sh')),
    firstDay('chmod 755'),
  ].join('\n');
}

async function prepareHosts(fleet: Fleet): Promise<void> {
  for (const host of [ORCHESTRATOR, STORE]) await sh({ fleet }, host, HOLD_TIMERS);
  const root = `/proc/${initPid(fleetSettings(), ORCHESTRATOR)}/root`;
  await must(['install', process.execPath, `${root}/usr/local/bin/node`]);
  await must(['mkdir', `${root}/opt/keybuzz-bot`]);
  await must(['env', '-C', ROOT, 'cp', '-rL', '--parents', ...PROGRAM, `${root}/opt/keybuzz-bot`]);
}

/** A fleet in which KeyBuzz itself runs on install-01, installed as the docs say. */
export interface Orchestrated {
  fleet: Fleet;
  /** Runs bash on install-01 as root. Returns its output and errors, however it ends. */
  asRoot(script: string, input?: string): Promise<string>;
  /** Types a command as Olga, and approves it. Returns `describeRun`, or the error. */
  type(text: string): Promise<string>;
  /** The same for a command that must end well, with no failed result. */
  succeed(text: string): Promise<void>;
  /** The checks of `status backup` that don't pass: `fail key: …`. */
  listProblems(): Promise<string>;
  /** Gives these hosts an empty disk and a new SSH key. */
  wipe(hosts: string[]): Promise<void>;
  /** Brings KeyBuzz back on an empty install-01, with the commands of docs/backups.md. Returns their output. */
  recover(sheet: string): Promise<string>;
}

function operate(fleet: Fleet): Orchestrated {
  async function asRoot(script: string, input = ''): Promise<string> {
    return (await fleet.exec(ORCHESTRATOR, `set -e; { ${script}\n} 2>&1 <<'INPUT'\n${input}\nINPUT`)).stdout.trim();
  }
  async function run(text: string): Promise<RunState | string> {
    const { stdout } = await fleet.exec(ORCHESTRATOR, `SUDO_USER=olga keybuzz ${text} --json`);
    const { state } = (JSON.parse(stdout) as { reply?: { state?: RunState } }).reply ?? {};
    return state?.status === 'waiting-approval' ? run(approveCommand(state)) : (state ?? stdout);
  }
  async function type(text: string): Promise<string> {
    const result = await run(text);
    return typeof result === 'string' ? result : describeRun(result);
  }
  return {
    fleet,
    asRoot,
    type,
    async succeed(text) {
      const result = await type(text);
      if (!SUCCEEDED.test(result)) throw new Error(`${text}: ${result}`);
    },
    async listProblems() {
      const state = await run('status backup');
      if (typeof state === 'string') return state;
      const problems = newestOfRun(state).results.filter(({ answer }) => answer !== 'pass');
      return problems.map(({ answer, check, text }) => `${answer} ${check}: ${text}`).join('\n');
    },
    async wipe(hosts) {
      await Promise.all(hosts.map((host) => fleet.reset(host).then(() => sh({ fleet }, host, NEW_HOST_KEY))));
    },
    async recover(sheet) {
      await prepareHosts(fleet);
      const script = readBlock('backups.md', 'restore keybuzz').replace(/restore keybuzz$/m, '$& <&3');
      return asRoot(`exec 3<&0 </dev/null\n${script}`, sheet);
    },
  };
}

/** Also boots the backup host and the far store. Backups are not deployed yet. `settings` go into platform.yaml. */
export async function openOrchestrated(hosts: string[], sources: string[], settings = ''): Promise<Orchestrated> {
  const fleet = await openFleet({ hosts: [...new Set([ORCHESTRATOR, STORE, FAR_STORE, ...hosts])], isFresh: true });
  const platform = `${onlySources('keybuzz', ...sources)}  offSite: rest:http://10.0.0.150:8100/copy\n${settings}`;
  await prepareHosts(fleet);
  await Promise.all([
    sh({ fleet }, FAR_STORE, START_FAR_STORE),
    sh({ fleet }, ORCHESTRATOR, configure(fleet, platform)),
  ]);
  return operate(fleet);
}
