import { readFileSync } from 'node:fs';
import { describe, expect, it } from '@jest/globals';
import { NEEDED_SCOPES } from '../../src/bot/connection/self-check.ts';
import { SLASH_COMMAND } from '../../src/bot/listeners/index.ts';
import { SlackManifest } from '../helpers/slack/manifest-schema.ts';

type Json = Record<string, unknown>;

const given = JSON.parse(readFileSync(new URL('../../manifest.json', import.meta.url), 'utf8')) as Json;

/** Replaces what is at a path. */
function changed(manifest: Json, path: string, value: unknown): Json {
  const [name = '', ...rest] = path.split('.');
  if (rest.length === 0) return { ...manifest, [name]: value };
  return { ...manifest, [name]: changed(manifest[name] as Json, rest.join('.'), value) };
}

describe('manifest.json', () => {
  const manifest = SlackManifest.parse(given);

  it('requests exactly the scopes that the bot checks at its start', () => {
    expect([...(manifest.oauth_config?.scopes.bot ?? [])].sort()).toEqual([...NEEDED_SCOPES].sort());
  });

  it('has the command and the events that the bot listens to', () => {
    expect(manifest.features?.slash_commands?.map(({ command }) => command)).toEqual([SLASH_COMMAND]);
    const heard = ['index', 'mentions', 'home'].flatMap((file) => {
      const source = readFileSync(new URL(`../../src/bot/listeners/${file}.ts`, import.meta.url), 'utf8');
      return [...source.matchAll(/app\.event\('(\w+)'/g)].map(([, event]) => event);
    });
    expect([...(manifest.settings?.event_subscriptions?.bot_events ?? [])].sort()).toEqual(heard.sort());
  });
});

describe('what Slack would refuse', () => {
  it.each([
    ['a name that is too long', 'display_information.name', 'x'.repeat(36)],
    ['an empty description', 'display_information.description', ''],
    ['a command without its slash', 'features.slash_commands', [{ command: 'keybuzz', description: 'x' }]],
    ['51 commands', 'features.slash_commands', Array(51).fill({ command: '/x', description: 'x' })],
    ['a field nobody knows', 'settings.socket_mode', true],
    ['an event twice', 'settings.event_subscriptions', { bot_events: ['app_mention', 'app_mention'] }],
  ])('is found here: %s', (_what, path, value) => {
    expect(SlackManifest.safeParse(changed(given, path, value)).success).toBe(false);
  });
});
