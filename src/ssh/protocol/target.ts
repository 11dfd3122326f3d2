import * as z from 'zod';
import { DefectError } from '../../core/errors.ts';
import { sha256 } from '../../core/hash.ts';

export interface SshTarget {
  /** Name in the inventory, used in messages and to look up the host key. */
  host: string;
  address: string;
  /** Its other names and addresses: a key that is revoked under one of them is refused. */
  aliases?: readonly string[];
  port: number;
  user: string;
}

/** A complete script: shared shell, `main() {...}` and {@link LAST_LINE}. `hash` is the SHA-256 (hex) of `text`. */
export interface AssembledScript {
  text: string;
  hash: string;
}

/** A script's shell variables by name: each a text or an array. Never secrets. */
export type Inputs = Readonly<Record<string, string | readonly string[]>>;

/** Every script ends with this line, so that a truncated one runs nothing. It also gives `main` an empty stdin. */
export const LAST_LINE = 'main "$@" </dev/null';

/** Identifies detached work on a host, which starts at most once per key. */
export const RunKey = z.object({
  run: z.string().regex(/^[a-z0-9][a-z0-9-]{0,63}$/),
  step: z.string().regex(/^[a-z0-9][a-z0-9-]{0,63}$/),
  attempt: z.number().int().positive().max(9999),
});
export type RunKey = z.infer<typeof RunKey>;

/** A lock's fencing token; a host rejects numbers lower than the highest it has seen. */
export const Fence = z.object({
  lock: z.string().regex(/^[A-Za-z0-9][A-Za-z0-9._:-]{0,99}$/),
  number: z.number().int().nonnegative(),
});
export type Fence = z.infer<typeof Fence>;

/** Name of the work's directory on the host. Dots separate the parts: none can contain one, so the name is unique. */
export function formatDirectoryName(key: RunKey): string {
  const parsed = RunKey.safeParse(key);
  if (!parsed.success) throw scriptDefect(`The run key ${JSON.stringify(key)} is invalid.`);
  return `${key.run}.${key.step}.${key.attempt}`;
}

/** Name of the work's systemd unit. */
export function formatUnitName(key: RunKey): string {
  return `keybuzz-${formatDirectoryName(key)}.service`;
}

/** Throws DefectError unless the script ends with {@link LAST_LINE} and its hash is correct. */
export function assertAssembled(script: AssembledScript): void {
  if (!script.text.endsWith(`\n${LAST_LINE}\n`)) {
    throw scriptDefect(`A script does not end with the line ${LAST_LINE}, so half of it could run.`);
  }
  if (script.text.includes('\0')) throw scriptDefect('A script contains a NUL character.');
  if (sha256(script.text) !== script.hash) throw scriptDefect('A script has changed since the plan.');
}

/** The error for a script that our own code has built wrongly. */
export function scriptDefect(message: string): DefectError {
  return new DefectError(message, {
    code: 'KEYBUZZ_SCRIPT_DEFECT',
    fix: 'Something went wrong in KeyBuzz. Its log has the details.',
  });
}
