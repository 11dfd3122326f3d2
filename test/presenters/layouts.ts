import { readFileSync } from 'node:fs';
import { redis } from '../../src/modules/redis/index.ts';

/** In the file, `{redis-checks}` stands for the number of checks of the module redis. */
const TEXT = readFileSync(new URL('layouts.json', import.meta.url), 'utf8').replaceAll(
  '{redis-checks}',
  String(redis.checks.length),
);

/** The layouts that operators agreed on, by message. */
export const LAYOUTS = JSON.parse(TEXT) as Record<string, unknown>;

/** A payload without what a layout leaves out: Slack's defaults, and `verbatim`, which keeps text from being parsed. */
export function toLayout(payload: unknown): unknown {
  return JSON.parse(
    JSON.stringify(payload, (key, value: unknown) => (key === 'verbatim' || key === 'emoji' ? undefined : value)),
  );
}
