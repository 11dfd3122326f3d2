import { DefectError } from '../../core/errors.ts';
import { hashJson } from '../../core/hash.ts';
import { parseJson } from '../../core/json.ts';
import type { LogStore } from './append.ts';
import { readEntries } from './log-entries.ts';

/** An event as written, including fields that only a newer version knows. */
export type WrittenEvent = Record<string, unknown>;

/** Parses an event without validating it; an unreadable one has no fields. */
export function parseWritten(json: string | undefined): WrittenEvent {
  const event = parseJson(json);
  return typeof event === 'object' && event !== null ? (event as WrittenEvent) : {};
}

/** All events of a log as written, not validated: their hashes also cover fields that this version does not know. */
export async function readWritten(store: LogStore, runId: string): Promise<WrittenEvent[]> {
  return (await readEntries(store, runId)).map(({ json }) => parseWritten(json));
}

/** The hash an event should have; undefined for what can't have been written by us. */
function hashOfWritten(open: WrittenEvent): string | undefined {
  try {
    return hashJson(open);
  } catch (error) {
    if (error instanceof DefectError) return undefined;
    throw error;
  }
}

/** Whether an event has the right hash, and follows `before` (undefined: it is the first). */
export function isLinked({ hash, ...open }: WrittenEvent, before: WrittenEvent = { seq: 0, hash: '' }): boolean {
  const isNext = open.seq === Number(before.seq) + 1 && open.previous === before.hash;
  return isNext && hash !== undefined && hash === hashOfWritten(open);
}

/** The position (from 1) of the first event whose hash or link is wrong; undefined: the chain is intact. */
export function firstBrokenEvent(events: readonly WrittenEvent[]): number | undefined {
  const broken = events.findIndex((event, index) => !isLinked(event, events[index - 1]));
  return broken === -1 ? undefined : broken + 1;
}
