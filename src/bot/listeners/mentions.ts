import type { App } from '@slack/bolt';
import * as z from 'zod';
import { ExternalError } from '../../core/errors.ts';
import type { Interaction } from '../../jobs/index.ts';
import { quoted } from '../../presenters/message/rich-text.ts';
import { NOT_RECORDED } from '../connection/acks.ts';
import { deliverNow } from '../delivery/deliver.ts';
import { type ListenerContext, persistInteraction } from './persist-interaction.ts';

/** An `app_mention` event in its envelope. */
const Mention = z.object({
  event_id: z.string().min(1),
  team_id: z.string().default(''),
  event: z.object({
    /** The author's user ID. It is missing if no person has written the message. */
    user: z.string().optional(),
    bot_id: z.string().optional(),
    subtype: z.string().optional(),
    edited: z.unknown().optional(),
    text: z.string(),
    channel: z.string(),
    ts: z.string(),
    thread_ts: z.string().optional(),
    /** The author's workspace. In a shared channel, it may differ from the bot's workspace. */
    user_team: z.string().optional(),
    team: z.string().optional(),
  }),
});
type Mention = z.infer<typeof Mention>;

/**
 * Matches a message that addresses a user, such as `<@U0KEYBUZZ> status`, `<@U0KEYBUZZ|keybuzz>: status` or
 * `*<@U0KEYBUZZ> status*`. It doesn't match a message that is quoted or struck out.
 */
const ADDRESSED = /^([`*_]*)\s*<@([UW][A-Z0-9]{2,20})(?:\|[^<>]*)?>(?:[,:]?([`*_]+)(?=[\s,:]|$))?[\s,:]*/;

/**
 * Returns the command in a message that begins with the bot's name. Returns undefined if the message only mentions the
 * bot.
 */
function commandIn({ event }: Mention, botUserId: string): string | undefined {
  const text = event.text.replace(/\p{Cf}/gu, '').trim();
  const [address = '', opened = '', id, closed = ''] = ADDRESSED.exec(text) ?? [];
  if (id !== botUserId) return undefined;
  // Formatting that goes on after our name belongs to the command.
  const marks = opened === '' ? closed : opened.slice(0, opened.length - closed.length);
  return marks + text.slice(address.length) || 'help';
}

/**
 * True for a new message from a person. An edited message arrives again with another event ID, and must not run again.
 */
function isNewFromPerson({ event: { user, bot_id, subtype, edited } }: Mention): boolean {
  const isBot = user === undefined || bot_id !== undefined || subtype === 'bot_message';
  return !isBot && edited === undefined && subtype !== 'message_changed';
}

/** Sends a reply that only the author of the mention sees. */
async function reply(context: ListenerContext, { event }: Mention, text: string): Promise<void> {
  const { channel, user = '', thread_ts: threadTs } = event;
  await deliverNow(context, [{ kind: 'ephemeral', channel, user, threadTs }], { title: quoted(text) }).catch(
    (err: unknown) => context.logger.warn({ err, user }, 'could not answer a mention'),
  );
}

const LATER = 'Your message is delivered again within minutes. Check `runs` before you repeat it.';

/**
 * Stores the command of a mention. If that fails, it throws ExternalError, and Slack delivers the event again. The
 * event's ID ensures that the command is stored only once.
 */
async function recordMention(
  parts: ListenerContext,
  mention: Mention,
  given: { text: string; isRetry: boolean },
): Promise<void> {
  const { event, event_id: key, team_id } = mention;
  // Everyone may read the answer, in the thread of the question.
  const { channel, user: userId = '', ts, thread_ts: thread = ts } = event;
  const teamId = event.user_team ?? event.team ?? team_id;
  // Slack delivers an event again for minutes. The `ts` of a message is its time, in seconds since the epoch.
  const typed = given.isRetry ? { typedAtMs: Number(ts) * 1000 } : {};
  const interaction: Interaction = { key, userId, teamId, channel, thread, text: given.text, ...typed };
  const failure = await persistInteraction(parts, interaction);
  if (failure === undefined) return;
  const cause = failure.isRedisReply === true ? failure.text : "KeyBuzz can't reach its database.";
  if (!given.isRetry) void reply(parts, mention, `${cause} ${LATER}`);
  throw new ExternalError('A mention was not recorded.', {
    code: NOT_RECORDED,
    fix: "Check the bot's Redis. Slack will deliver the event again.",
  });
}

/** Listens to `@KeyBuzz <command>`. The answer and the run's report go to the thread of the mention. */
export function listenToMentions(app: App, parts: ListenerContext): void {
  app.event('app_mention', async ({ body, context }) => {
    const parsed = Mention.safeParse(body);
    if (!parsed.success) {
      parts.logger.warn(
        { issues: parsed.error.issues.map(({ path }) => path.join('.')) },
        'a mention of no known shape',
      );
      return;
    }
    if (!isNewFromPerson(parsed.data)) return;
    const text = commandIn(parsed.data, context.botUserId ?? '');
    if (text !== undefined) {
      await recordMention(parts, parsed.data, { text, isRetry: (context.retryNum ?? 0) > 0 });
      return;
    }
    await reply(parts, parsed.data, 'Start with my name: `@KeyBuzz status redis`');
  });
}
