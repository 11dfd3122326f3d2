import { RefusedError } from '../../core/errors.ts';
import { sha256 } from '../../core/hash.ts';
import type { Interaction } from '../../jobs/index.ts';
import type { MonitoredEngine } from '../../monitoring/index.ts';
import type { Reply } from '../../presenters/reply.ts';
import { slackRefusal } from '../connection/slack-errors.ts';
import { line, section } from '../views/mrkdwn.ts';
import {
  deliverOnce,
  postedTs,
  postOnce,
  type PostingParts,
  type PostResult,
  type Sent,
  type MessageRefFields,
} from './messages.ts';

export interface ExportParts extends Omit<PostingParts, 'engine' | 'opsChannel'> {
  engine: Pick<MonitoredEngine, 'alerts'>;
  signal: AbortSignal;
}

type Export = Extract<Reply, { kind: 'audit-export' }>;

/** If the answer to an upload was lost, the file has this long to appear before it is uploaded again. */
const SETTLE_MS = 10_000;

/** Repeats it until Slack accepts it. Throws RefusedError for a refusal, ExternalError for an unknown outcome. */
async function untilPosted({ clock, signal }: ExportParts, attempt: () => Promise<PostResult>): Promise<Sent> {
  for (;;) {
    const result = await attempt();
    if (result.kind === 'posted') return result;
    if (result.kind === 'refused') throw slackRefusal('post the export', result.code);
    await clock.sleep(result.waitMs, signal);
    signal.throwIfAborted();
  }
}

/**
 * Uploads an export into the thread where it was requested, or else into a new one that names the requester. Repeated
 * deliveries of the interaction upload it only once. Throws RefusedError where the bot can't post.
 */
async function upload(
  parts: ExportParts,
  { key, channel: where, thread, userId }: Pick<Interaction, 'key' | 'channel' | 'thread' | 'userId'>,
  reply: Export,
): Promise<void> {
  const { title, lines } = reply;
  const id = `audit-${sha256(`${key} ${where}`).slice(0, 16)}`;
  const { messageRefs: store } = parts.engine.alerts;
  const posting: PostingParts = { ...parts, engine: { messageRefs: store } };
  const messageRefs: MessageRefFields = await store.load(id);
  let channel = messageRefs.channel ?? where;
  let threadTs = thread ?? messageRefs.thread;
  if (threadTs === undefined) {
    const text = `Audit log export for <@${userId}>`;
    const message = { text, blocks: [section(text)] };
    const request = { runId: id, slot: 'root', key: 'root', channel, threadTs: undefined, isUrgent: true, message };
    ({ channel, ts: threadTs } = await untilPosted(parts, () => postOnce(posting, messageRefs, request)));
    await store.save(id, { channel, thread: threadTs });
  }
  if (postedTs(messageRefs.file) !== undefined) return;
  const name = `${id}.jsonl`;
  const place = { channel_id: channel, thread_ts: threadTs, filename: name, title: line(title, 200) };
  const file = Buffer.from(`${lines.join('\n')}\n`, 'utf8');
  const { ts } = await untilPosted(parts, () =>
    deliverOnce(posting, messageRefs, {
      runId: id,
      slot: 'file',
      channel,
      threadTs,
      isUrgent: false,
      settleMs: SETTLE_MS,
      isIt: ({ files = [] }) => files.some((one) => one.name === name),
      send: async () => {
        await parts.clients.posting.filesUploadV2({ ...place, file });
        return { channel, ts: 'uploaded', threadTs };
      },
    }),
  );
  await store.save(id, { file: ts });
}

/** Delivers an export where it was requested, or else in a direct message. Throws RefusedError if Slack refuses both. */
export async function putExport(parts: ExportParts, interaction: Interaction, reply: Export): Promise<void> {
  try {
    await upload(parts, interaction, reply);
  } catch (error) {
    if (!(error instanceof RefusedError)) throw error;
    const { key, userId } = interaction;
    await upload(parts, { key, userId, channel: userId }, reply);
  }
}
