import { promisify } from 'node:util';
import { brotliCompress, brotliDecompress, constants } from 'node:zlib';
import type { LogStore } from './append.ts';

/** An event of a run's log as stored, not parsed. */
export interface LogEntry {
  seq: number;
  json: string;
  /** The event's hash. It is missing for an event that was compressed. */
  hash?: string | undefined;
}

/** Brotli's default quality of 11 would take seconds for the log of `update all`. */
const QUALITY = { params: { [constants.BROTLI_PARAM_QUALITY]: 5 } };
/** The limit is far above the size of any real log. It keeps forged data from using up the memory. */
const LOG_BYTES_MAX = 256 * 1024 * 1024;

/**
 * Replaces a stream by its newest entry, with the others in a third field. That entry is all that an append looks at.
 * KEYS: log. ARGV: id of the newest entry, the earlier events.
 */
const COMPRESS = `
local newest = redis.call('XREVRANGE', KEYS[1], '+', '-', 'COUNT', 1)[1]
if not newest or newest[1] ~= ARGV[1] or not newest[2][4] then return end
redis.call('DEL', KEYS[1])
redis.call('XADD', KEYS[1], newest[1], 'event', newest[2][2], 'hash', newest[2][4], 'earlier', ARGV[2])`;

/** Damaged data becomes one unreadable event. */
async function decompress(earlier: Buffer): Promise<LogEntry[]> {
  const text = await promisify(brotliDecompress)(earlier, { maxOutputLength: LOG_BYTES_MAX }).then(String, () => '');
  return text.split('\n').map((json, index) => ({ seq: index + 1, json }));
}

/** The entries of a log from this number on, whether it is compressed or not. */
export async function readEntries({ redis, keys }: LogStore, runId: string, from = 0): Promise<LogEntry[]> {
  const stored = await redis.xrangeBuffer(keys.log(runId), `${from}-0`, '+');
  const entries = stored.map(([id, fields]) => ({
    seq: Number.parseInt(id.toString(), 10),
    json: fields[1]?.toString() ?? '',
    hash: fields[3]?.toString(),
  }));
  const earlier = stored[0]?.[1][5];
  if (earlier === undefined || entries[0]?.seq === from) return entries;
  return [...(await decompress(earlier)).filter(({ seq }) => seq >= from), ...entries];
}

/** Compresses a log that consists of these entries. Does nothing if it has grown since. */
export async function compressLog(
  { redis, keys }: LogStore,
  runId: string,
  entries: readonly LogEntry[],
): Promise<void> {
  const lines = entries.slice(0, -1).map(({ json }) => json);
  const earlier = await promisify(brotliCompress)(lines.join('\n'), QUALITY);
  await redis.eval(COMPRESS, 1, keys.log(runId), `${entries.length}-0`, earlier);
}
