/** Left over when a text is cut in the middle of a surrogate pair. UTF-8 can't encode it. */
const LONE_SURROGATE = /\p{Surrogate}/gu;

/** Replaces each lone surrogate by U+FFFD. */
export function wellFormedText(text: string): string {
  return text.replace(LONE_SURROGATE, '\ufffd');
}

/** Makes every text in JSON data well-formed. */
export function wellFormed<T>(data: T): T {
  if (typeof data === 'string') return wellFormedText(data) as T;
  if (Array.isArray(data)) {
    const items: unknown[] = data.map(wellFormed);
    return items.some((item, at) => item !== data[at]) ? (items as T) : data;
  }
  if (typeof data !== 'object' || data === null) return data;
  const fields = Object.entries(data).map(([name, value]) => [wellFormedText(name), wellFormed(value as unknown)]);
  return Object.fromEntries(fields) as T;
}

/** DEL, C1 and bidirectional controls: JSON does not escape them, and terminals interpret them. */
const TERMINAL_CONTROLS = /[\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]/gu;

/** Escapes characters of JSON text that a terminal would interpret: `\\u009b`. */
export function printableJson(json: string): string {
  return json.replace(TERMINAL_CONTROLS, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/**
 * Characters that could move a terminal's cursor, hide text or change its direction: C0 except tab and newline, DEL,
 * C1, bidirectional controls, line and paragraph separators.
 */
// oxlint-disable-next-line no-control-regex -- control characters are what this expression is for
const UNSAFE = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]/gu;

/** Escapes control characters (`\x1b`, `\u202e`), so that output of a host can't manipulate our terminals. */
export function safeText(text: string): string {
  return text.replace(UNSAFE, (character) => {
    const code = character.charCodeAt(0);
    return code < 0x100 ? `\\x${code.toString(16).padStart(2, '0')}` : `\\u${code.toString(16).padStart(4, '0')}`;
  });
}

/** "1 change", "3 changes". `many` is for irregular plurals: `count(2, 'entry', 'entries')`. */
export function count(number: number, one: string, many = `${one}s`): string {
  return `${number} ${number === 1 ? one : many}`;
}

/** The names, and how many are left out after them: "redis-01, redis-02 and 3 more". */
export function andMore(names: string, more: number): string {
  return more > 0 ? `${names} and ${more} more` : names;
}

/** Names in a sentence; of many only the first. */
const NAMED_MAX = 5;

/** "redis-01", "redis-01 and redis-02", "redis-01, redis-02 and 7 more". */
export function listNames(names: readonly string[]): string {
  if (names.length > NAMED_MAX) return andMore(names.slice(0, NAMED_MAX).join(', '), names.length - NAMED_MAX);
  const last = names.at(-1) ?? '';
  return names.length < 2 ? last : `${names.slice(0, -1).join(', ')} and ${last}`;
}

/** A duration as people say it: "0.4 s", "12 s", "3 min 20 s", "2 h 5 min". */
export function formatDuration(durationMs: number): string {
  if (durationMs < 9_950) return `${(Math.max(0, durationMs) / 1000).toFixed(1).replace('.0', '')} s`;
  const seconds = Math.round(durationMs / 1000);
  if (seconds < 60) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return seconds % 60 === 0 ? `${minutes} min` : `${minutes} min ${seconds % 60} s`;
  return minutes % 60 === 0 ? `${minutes / 60} h` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}

/** "16 kB", "272 MB", "1.2 GB". */
export function formatBytes(bytes: number): string {
  if (bytes >= 1024 ** 3) return `${(bytes / 1024 ** 3).toFixed(1)} GB`;
  return bytes >= 1024 ** 2 ? `${Math.round(bytes / 1024 ** 2)} MB` : `${Math.round(bytes / 1024)} kB`;
}

/** Seconds in their largest unit, rounded down: "40 s", "12 min", "30 h", "9 days". */
export function formatAge(seconds: number): string {
  if (seconds < 120) return `${Math.floor(seconds)} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172_800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86_400)} days`;
}

/** Prepares a sentence for use as a title, or as part of another one. */
export function withoutFullStop(sentence: string): string {
  return sentence.replace(/\.$/, '');
}

/** Returns the text with its first letter in upper case. */
export function capitalise(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** The most reasons that one sentence lists. */
export const REASONS_MAX = 3;

/**
 * Joins reasons into one sentence that has each reason once: "redis-02 is unreachable (timeout); redis-03 is unreachable
 * (timeout)." Returns an empty text if there is no reason.
 */
export function joinReasons(problems: readonly { reason: string }[]): string {
  const reasons = new Set(problems.map(({ reason }) => withoutFullStop(reason)).filter((reason) => reason !== ''));
  if (reasons.size === 0) return '';
  const more = reasons.size > REASONS_MAX ? [`${reasons.size - REASONS_MAX} more`] : [];
  return `${[...[...reasons].slice(0, REASONS_MAX), ...more].join('; ')}.`;
}
