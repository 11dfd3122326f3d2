import { ExternalError } from '../../core/errors.ts';
import type { Engine } from '../../jobs/index.ts';
import { slackMessage } from '../views/slack-message.ts';
import { GONE } from '../connection/slack-errors.ts';
import type { TextFile } from './attachments.ts';
import {
  claim,
  deliverOnce,
  editMessage,
  find,
  fingerprint,
  postedTs,
  postOnce,
  type EditingParts,
  type Found,
  type MessageRefFields,
  type PostingParts,
  type PostResult,
  type Sent,
} from './messages.ts';
import type { Note } from './run-thread.ts';

/** Slack shows a file in its thread only some time after the upload: until then it may be missing there. */
const SETTLE_MS = 15_000;
/** Uploads go to another host than all other calls, and a proxy may block that one for good. */
const TRIES_MAX = 4;

/** The thread of a run or alert, and what is remembered of it. */
export interface NotePlace {
  parts: PostingParts & EditingParts & { engine: Pick<Engine, 'output' | 'messageRefs'>; signal: AbortSignal };
  /** The id of the run or alert. */
  about: string;
  messageRefs: MessageRefFields;
  save: (fields: MessageRefFields) => Promise<void>;
  channel: string;
  threadTs: string;
}

/** The fields of one note in the message refs. */
const nameFields = ({ key }: Pick<Note, 'key'>) => ({
  slot: `note-${key}`,
  shown: `shown-${key}`,
  tries: `tries-${key}`,
});

/** True when the thread has any version of this note. */
export function isPosted(messageRefs: MessageRefFields, note: Pick<Note, 'key'>): boolean {
  return postedTs(messageRefs[nameFields(note).slot]) !== undefined;
}

/** True when the thread lacks this note, or shows an older version. */
export function isDue(messageRefs: MessageRefFields, note: Note): boolean {
  const { shown } = nameFields(note);
  return !isPosted(messageRefs, note) || messageRefs[shown] !== fingerprint(slackMessage(note.message));
}

const hasFile =
  (file: TextFile) =>
  ({ files = [] }: Found): boolean =>
    files.some(({ name }) => name === file.name);

/** How long the next message waits for a file to appear, and how often it looks. */
const APPEARS_MS = 10_000;
const LOOK_MS = 1000;

/** Waits until the thread shows the file: the next message may ask people about it. */
async function awaitFile({ parts }: NotePlace, { channel, threadTs }: Sent, file: TextFile): Promise<void> {
  const { clock, signal } = parts;
  const sinceMs = clock.nowMs();
  const isShown = async () => (await find(parts, { channel, threadTs, isIt: hasFile(file) }, sinceMs)) !== undefined;
  while (!signal.aborted && clock.nowMs() < sinceMs + APPEARS_MS && !(await isShown())) {
    await clock.sleep(LOOK_MS, signal);
  }
}

/** Uploads the file with the message as its comment. The SDK must not retry this: its last call makes the file appear. */
async function upload(place: NotePlace, note: Note, file: TextFile): Promise<PostResult> {
  const { parts, about, messageRefs, save, channel, threadTs } = place;
  const { tries } = nameFields(note);
  const { blocks } = slackMessage(note.message);
  return deliverOnce(parts, messageRefs, {
    runId: about,
    slot: nameFields(note).slot,
    channel,
    threadTs,
    isUrgent: true,
    settleMs: SETTLE_MS,
    isIt: hasFile(file),
    async send(thread) {
      await save({ [tries]: String(Number(messageRefs[tries] ?? '0') + 1) });
      const answer = await parts.clients.posting.filesUploadV2({
        ...(thread === undefined ? { channel_id: channel } : { channel_id: channel, thread_ts: thread }),
        filename: file.name,
        title: file.name,
        blocks,
        file: Buffer.from(await file.read(parts.engine), 'utf8'),
      });
      const [{ files = [] } = {}] = answer.files;
      return { channel, ts: files[0]?.id ?? 'uploaded', threadTs: thread };
    },
  });
}

/** The same, but undefined when the message should go without its file: Slack refuses it, or it never gets through. */
async function uploadOrGiveUp(place: NotePlace, note: Note, file: TextFile): Promise<PostResult | undefined> {
  const { messageRefs, save } = place;
  const { slot, tries } = nameFields(note);
  const isGivenUp = () => Number(messageRefs[tries] ?? '0') >= TRIES_MAX;
  if (isGivenUp()) return undefined;
  try {
    const result = await upload(place, note, file);
    if (result.kind !== 'refused') return result;
  } catch (error) {
    if (!(error instanceof ExternalError) || !isGivenUp()) throw error;
  }
  await save({ [slot]: '', [tries]: String(TRIES_MAX) });
  return undefined;
}

/** Posts a note exactly once, or brings it up to date. One that was deleted is posted again when it has changed. */
export async function putNote(place: NotePlace, note: Note): Promise<PostResult> {
  const { parts, about, messageRefs, save, channel, threadTs } = place;
  const { slot, shown } = nameFields(note);
  const message = slackMessage(note.message);
  const ts = postedTs(messageRefs[slot]);
  if (ts !== undefined) {
    // A file's comment can't be edited; it never needs to be.
    const edited =
      note.file === undefined
        ? await editMessage(parts, { channel, ts, isUrgent: true, message, about })
        : { kind: 'edited' as const };
    if (edited.kind === 'edited') {
      await save({ [shown]: fingerprint(message) });
      return { kind: 'posted', channel, ts, threadTs, isFound: true };
    }
    if (edited.kind === 'wait' || !GONE.has(edited.code)) return edited;
    await claim(parts, messageRefs, { runId: about, slot, value: '' });
  }
  const uploaded = note.file === undefined ? undefined : await uploadOrGiveUp(place, note, note.file);
  const request = { runId: about, slot, key: slot, channel, threadTs, isUrgent: true, message };
  const result = uploaded ?? (await postOnce(parts, messageRefs, { ...request, isBroadcast: note.isBroadcast }));
  if (result.kind === 'posted') await save({ [slot]: result.ts, [shown]: result.isFound ? '' : fingerprint(message) });
  if (note.file !== undefined && uploaded?.kind === 'posted') await awaitFile(place, uploaded, note.file);
  return result;
}
