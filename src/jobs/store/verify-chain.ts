import { DefectError } from '../../core/errors.ts';
import { hashJson } from '../../core/hash.ts';
import type { LogStore } from './append.ts';
import { createKeys } from './keys.ts';
import { withRedisErrors } from './redis.ts';

/** Parses JSON from Redis; undefined when it is invalid. */
export function parseJson(text: string | undefined): unknown {
  try {
    return JSON.parse(text ?? 'null') as unknown;
  } catch {
    return undefined;
  }
}

/** An event as written, including fields that only a newer version knows. */
export type WrittenEvent = Record<string, unknown>;

/** All events of a log as written, not validated: their hashes also cover fields that this version does not know. */
export async function readWritten(store: LogStore, runId: string): Promise<WrittenEvent[]> {
  const entries = await withRedisErrors(store.redis.xrange(createKeys(store.prefix).log(runId), '-', '+'));
  return entries.map(([, fields]) => {
    const event = parseJson(fields[1]);
    return typeof event === 'object' && event !== null ? (event as WrittenEvent) : {};
  });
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

/** The position (from 1) of the first event whose hash or link is wrong; undefined: the chain is intact. */
export function firstBrokenEvent(events: readonly WrittenEvent[]): number | undefined {
  let previous = '';
  for (const [index, event] of events.entries()) {
    const { hash, ...open } = event;
    const expected = hashOfWritten(open);
    if (open.seq !== index + 1 || open.previous !== previous || expected === undefined || expected !== hash)
      return index + 1;
    previous = expected;
  }
  return undefined;
}
