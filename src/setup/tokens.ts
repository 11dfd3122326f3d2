import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { checkAppToken, checkBotToken, findChannelId } from '../bot/connection/self-check.ts';
import { isReadable, tidy, type Environment } from '../config/environment.ts';
import { loadVariables } from '../config/index.ts';
import { readSettings, SETTINGS_FILES } from '../config/installation.ts';
import { BotVariables, CHANNEL_ID, WorkerVariables } from '../config/variables.ts';
import { ConfigError, KeybuzzError } from '../core/errors.ts';
import { projectFile } from '../core/project-file.ts';
import type { ServerResponse } from '../hetzner/schemas.ts';
import type { Setup } from './context.ts';
import { listServers } from './doctor.ts';
import { GENERATED_DIRECTORY, PUBLIC, readText, saveFile } from './files.ts';
import { saveSettings, wasSkipped } from './settings.ts';

const code = 'KEYBUZZ_CONFIG_INVALID';

/** From the variable, or from the file that `<variable>_FILE` names; empty without both. Throws ConfigError. */
export function readGivenToken(environment: Environment, variable: string): string {
  const file = environment[`${variable}_FILE`];
  if (file === undefined) return tidy(environment[variable] ?? '');
  if (isReadable(file)) return tidy(readFileSync(file, 'utf8'));
  throw new ConfigError(`Can't read ${file}.`, { code, fix: `Correct ${variable}_FILE.` });
}

interface Token {
  variable: string;
  question: string;
  /** Throws KeybuzzError unless the token works. */
  test(settings: Environment): Promise<unknown>;
}

const withToken = ({ environment }: Setup, variable: string, token: string): Environment => ({
  ...environment,
  ...readSettings(),
  [variable]: token,
});

/** A token that works; empty if there is none. A typed one that fails is asked for again, a given one throws. */
async function obtainToken(setup: Setup, wanted: Token): Promise<string> {
  const given = readGivenToken(setup.environment, wanted.variable);
  for (;;) {
    const token = given || ((await setup.prompts?.secret(wanted.question)) ?? '');
    try {
      if (token !== '') await wanted.test(withToken(setup, wanted.variable, token));
      return token;
    } catch (error) {
      if (!(error instanceof KeybuzzError)) throw error;
      const fix = `It was not saved. Check ${wanted.variable}, then try again.`;
      if (given !== '') throw new ConfigError(error.message, { code, fix });
      setup.print(`✗ ${error.message}`);
    }
  }
}

/** A skipped token is only asked for again on request. */
function isWanted(setup: Setup, variable: string, isRequested: boolean): boolean {
  const saved = readSettings()[variable];
  const given = readGivenToken(setup.environment, variable);
  if (!saved) return given !== '' || isRequested || !wasSkipped(variable);
  if (isRequested || (given !== '' && given !== saved)) {
    setup.print(`Kept the saved ${variable}. To replace it, first delete its line in /etc/keybuzz/*.env.`);
  }
  return false;
}

function readServers(settings: Environment): Promise<ServerResponse[]> {
  const schema = WorkerVariables.pick({ HCLOUD_TOKEN: true, HCLOUD_ENDPOINT: true }).required();
  const { HCLOUD_TOKEN, HCLOUD_ENDPOINT } = loadVariables(schema, settings, 'The token');
  return listServers(HCLOUD_TOKEN, HCLOUD_ENDPOINT);
}

const HETZNER: Token = {
  variable: 'HCLOUD_TOKEN',
  question: 'Hetzner API token, read and write (Enter skips)',
  test: readServers,
};

/** The servers of the Hetzner project; undefined without a token. */
export async function findServers(setup: Setup): Promise<ServerResponse[] | undefined> {
  const token = await obtainToken(setup, HETZNER);
  setup.found.hetznerToken = token;
  return token === '' ? undefined : readServers(withToken(setup, HETZNER.variable, token));
}

async function saveTokens({ change }: Setup, file: string, tokens: Environment): Promise<void> {
  const names = Object.keys(tokens).filter((name) => tokens[name] !== '' || !wasSkipped(name));
  if (names.length > 0) await change(`Add ${names.join(' and ')} to ${file}`, () => saveSettings(file, tokens));
}

/** Tests and saves the Hetzner token. */
export async function repairHetzner(setup: Setup): Promise<void> {
  if (!isWanted(setup, HETZNER.variable, setup.options.hetzner)) return;
  const token = setup.found.hetznerToken ?? (await obtainToken(setup, HETZNER));
  await saveTokens(setup, SETTINGS_FILES.worker, { HCLOUD_TOKEN: token });
}

