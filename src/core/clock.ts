import { setTimeout as delay } from 'node:timers/promises';

export const DAY_MS = 24 * 3_600_000;

/** Injected, so that tests can control time. */
export interface Clock {
  /** Milliseconds since the epoch. */
  nowMs(): number;
  /** Resolves after `ms` milliseconds, or as soon as the signal aborts. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
}

export const systemClock: Clock = {
  nowMs: () => Date.now(),
  async sleep(ms, signal) {
    try {
      await delay(ms, undefined, { signal });
    } catch (error) {
      if (signal?.aborted !== true) throw error;
    }
  },
};

export const DAYS = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const;
export type Day = (typeof DAYS)[number];

/** True for a name in the time zone database, such as `Europe/Paris`. */
export function isZone(zone: string): boolean {
  try {
    return new Intl.DateTimeFormat('en-GB', { timeZone: zone }).resolvedOptions().timeZone !== '';
  } catch {
    return false;
  }
}

/** Date and time in a time zone. */
export interface LocalTime {
  day: Day;
  /** `08:05`. */
  time: string;
  /** `2026-11-28T08:05`. */
  stamp: string;
}

/** What clocks in this time zone show at a time (epoch ms). */
export function localTime(nowMs: number, timeZone: string): LocalTime {
  const format = new Intl.DateTimeFormat('en-GB', {
    timeZone,
    hourCycle: 'h23',
    weekday: 'short',
    year: 'numeric',
    month: '2-digit',
    day: '2-digit',
    hour: '2-digit',
    minute: '2-digit',
  });
  const parts = new Map(format.formatToParts(nowMs).map(({ type, value }) => [type, value]));
  const getPart = (type: Intl.DateTimeFormatPartTypes) => parts.get(type) ?? '';
  const time = `${getPart('hour')}:${getPart('minute')}`;
  const day = DAYS.find((name) => name === getPart('weekday').toLowerCase()) ?? 'mon';
  return { day, time, stamp: `${getPart('year').padStart(4, '0')}-${getPart('month')}-${getPart('day')}T${time}` };
}
