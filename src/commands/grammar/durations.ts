import { usageError } from '../../core/errors.ts';

/** People forget longer silences, which then hide the next problem. */
const SECONDS_MAX = 30 * 86_400;

export const DURATION = /^[1-9]\d{0,3}[mhd]$/;
const UNIT_SECONDS: Readonly<Record<string, number>> = { m: 60, h: 3600, d: 86_400 };
const TIME = /^\d{4}-\d{2}-\d{2}t\d{2}:\d{2}(?::\d{2})?(?:z|[+-]\d{2}:\d{2})$/;

/** Seconds of `30m`, `1h` or `2d`. */
export function durationSeconds(word: string): number {
  return Number(word.slice(0, -1)) * (UNIT_SECONDS[word.slice(-1)] ?? 0);
}

/** True for the form of a time or a duration; that it lies in the future is only checked when the command runs. */
export function isUntil(word: string): boolean {
  return DURATION.test(word) || TIME.test(word);
}

/** Seconds from now until `1h` or `2026-11-28t18:00z`. Throws CommandError for a time in the past or too far ahead. */
export function secondsUntil(word: string, nowMs: number): number {
  const seconds = DURATION.test(word)
    ? durationSeconds(word)
    : Math.round((Date.parse(word.toUpperCase()) - nowMs) / 1000);
  if (seconds > 0 && seconds <= SECONDS_MAX) return seconds;
  throw usageError(
    `\`${word}\` is not within the next ${SECONDS_MAX / 86_400} days.`,
    'Choose another time: 1h, 2d, 2026-11-28T18:00Z.',
  );
}

/** The time (epoch ms) of `7d`, meaning 7 days ago, or of a time with its zone; undefined for anything else. */
export function momentBefore(word: string, nowMs: number): number | undefined {
  const plain = word.toLowerCase();
  if (DURATION.test(plain)) return nowMs - durationSeconds(plain) * 1000;
  const ms = TIME.test(plain) ? Date.parse(plain.toUpperCase()) : NaN;
  return Number.isNaN(ms) ? undefined : ms;
}

/** Like `momentBefore`, in whole seconds. Throws CommandError unless it is a valid time in the past. */
export function readPastTime(word: string, nowMs: number): number {
  const ms = momentBefore(word, nowMs);
  // Date.parse takes 30 February for a day in March.
  const day = word.slice(0, 10);
  const isValid = ms !== undefined && (!day.includes('-') || new Date(day).toISOString().startsWith(day));
  if (isValid && ms <= nowMs) return Math.floor(ms / 1000);
  throw usageError(
    `\`${word}\` is ${isValid ? 'in the future' : 'not a valid time'}.`,
    'Use 10m for 10 min ago, or a time with its zone, such as 2025-11-28T18:00:30+01:00.',
  );
}