/** The bot token, and where to use it. Throws ConfigError. */
function readBotAccess(settings: Environment) {
  const found = loadVariables(BotVariables.pick({ SLACK_BOT_TOKEN: true, SLACK_API_URL: true }), settings, 'The token');
  return { botToken: found.SLACK_BOT_TOKEN, apiUrl: found.SLACK_API_URL };
}

const SLACK_TOKENS: Token[] = [
  {
    variable: 'SLACK_BOT_TOKEN',
    question: 'Bot token, from "Install App" (Enter skips Slack)',
    test: (settings) => checkBotToken(readBotAccess(settings), undefined),
  },
  {
    variable: 'SLACK_APP_TOKEN',
    question: 'App-level token with connections:write, from "Basic Information"',
    test(settings) {
      const schema = BotVariables.pick({ SLACK_APP_TOKEN: true, SLACK_API_URL: true });
      const found = loadVariables(schema, settings, 'The token');
      return checkAppToken({ appToken: found.SLACK_APP_TOKEN, apiUrl: found.SLACK_API_URL });
    },
  },
];

/** Whether both of Slack's tokens are saved. */
export function hasSlack(): boolean {
  const saved = readSettings();
  return SLACK_TOKENS.every(({ variable }) => Boolean(saved[variable]));
}

const MANIFEST = projectFile('manifest.json');
const readManifest = () => JSON.stringify(JSON.parse(readFileSync(MANIFEST, 'utf8')));

/** Both tokens, or else only what is saved already. */
async function obtainSlackTokens(setup: Setup, wanted: readonly Token[]): Promise<Environment> {
  const skipped = Object.fromEntries(wanted.map(({ variable }) => [variable, '']));
  if (setup.options.skipsSlack) return skipped;
  if (setup.prompts !== undefined) {
    const link = `https://api.slack.com/apps?new_app=1&manifest_json=${encodeURIComponent(readManifest())}`;
    setup.print(`\nCreate the Slack app with this link, and install it to your workspace:\n${link}`);
  }
  const tokens: Environment = {};
  for (const token of wanted) {
    tokens[token.variable] = await obtainToken(setup, token);
    if (tokens[token.variable] === '') return skipped;
  }
  return tokens;
}

/** Tests and saves Slack's tokens. After an upgrade, says if the app needs a new manifest. */
export async function repairSlack(setup: Setup): Promise<void> {
  const missing = SLACK_TOKENS.filter(({ variable }) => !readSettings()[variable]);
  const wanted = SLACK_TOKENS.filter(({ variable }) => isWanted(setup, variable, setup.options.slack));
  if (wanted.length > 0) await saveTokens(setup, SETTINGS_FILES.bot, await obtainSlackTokens(setup, missing));
  if (setup.options.channel !== undefined && !hasSlack())
    setup.print('! `--channel` only applies once Slack is connected.');

  const copy = join(GENERATED_DIRECTORY, 'manifest.json');
  const previous = readText(copy);
  if (!hasSlack() || previous === readManifest()) return;
  if (previous !== undefined) {
    setup.print(`The Slack app has changed. Paste ${MANIFEST} under "App Manifest" on https://api.slack.com/apps.`);
  }
  await setup.change(`Write ${copy}`, () => saveFile(copy, readManifest(), PUBLIC));
}

/** Saves the ID of the ops channel. Throws ConfigError unless the bot is in it. */
export async function saveChannel({ change }: Setup, channel: string): Promise<void> {
  await checkBotToken(readBotAccess(readSettings()), channel);
  await change(`Add KEYBUZZ_OPS_CHANNEL to ${SETTINGS_FILES.bot}`, () =>
    saveSettings(SETTINGS_FILES.bot, { KEYBUZZ_OPS_CHANNEL: channel }),
  );
}

/** Looks up the ops channel that `--channel` or the settings name. */
export async function repairChannel(setup: Setup): Promise<void> {
  const settings = readSettings();
  const channel = setup.options.channel ?? settings.KEYBUZZ_OPS_CHANNEL;
  if (!channel || !hasSlack()) return;
  const id = CHANNEL_ID.test(channel) ? channel : await findChannelId(readBotAccess(settings), channel);
  if (id !== settings.KEYBUZZ_OPS_CHANNEL) await saveChannel(setup, id);
}
