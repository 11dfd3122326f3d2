import { usageError } from '../../core/errors.ts';
import { isUntil } from './durations.ts';
import { ALL, formatUsage, type Flag, type Parameter, type Spec } from './spec.ts';

/** Makes a parameter optional. */
export const optional = (parameter: Parameter): Parameter => ({ ...parameter, isOptional: true });

export const MODULE: Parameter = { name: 'module', kind: 'module', summary: 'the name of a module' };
export const MODULE_OR_ALL: Parameter = {
  name: `module|${ALL}`,
  kind: 'module',
  takesAll: true,
  summary: `the name of a module, or ${ALL}`,
};
export const HOST: Parameter = { name: 'host', kind: 'host', summary: 'the name of a host' };
export const MODULE_HOST_OR_ALL: Parameter = {
  ...MODULE_OR_ALL,
  name: `module|host|${ALL}`,
  takesHost: true,
  summary: `the name of a module or host, or ${ALL}`,
};
export const SOURCE: Parameter = {
  name: 'source',
  kind: 'word',
  takesHost: true,
  summary: 'a source of backups, such as postgresql',
};
/** True for a parameter that takes a backup source, including `source|all`. */
export const isSource = ({ name }: Parameter): boolean => name.startsWith(SOURCE.name);
export const RUN: Parameter = { name: 'run', kind: 'run', summary: 'a run ID such as lusab-babad' };
export const LOCK: Parameter = { name: 'lock', kind: 'lock', summary: 'the name of a lock' };
export const ALERT: Parameter = {
  name: 'alert',
  kind: 'alert',
  summary: 'an alert such as redis-12, or its subject: redis, hosts',
};
export const PERSON: Parameter = {
  name: 'person',
  kind: 'person',
  summary: 'a person: a key of people in policy.yaml, @name or login:<name>',
};
export const REASON: Parameter = { name: 'reason...', kind: 'text', summary: 'a reason' };

export const ALL_PACKAGES = {
  kind: 'switch',
  summary: 'update every package, not only those with a security update',
} as const satisfies Flag;

/** The flag `--code`, for commands that may need a one-time code. */
export const CODE = {
  kind: 'word',
  isSecret: true,
  isForPeople: true,
  summary: 'a one-time code, if policy.yaml requires one; `totp enroll` sets them up',
} as const satisfies Flag;

const BREAK_GLASS = {
  kind: 'text',
  isForPeople: true,
  summary: 'run without approval, even during a freeze; needs a reason, and a review afterwards',
} as const satisfies Flag;

/** The flags that let a person run a command without approval in an emergency. */
export const BREAK_GLASS_FLAGS = { code: CODE, 'break-glass': BREAK_GLASS } as const;

/** The fix for an invalid command if there is no better advice: "Usage: cancel <run>". */
export function usageOf(spec: Spec): string {
  return `Usage: ${formatUsage(spec)}`;
}

/** A typed word as errors show it: shortened, and in backticks. */
export function shown(word: string): string {
  return `\`${word.slice(0, 60).replaceAll('`', "'")}\``;
}

/**
 * Reads a run ID as people paste it, in upper or lower case and with punctuation or backticks around it. Throws
 * CommandError.
 */
export function readRun(word: string): string {
  const id = word.toLowerCase().replace(/^[^a-z0-9]+|[^a-z0-9]+$/g, '');
  if (/^[a-z0-9-]{1,40}$/.test(id)) return id;
  throw usageError(`${shown(word)} is not a run ID.`, 'Type `runs` to list them.');
}

/**
 * Reads the name of an alert or of its subject. It only checks the form, and not whether the alert exists. Throws
 * CommandError.
 */
export function readAlert(word: string): string {
  const name = word.toLowerCase();
  if (/^[a-z0-9][a-z0-9-]{0,50}$/.test(name)) return name;
  throw usageError(`${shown(word)} is not an alert.`, 'Type `alerts` to list them.');
}

/** True for one word in the form of a name, a time or a code. */
export function isWord(word: string): boolean {
  return /^[\w@.:+-]{1,60}$/.test(word);
}

/** Reads a single word, such as a step, a host or a code, and returns it in lower case. Throws CommandError. */
export function readWord(word: string, spec: Spec): string {
  if (isWord(word) && !word.startsWith('-')) return word.toLowerCase();
  throw usageError(`${shown(word)} is not a valid name or code.`, usageOf(spec));
}

/** True for `name` or `namespace/name`, as Kubernetes allows them. */
export function isAppName(word: string): boolean {
  return /^(?:[a-z0-9][a-z0-9-]{0,62}\/)?[a-z0-9][a-z0-9.-]{0,252}$/i.test(word);
}

/**
 * Reads the name of an app. It only checks the form, because only the cluster knows which apps exist. Throws
 * CommandError.
 */
export function readApp(word: string): string {
  if (isAppName(word)) return word.toLowerCase();
  throw usageError(`${shown(word)} is not the name of an app.`, 'Type `apps` to list them.');
}

/**
 * Reads the tag of an image, with or without a digest, and keeps its case. The syntax is from
 * github.com/opencontainers/distribution-spec. Throws CommandError.
 */
export function readTag(word: string): string {
  if (/^\w[\w.-]{0,127}(?:@sha256:[0-9a-f]{64})?$/.test(word)) return word;
  const fix = "Use a tag such as 1.9, or 1.9@sha256:<64 digits>. A release can't change the image's repository.";
  throw usageError(`${shown(word)} is not a valid tag.`, fix);
}

/** Reads a time or a duration, such as `2026-11-28T18:00Z` or `30m`. Throws CommandError. */
export function readUntil(word: string): string {
  const until = word.toLowerCase();
  if (isUntil(until)) return until;
  throw usageError(`${shown(word)} is not a valid time.`, 'Use 30m, 1h, 2d or a time such as 2026-11-28T18:00Z.');
}

/** A login name, also from LDAP or Active Directory: `first.last`, `CORP\user`, `user@corp.example`. */
export const LOGIN = /^[\p{L}\d_][\p{L}\d_.@\\+$-]{0,99}$/u;

/** True for `login:<name>`. */
export function isLogin(word: string): boolean {
  return word.startsWith('login:') && LOGIN.test(word.slice('login:'.length));
}

/**
 * Reads a person's key in the policy, Slack user ID or login. It only checks the form, and not whether the person
 * exists. Throws CommandError.
 */
export function readPerson(word: string): string {
  if (isLogin(word) || /^@?[A-Za-z][A-Za-z0-9-]{0,39}$/.test(word)) return word;
  throw usageError(`${shown(word)} is not a valid person.`, 'Use a key of `people` in policy.yaml, or @name.');
}
