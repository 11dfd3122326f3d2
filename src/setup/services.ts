import { existsSync, lstatSync } from 'node:fs';
import { rename, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { loadBotConfig, loadWorkerConfig, type SharedConfig } from '../config/index.ts';
import { readSettingsFile, SETTINGS_FILES } from '../config/installation.ts';
import { ConfigError } from '../core/errors.ts';
import { projectFile } from '../core/project-file.ts';
import { BOT_USER } from '../jobs/store/bot-user.ts';
import { runProgram } from '../process/program.ts';
import type { Setup } from './context.ts';
import { readText } from './files.ts';
import { findPath } from './settings.ts';
import { hasSlack } from './tokens.ts';
import { failedToStart, readUnit, repairBotLimits, repairUnit, repairWorkerLimits, systemctl, UNITS } from './units.ts';
import { WORKER_USER } from './users.ts';

const START_MS = 60_000;
const NOTICE_MS = 10_000;
const POLL_MS = 100;

/** Moves aside the units and the wrapper of an installation from a Git clone. */
async function retireManualInstallation({ change, print }: Setup): Promise<void> {
  const runsClone = (file: string) => readText(file)?.includes('dist/cli.js') === true && lstatSync(file).isFile();
  for (const unit of ['keybuzz', UNITS.bot]) {
    const file = `/etc/systemd/system/${unit}.service`;
    if (!runsClone(file)) continue;
    if (unit !== UNITS.bot && existsSync(`${file}.d`))
      print(`! ${file}.d no longer applies. The unit is now ${UNITS.worker}.`);
    await change(`Stop ${unit}, and move ${file} aside`, async () => {
      await systemctl('disable', '--now', unit);
      await rename(file, `${file}.before-setup`);
      await systemctl('daemon-reload');
    });
  }
  const wrapper = '/usr/local/bin/keybuzz';
  if (!runsClone(wrapper)) return;
  await change(`Move ${wrapper} aside`, async () => {
    await rename(wrapper, `${wrapper}.before-setup`);
    // sudoers may name it.
    await symlink('/usr/bin/keybuzz', wrapper);
  });
  print('! The package replaces your Git clone. If KeyBuzz backs itself up, type `deploy backup` now.');
}

/** Waits until the unit's health endpoint responds with success. Throws ExternalError. */
async function awaitEndpoint({ print }: Setup, unit: string, { http }: SharedConfig, path: string): Promise<void> {
  if (http === undefined) return;
  const url = `http://${http.host.includes(':') ? `[${http.host}]` : http.host}:${http.port}${path}`;
  const signal = AbortSignal.timeout(START_MS);
  const notice = setTimeout(() => print(`Waiting for ${unit}. Its log: journalctl -fu ${unit}`), NOTICE_MS);
  try {
    while ((await fetch(url, { signal }).catch(() => undefined))?.ok !== true) {
      if (signal.aborted || !(await readUnit(unit)).isActive) throw failedToStart(unit);
      await delay(POLL_MS);
    }
  } finally {
    clearTimeout(notice);
  }
}

const loadBot = () => loadBotConfig(readSettingsFile(SETTINGS_FILES.bot));
const loadWorker = () =>
  loadWorkerConfig({ ...readSettingsFile(SETTINGS_FILES.shared), ...readSettingsFile(SETTINGS_FILES.worker) });

/** `setup` itself runs as root, who can read anything. */
async function requireReadable(user: string, file: string, remedy: string): Promise<void> {
  if (!existsSync(file)) return;
  await runProgram('setpriv', ['--reuid', user, '--regid', user, '--init-groups', 'test', '-r', file]).catch(() => {
    const fix = `Run \`${remedy} ${file}\`, check its folder, and try again.`;
    throw new ConfigError(`The user ${user} can't read ${file}.`, { code: 'KEYBUZZ_CONFIG_INVALID', fix });
  });
}

/** Throws ConfigError unless bot and worker would start with their settings. */
export async function requireValidSettings({ options }: Setup): Promise<void> {
  if (options.isDryRun) return;
  const { inventory, policyFile } = loadWorker();
  if (hasSlack()) loadBot();
  for (const file of [findPath('KEYBUZZ_SSH_KEY'), findPath('KEYBUZZ_KNOWN_HOSTS')]) {
    await requireReadable(WORKER_USER, file, `chown ${WORKER_USER}`);
  }
  for (const file of [inventory.file, join(dirname(inventory.file), 'platform.yaml'), policyFile]) {
    for (const user of [WORKER_USER, BOT_USER]) await requireReadable(user, file, 'chmod a+r');
  }
}

/** Runs the worker, and with Slack the bot, with the current program and settings. */
export async function repairServices(setup: Setup): Promise<void> {
  await retireManualInstallation(setup);
  const inventory = findPath('KEYBUZZ_INVENTORY');
  const common = [projectFile('package.json'), inventory, join(dirname(inventory), 'platform.yaml')];
  const { shared, worker, bot } = SETTINGS_FILES;
  const workerLimits = await repairWorkerLimits(setup);
  const botLimits = await repairBotLimits(setup);
  await repairUnit(setup, UNITS.worker, [...common, shared, worker, workerLimits, findPath('KEYBUZZ_SSH_KEY')]);
  if (hasSlack()) await repairUnit(setup, UNITS.bot, [...common, bot, botLimits]);
  if (setup.options.isDryRun) return;
  await awaitEndpoint(setup, UNITS.worker, loadWorker(), '/readyz');
  // Only a person is about to use Slack. An upgrade doesn't wait for it.
  if (hasSlack())
    await awaitEndpoint(setup, UNITS.bot, loadBot(), setup.prompts === undefined ? '/healthz' : '/readyz');
}
