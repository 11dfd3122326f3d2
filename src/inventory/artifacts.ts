import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseDocument } from 'yaml';
import * as z from 'zod';
import { configError, type ValidationError } from '../core/errors.ts';
import { visibleText } from '../core/visible-text.ts';

/** A program that no package repository offers, pinned by checksum: hosts accept only this file, from any server. */
export interface Pin {
  /** Such as `minio`. */
  name: string;
  version: string;
  /** In hex. */
  sha256: string;
  /** Relative to the base URL. */
  path: string;
  /** Where its makers publish it; used without a base URL. */
  release?: string;
}

/** Where hosts download such programs, and pins that override those of the modules. */
export interface Artifacts {
  /** Without a trailing slash. Empty: hosts download a program from its makers, if its pin says where. */
  base: string;
  pins: readonly Pin[];
}

/** Without an artifacts.yaml. */
export const NO_ARTIFACTS: Artifacts = { base: '', pins: [] };

/** No character that is special in a shell or a URL. An image's path may start with a registry that has a port. */
const PATH = /^[A-Za-z0-9][\w.+%~-]*(?::\d{1,5}(?=\/))?(?:\/[A-Za-z0-9][\w.+%~-]*)*$/;

const Schema = z.strictObject({
  base: z
    .union([z.literal(''), z.url({ protocol: /^https?$/, error: 'is not an http or https address' })])
    .default('')
    .transform((base) => base.replace(/\/+$/, '')),
  pins: z
    .record(
      z.string().regex(/^[a-z0-9-]{1,40}$/, 'is not a name of a-z, 0-9 and -'),
      z.strictObject({
        version: z.string().regex(/^[\w.+~:-]{1,80}$/, 'is not a version'),
        sha256: z.string().regex(/^[0-9a-f]{64}$/, 'is not a SHA-256 of 64 digits 0-9 and a-f'),
        path: z.string().regex(PATH, 'is not a path below base, such as minio/minio'),
      }),
    )
    .default({}),
});

const fault = (where: string, what: string): ValidationError => ({
  where,
  what,
  fix: 'See inventory/README.md.',
});

/** Parses artifacts.yaml. Throws one ConfigError that lists every error. */
export function parseArtifacts(text: string, file: string): Artifacts {
  const refuse = (faults: ValidationError[]) => configError(file, 'KEYBUZZ_ARTIFACTS_INVALID', faults);
  const document = parseDocument(text);
  if (document.errors.length > 0) {
    throw refuse(document.errors.map(({ message }) => fault('YAML', message.split('\n')[0]?.replace(/:$/, '') ?? '')));
  }
  const read = Schema.safeParse(document.toJS() ?? {});
  if (!read.success) throw refuse(read.error.issues.map(({ path, message }) => fault(path.join('/') || file, message)));
  const { base, pins } = read.data;
  return { base, pins: Object.entries(pins).map(([name, pin]) => ({ name, ...pin })) };
}

/** Reads the artifacts.yaml next to servers.tsv, if there is one. Throws one ConfigError that lists every error. */
export function loadArtifacts(inventoryFile: string): Artifacts {
  const file = join(dirname(inventoryFile), 'artifacts.yaml');
  if (!existsSync(file)) return NO_ARTIFACTS;
  let text: string;
  try {
    text = visibleText(readFileSync(file));
  } catch (cause) {
    const what = `can't be read: ${cause instanceof Error ? cause.message : String(cause)}`;
    throw configError(file, 'KEYBUZZ_ARTIFACTS_UNREADABLE', [fault(file, what)]);
  }
  return parseArtifacts(text, file);
}

/**
 * Arguments of `fetch_artifact` in artifact.sh after the name. A pin in artifacts.yaml overrides the module's own.
 * Without a base URL or a release the address is `-`, which is enough for a host that already has the file.
 */
export function artifactArgs(
  own: Pin,
  { base, pins }: Artifacts = NO_ARTIFACTS,
): [address: string, version: string, sha256: string] {
  const { version, sha256, path, release = '-' } = pins.find(({ name }) => name === own.name) ?? own;
  return [base === '' ? release : `${base}/${path}`, version, sha256];
}
