import { join } from 'node:path';
import { viewRun } from '../../../src/commands/index.ts';
import type { RunState } from '../../../src/jobs/index.ts';
import { approveCommand } from '../../../src/presenters/run/plan.ts';
import { newestOfRun } from '../../../src/presenters/run/results.ts';
import { read, readBlock } from '../../docs/markdown.ts';
import { openFleet, type Fleet } from '../host/fleet.ts';
import { APT_INSTALL, deliverPackage, FOUND_INVENTORY, prepareBastion, write } from '../package/bastion.ts';
import { describeRun, flipBit, onlySources, sh, STORE, SUCCEEDED } from './backups.ts';

export const ORCHESTRATOR = 'install-01';
/** It stands in for a store outside the fleet. */
export const OFF_SITE_STORE = 'vault-01';
const OFF_SITE_PASSWORD = 'canary/Off@Site%Password';
export const OFF_SITE_LOGIN = `OFF_SITE_USER=far\nOFF_SITE_PASSWORD='${OFF_SITE_PASSWORD}'`;

const INSTALL = `apt-get -qq update && ${APT_INSTALL}`;

/** So that a test does the same at any time of day. */
const HOLD_TIMERS = `mkdir -p /etc/systemd/system/keybuzz-backup@.timer.d
printf '[Timer]\\nOnCalendar=\\nOnCalendar=2099-01-01\\n' >/etc/systemd/system/keybuzz-backup@.timer.d/test.conf`;

const NEW_HOST_KEY = `cd /etc/ssh; rm ssh_host_ed25519_key
ssh-keygen -q -t ed25519 -N '' -f ssh_host_ed25519_key; systemctl try-restart ssh`;

export const START_OFF_SITE_STORE = `${INSTALL} restic-rest-server
mkdir /srv/far
echo "far:{SHA}$(printf %s '${OFF_SITE_PASSWORD}' | openssl sha1 -binary | base64)" >/srv/far/.htpasswd
systemd-run --unit far restic-rest-server --append-only --path /srv/far --listen :8100`;

/** Slack is out of reach, so the bot only waits for it. One-time codes and the monitor are off. */
function install(fleet: Fleet, platform: string): string {
  const hosts = fleet.hosts.map(({ name }) => name);
  return [
    prepareBastion(fleet, hosts),
    write(FOUND_INVENTORY, read('inventory/servers.tsv')),
    write(join(FOUND_INVENTORY, '../platform.yaml'), platform),
    `${APT_INSTALL} /srv/keybuzz_*.deb`,
    // It fails for the hosts that aren't booted.
    'SUDO_USER=olga keybuzz setup --yes --no-slack || systemctl is-active keybuzz-worker',
    'cd /etc/keybuzz',
    "sed -i 's/^totp:/#&/' inventory/policy.yaml",
    'echo KEYBUZZ_MONITOR=off >>worker.env',
    "printf 'SLACK_BOT_TOKEN=xoxb-none\\nSLACK_APP_TOKEN=xapp-none\\nKEYBUZZ_OPS_CHANNEL=C0OPS\\n' >>bot.env",
    write('credentials/backup.env', OFF_SITE_LOGIN, '600'),
    'chown keybuzz: credentials/backup.env',
    'systemctl restart keybuzz-worker; systemctl enable --now keybuzz-bot',
  ].join('\n');
}

async function prepareHosts(fleet: Fleet): Promise<void> {
  for (const host of [ORCHESTRATOR, STORE]) await sh({ fleet }, host, HOLD_TIMERS);
  await deliverPackage();
}

/** A fleet in which KeyBuzz itself runs on install-01, installed as the docs say. */
export interface Orchestrated {
  fleet: Fleet;
  /** Runs bash on install-01 as root. Returns its output and errors, however it ends. */
  asRoot(script: string, input?: string): Promise<string>;
  /** Types a command as Olga, and approves it. Returns its run, or the error. */
  run(text: string): Promise<RunState | string>;
  /** The same, with `describeRun`. */
  type(text: string): Promise<string>;
  /** The same for a command that must end well, with no failed result. */
  succeed(text: string): Promise<void>;
  /** The checks of `status backup` that don't pass: `fail key: …`. */
  listProblems(): Promise<string>;
  /** Gives these hosts an empty disk and a new host key, and lets KeyBuzz's key log in. */
  wipe(hosts: string[]): Promise<void>;
  /** Brings KeyBuzz back on an empty install-01, with the commands of docs/restore/everything.md. Returns their output. */
  recover(sheet: string): Promise<string>;
}

/** For a fleet whose install-01 has KeyBuzz, or is about to get it. */
export function operate(fleet: Fleet): Orchestrated {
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
    run,
    type,
    async succeed(text) {
      const result = await type(text);
      if (!SUCCEEDED.test(result)) throw new Error(`${text}: ${result}`);
    },
    async listProblems() {
      const state = await run('status backup');
      if (typeof state === 'string') return state;
      const problems = newestOfRun(viewRun(state)).filter(({ answer }) => answer !== 'pass');
      return problems.map(({ answer, check, text }) => `${answer} ${check}: ${text}`).join('\n');
    },
    async wipe(hosts) {
      const key = await asRoot('cat /etc/keybuzz/id_ed25519.pub');
      const script = `${NEW_HOST_KEY}\necho '${key}' >>/root/.ssh/authorized_keys`;
      await Promise.all(hosts.map((host) => fleet.reset(host).then(() => sh({ fleet }, host, script))));
    },
    async recover(sheet) {
      await prepareHosts(fleet);
      const script = readBlock('restore/everything.md', 'restore keybuzz')
        .replace('apt install', INSTALL)
        .replace(/restore keybuzz$/m, '$& <&3');
      return asRoot(`cd /srv; exec 3<&0 </dev/null\n${script}`, sheet);
    },
  };
}

/** Also boots the backup host and the off-site store. Backups are not deployed yet. `settings` go into platform.yaml. */
export async function openOrchestrated(hosts: string[], sources: string[], settings = ''): Promise<Orchestrated> {
  const fleet = await openFleet({
    hosts: [...new Set([ORCHESTRATOR, STORE, OFF_SITE_STORE, ...hosts])],
    isFresh: true,
  });
  const platform = `${onlySources('keybuzz', ...sources)}  offSite: rest:http://10.0.0.150:8100/copy\n${settings}`;
  await prepareHosts(fleet);
  await Promise.all([
    sh({ fleet }, OFF_SITE_STORE, START_OFF_SITE_STORE),
    sh({ fleet }, ORCHESTRATOR, install(fleet, platform)),
  ]);
  return operate(fleet);
}

/** The key of the off-site copy, as a variable for restic. */
export const readOffSiteKey = (sheet: string): string => sheet.match(/^RESTIC_PASSWORD=.*/gm)?.at(-1) ?? '';

/** Flips a bit in the pack of the off-site copy that has this file of the backup volume. Returns a function that flips it back. */
export async function damageOffSite(real: Orchestrated, sheet: string, path: string): Promise<() => Promise<unknown>> {
  const login = sheet.slice(sheet.indexOf('[off-site]')).split('\n').slice(1).join(' ');
  const locate = `export ${login}\npython3 - /${path} <<'END'\n${read('test/fleet/backup/locate-blob.py')}END`;
  const [pack, offset] = (await sh(real, STORE, locate)).split(' ');
  const flip = () => sh(real, OFF_SITE_STORE, flipBit(`/srv/far/copy/${pack}`, Number(offset)));
  await flip();
  return flip;
}
