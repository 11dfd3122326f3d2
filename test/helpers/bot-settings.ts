import type { SlackSandbox } from '../../sandbox/slack/index.ts';
import { SLACK_LIMITS, type RateLimitSettings } from '../../src/bot/connection/rate-limits.ts';
import type { BotConfig } from '../../src/config/index.ts';
import { Secret } from '../../src/core/secret.ts';

/** Effectively no rate limits, for tests that aren't about them. The Slack sandbox doesn't limit by default either. */
export const NO_LIMITS: RateLimitSettings = {
  ...SLACK_LIMITS,
  editsPerMinute: 10_000,
  burstEdits: 10_000,
  editSpacingMs: 1,
  postSpacingMs: 1,
  burstMs: 1,
};

/** The configuration of a bot in this workspace, with #ops as its ops channel. */
export function buildBotConfig({
  botToken,
  appToken,
  apiUrl,
}: Pick<SlackSandbox, 'botToken' | 'appToken' | 'apiUrl'>): Pick<BotConfig, 'opsChannel' | 'slack'> {
  return {
    opsChannel: 'C0OPS',
    slack: {
      botToken: new Secret('SLACK_BOT_TOKEN', botToken),
      appToken: new Secret('SLACK_APP_TOKEN', appToken),
      apiUrl,
    },
  };
}
