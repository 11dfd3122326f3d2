import { checkMessageBlocks } from '../../sandbox/slack/validation/block-limits.ts';
import type { SlackMessage } from '../../src/bot/views/slack-message.ts';

/** C0 except newline and tab, DEL, C1, and characters that change the text direction or break lines invisibly. */
const CONTROL = /[^\P{Cc}\n\t]|[\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]/u;
/** References that the bot itself creates: times, and Slack users and channels from the policy. */
const OWN_REFERENCES =
  /<!date\^-?\d+\^\{date_short_pretty\} \{time\}\|[0-9TZUC:. +-]+>|<@U0?(?:OPERATOR|APPROVER)>|<#C0OPS>/g;
const LONE_SURROGATE = /\p{Surrogate}/u;

function shown(text: string): string {
  return JSON.stringify(text.length > 300 ? `${text.slice(0, 300)}…` : text);
}

function fail(what: string, text: string): never {
  throw new Error(`${what}: ${shown(text)}`);
}

/** Throws if Slack would render anything but plain text: a mention, a link, or an entity. */
export function assertMrkdwn(text: string): void {
  const rest = text.replace(OWN_REFERENCES, '');
  if (/[<>]/.test(rest)) fail('a reference that is not ours', text);
  if (/&(?!amp;|lt;|gt;)/.test(rest)) fail('a bare ampersand', text);
  if (CONTROL.test(text)) fail('a control character in Slack', text);
  if (LONE_SURROGATE.test(text)) fail('half a character in Slack', text);
}

interface TextObject {
  type?: unknown;
  text?: unknown;
  verbatim?: unknown;
}

/** Throws if a message exceeds Slack's limits, or contains a mention or link that isn't ours. */
export function assertMessage(message: SlackMessage): void {
  checkMessageBlocks(message.blocks, '/blocks');
  assertMrkdwn(message.text);
  JSON.stringify(message.blocks, (_, value: unknown) => {
    const { type, text, verbatim } = (value ?? {}) as TextObject;
    if (typeof text !== 'string') return value;
    assertMrkdwn(text);
    if (type === 'mrkdwn' && verbatim !== true) fail('mrkdwn in which Slack makes links of plain text', text);
    return value;
  });
}

/** Throws if a line contains control characters that a terminal would interpret. */
export function assertTerminal(lines: readonly string[]): void {
  for (const line of lines) {
    if (line.includes('\n')) fail('a line break inside a line', line);
    if (CONTROL.test(line)) fail('a control character in the terminal', line);
  }
}

/** Throws if the text isn't JSON or contains control characters that a terminal would interpret. */
export function assertPrintedJson(json: string): void {
  JSON.parse(json);
  if (CONTROL.test(json)) fail('a control character in JSON', json);
}
