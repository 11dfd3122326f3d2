import { existsSync } from 'node:fs';
import { loadPartialConfig } from '../config/index.ts';
import { readSettings } from '../config/installation.ts';
import { configError, type ValidationError } from '../core/errors.ts';
import type { Finding } from '../terminal/doctor.ts';
import type { Setup } from './context.ts';
import { diagnose } from './doctor.ts';
import { repairHosts } from './hosts.ts';
import { findInventoryFile, repairInventory } from './inventory.ts';
import { repairPolicy, repairSlackIds } from './people.ts';
import { repairRedis, warnOfDebianRedis } from './redis.ts';
import { repairServices, requireValidSettings } from './services.ts';
import { findPath, repairSettings, warnOfIgnoredSettings } from './settings.ts';
import { hasSlack, readGivenToken, repairChannel, repairHetzner, repairSlack } from './tokens.ts';
import { repairImport, repairUsers, repairWorkerFiles } from './users.ts';

interface Step {
  /** Each makes only the changes that are missing. */
  repairs: ((setup: Setup) => Promise<void>)[];
  /** The checks of `doctor` that should pass afterwards. */
  checks: string[];
  /** KeyBuzz can run even if they fail. */
  isOptional?: true;
}

/** Nothing is restarted until all settings have been checked. */
const STEPS: Step[] = [
  {
    repairs: [repairInventory, repairUsers, repairSettings, repairWorkerFiles, repairImport, repairChannel],
    checks: ['settings', 'inventory', 'ssh-key', 'credentials', 'import'],
  },
  { repairs: [repairHosts], checks: ['host-keys', 'ssh-login'], isOptional: true },
  { repairs: [repairPolicy], checks: ['policy'] },
  { repairs: [repairSlack, repairChannel, repairHetzner], checks: ['hetzner'], isOptional: true },
  { repairs: [requireValidSettings, warnOfDebianRedis, repairRedis], checks: ['redis'] },
  // `hello` needs a running bot, which then needs a restart for its channel.
  { repairs: [repairServices, repairSlackIds, repairServices], checks: ['services', 'slack'] },
];

/** What a person would have been asked for, and no option or variable has. */
async function listMissingReports(setup: Setup): Promise<ValidationError[]> {
  const { options, environment } = setup;
  const missing: ValidationError[] = [];
  const need = (where: string, fix: string) => missing.push({ where, what: 'is missing', fix });
  const isGiven = (variable: string) => readGivenToken(environment, variable) !== '';
  const isFirst = !existsSync(findPath('KEYBUZZ_POLICY'));

  if ((await findInventoryFile(setup)) === undefined && !isGiven('HCLOUD_TOKEN')) {
    need('--inventory', 'Name your servers.tsv.');
  }
  if (isFirst && !options.yes) need('--yes', "It lets `setup` add KeyBuzz's SSH key to your hosts.");
  const tokens = ['SLACK_BOT_TOKEN', 'SLACK_APP_TOKEN'];
  if (options.skipsSlack || hasSlack() || !(isFirst || options.slack || tokens.some(isGiven))) return missing;
  const saved = readSettings();
  for (const token of tokens) if (!isGiven(token) && !saved[token]) need(token, 'Set it, or use --no-slack.');
  if (saved.KEYBUZZ_OPS_CHANNEL) return missing;
  if (options.channel === undefined) need('--channel', 'Name the ops channel, or use --no-slack.');
  if (options.people[0]?.slackId === undefined) need('--person', 'Write it as olga:U024BE7LH, or use --no-slack.');
  return missing;
}

/**
 * Makes the missing changes, step by step, and yields `doctor`'s findings after each; none in a dry run. It stops at
 * a failure that KeyBuzz can't run with. Throws KeybuzzError.
 */
export async function* runSetup(setup: Setup): AsyncGenerator<Finding> {
  if (setup.prompts === undefined && !setup.options.isDryRun) {
    const missing = await listMissingReports(setup);
    if (missing.length > 0) throw configError('This unattended setup', 'KEYBUZZ_ANSWERS_MISSING', missing);
  }
  warnOfIgnoredSettings(setup);
  for (const { repairs, checks, isOptional } of STEPS) {
    for (const repair of repairs) await repair(setup);
    if (setup.options.isDryRun) continue;
    const { checks: findings } = await diagnose(loadPartialConfig(readSettings()), checks);
    yield* findings;
    if (!isOptional && findings.some(({ answer }) => answer === 'fail')) return;
  }
}
