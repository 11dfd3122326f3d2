import { readFileSync } from 'node:fs';

/** The layouts that operators agreed on, by message. */
export const LAYOUTS = JSON.parse(readFileSync(new URL('layouts.json', import.meta.url), 'utf8')) as Record<
  string,
  unknown
>;

/** A payload without what a layout leaves out: Slack's defaults, and `verbatim`, which keeps text from being parsed. */
export function toLayout(payload: unknown): unknown {
  return JSON.parse(
    JSON.stringify(payload, (key, value: unknown) => (key === 'verbatim' || key === 'emoji' ? undefined : value)),
  );
}
