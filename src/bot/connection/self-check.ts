import type { WebClient } from '@slack/web-api';
import { pino } from 'pino';
import type { BotConfig } from '../../config/index.ts';
import { ConfigError } from '../../core/errors.ts';
import type { Secret } from '../../core/secret.ts';
import { boltLogger, createClients } from './clients.ts';
import { classifySlackError, slackError } from './slack-errors.ts';
import { connectionError } from './socket-mode.ts';

/**
 * The scopes that the bot needs, as in manifest.json. It reads histories to find its own message again after an unknown
 * outcome; `groups:` means private channels.
 */
export const NEEDED_SCOPES = [
  'chat:write',
  'commands',
  'app_mentions:read',
  'files:write',
  'channels:read',
  'channels:history',
  'groups:read',
  'groups:history',
] as const;

const TOKEN_FIX = 'Put the Bot User OAuth Token (xoxb-...) of the installed app into SLACK_BOT_TOKEN.';

/** The workspace the bot is installed in. */
export interface Workspace {
  team: string;
  /** Its organization, on Enterprise Grid. */
  enterprise?: string | undefined;
  /** Its URL, with a slash at its end; empty when it isn't known. */
  url: string;
}

/** A person's workspace. On Enterprise Grid, Slack names our organization in some payloads and our workspace in others. */
export function resolveTeam({ team, enterprise }: Workspace, teamId: string): string {
  return teamId === enterprise ? team : teamId;
}

/** The workspace of the token, and what is wrong with the token: refused, or scopes missing. */
interface TokenCheck extends Workspace {
  problems: string[];
}

/** Throws ExternalError when Slack is unavailable. */
async function checkToken(client: WebClient): Promise<TokenCheck> {
  try {
    const answer = await client.auth.test();
    const granted = answer.response_metadata?.scopes;
    // Slack sends x-oauth-scopes with every answer; without it there is nothing to compare.
    const missing = granted === undefined ? [] : NEEDED_SCOPES.filter((scope) => !granted.includes(scope));
    const problem = `The app lacks the scopes ${missing.join(', ')}: add them and reinstall the app to the workspace.`;
    const { team_id: team = '', enterprise_id: enterprise, url = '' } = answer;
    return { problems: missing.length === 0 ? [] : [problem], team, enterprise, url };
  } catch (error) {
    const failure = classifySlackError(error);
    if (failure.kind !== 'refused') throw slackError('respond to auth.test', error);
    return { problems: [`Slack refuses SLACK_BOT_TOKEN (${failure.code}). ${TOKEN_FIX}`], team: '', url: '' };
  }
}

/** What is wrong with the ops channel: unknown, archived, or the bot isn't in it. */
async function checkChannel(client: WebClient, opsChannel: string | undefined): Promise<string[]> {
  if (opsChannel === undefined) return [];
  try {
    const { channel } = await client.conversations.info({ channel: opsChannel });
    if (channel?.is_archived === true) return [`The ops channel ${opsChannel} is archived: set KEYBUZZ_OPS_CHANNEL.`];
    if (channel?.is_member === true) return [];
    return [`The bot is not in the ops channel ${opsChannel}: invite it there.`];
  } catch (error) {
    const failure = classifySlackError(error);
    if (failure.kind !== 'refused') throw slackError('respond to conversations.info', error);
    if (failure.code === 'missing_scope') return [];
    const fix = 'Set KEYBUZZ_OPS_CHANNEL to the ID (C...) of a channel the bot was invited to.';
    return [`Slack does not know the ops channel ${opsChannel} (${failure.code}). ${fix}`];
  }
}

/**
 * Checks the token, its scopes and the ops channel; returns the workspace. Throws one ConfigError with all problems,
 * ExternalError when Slack is unavailable.
 */
export async function checkSlack(client: WebClient, opsChannel: string | undefined): Promise<Workspace> {
  const { problems, ...workspace } = await checkToken(client);
  const isRefused = workspace.team === '';
  if (!isRefused) problems.push(...(await checkChannel(client, opsChannel)));
  if (problems.length === 0) return workspace;
  throw new ConfigError(`The bot can't work in this Slack workspace: ${problems.join(' ')}`, {
    code: 'KEYBUZZ_SLACK_SETUP',
    fix: 'Correct this and start the bot again.',
  });
}

type BotAccess = Pick<BotConfig['slack'], 'botToken' | 'apiUrl'>;

function openClient(token: Secret, apiUrl: string): WebClient {
  return createClients({ token, apiUrl, logger: boltLogger(pino({ level: 'silent' })) }).interactive;
}

/** `checkSlack` for a process other than the bot. */
export async function checkBotToken({ botToken, apiUrl }: BotAccess, opsChannel: string | undefined): Promise<void> {
  await checkSlack(openClient(botToken, apiUrl), opsChannel);
}

/** Throws KeybuzzError unless the token works. It opens no socket, which would take commands from a running bot. */
export async function checkAppToken({ appToken, apiUrl }: Omit<BotConfig['slack'], 'botToken'>): Promise<void> {
  try {
    await openClient(appToken, apiUrl).apps.connections.open();
  } catch (error) {
    throw connectionError(error);
  }
}

/** The ID of `ops` or `#ops`. Throws ConfigError unless the bot is in that channel, ExternalError when Slack fails. */
export async function findChannelId({ botToken, apiUrl }: BotAccess, written: string): Promise<string> {
  const name = written.replace(/^#/, '').toLowerCase();
  const { channels = [] } = await openClient(botToken, apiUrl)
    .users.conversations({ types: 'public_channel,private_channel', limit: 999 })
    .catch((error: unknown) => Promise.reject(slackError('list its channels', error)));
  const id = channels.find((channel) => channel.name === name)?.id;
  if (id !== undefined) return id;
  const fix = 'Type `/invite @KeyBuzz` there, then try again.';
  throw new ConfigError(`KeyBuzz is not in #${name}.`, { code: 'KEYBUZZ_SLACK_SETUP', fix });
}
