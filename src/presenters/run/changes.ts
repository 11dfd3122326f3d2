import { capitalise, count } from '../../core/text.ts';
import type { Change } from '../../jobs/run/events.ts';
import { isUnreplicated } from '../../jobs/run/preview.ts';
import { BOT_ITSELF } from '../../modules/contract/plan.ts';
import { code, join, say, type Text } from '../message/rich-text.ts';

/** Groups values by a key. The keys are in the order in which they first appear. */
export function groupBy<T>(values: Iterable<T>, toKey: (value: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const value of values) {
    const key = toKey(value);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [value]);
    else group.push(value);
  }
  return groups;
}

/** Kinds of changes that are not made to a host. */
const HOSTLESS = ['dns', 'app', 'commit'];

/** Counts changes and their hosts, such as "32 changes on 5 hosts" or "No changes". */
export function changeCount(changes: readonly Change[]): string {
  const hosts = new Set(
    changes.filter(({ host, kind }) => host !== BOT_ITSELF && !HOSTLESS.includes(kind)).map(({ host }) => host),
  );
  if (changes.length === 0) return 'No changes';
  const number = count(changes.length, 'change');
  return hosts.size === 0 ? number : `${number} on ${count(hosts.size, 'host')}`;
}

/**
 * The English verb for a change, by the kind of the change and the first word of its detail. The key '' matches any
 * other word.
 */
const VERBS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  package: { '': 'Install' },
  update: { '': 'Update' },
  artifact: { '': 'Install' },
  software: { '': 'Back up the software of' },
  file: { removed: 'Remove', '': 'Write' },
  credential: { '': 'Import' },
  module: { adopted: 'Adopt', released: 'Forget the adoption of' },
  heal: { '': 'Heal all objects of' },
  manifest: { '': 'Apply' },
  object: { deleted: 'Delete' },
  directory: { '': 'Create' },
  link: { '': 'Link' },
  mode: { '': 'Change the owner or mode of' },
  service: { start: 'Start', restart: 'Restart', reload: 'Reload', enabled: 'Enable', stopped: 'Stop' },
  setting: { '': 'Set' },
  sysctl: { '': 'Set' },
  user: { removed: 'Remove the user', '': 'Create the user' },
  account: { '': 'Set up the account' },
  role: { '': 'Set up the account' },
  database: { '': 'Create the database' },
  extension: { '': 'Create the extension' },
};

function chooseVerb({ kind, detail }: Change): string | undefined {
  const verbs = VERBS[kind];
  const [first = ''] = detail.split(/[\s;,]/);
  // A directory that is kept or emptied isn't created.
  if (kind === 'directory' && !/^\d/.test(first)) return undefined;
  return verbs?.[first] ?? verbs?.[''];
}

/** A line shows this many names, and counts the rest. */
const NAMED_MAX = 6;

function listed(names: readonly string[]): Text {
  const shown = names.slice(0, NAMED_MAX).map((name): Text => [code(name)]);
  return join([...shown, ...(names.length > NAMED_MAX ? [[`${names.length - NAMED_MAX} more`]] : [])], ', ');
}

/** Returns a line for each directory, such as "Write `redis.conf`, `sentinel.conf` in `/etc/redis`". */
function fileLines(verb: string, paths: readonly string[]): Text[] {
  const byDirectory = groupBy(paths, (path) => path.slice(0, path.lastIndexOf('/')) || '/');
  return [...byDirectory].map(([directory, files]) =>
    files.length === 1
      ? say`${verb} ${code(files[0] ?? '')}`
      : say`${verb} ${listed(files.map((file) => file.slice(file.lastIndexOf('/') + 1)))} in ${code(directory)}`,
  );
}

/** A message shows this many version changes, and counts the rest. The attached file lists all of them. */
const VERSIONS_MAX = 12;

/** Returns a line for each version change, such as "`redis-server`, `redis-tools`: 8.0.2-3 to 8.0.2-4". */
export function listUpdates(changes: readonly Change[]): Text[] {
  const versions = [...groupBy(changes, ({ detail }) => detail)];
  const names = (some: readonly Change[]) => [...new Set(some.map(({ target }) => target))];
  const more = names(versions.slice(VERSIONS_MAX).flatMap(([, same]) => same));
  return [
    ...versions.slice(0, VERSIONS_MAX).map(([detail, same]) => say`${listed(names(same))}: ${detail}`),
    ...(more.length === 0 ? [] : [[count(more.length, 'more package')]]),
  ];
}

/**
 * True if the target of a change is the host itself, as in a reboot. Such a target is ignored when hosts are compared,
 * so that they can share a group.
 */
const isOfHost = ({ host, target }: Change) => host === target;

/** Describes the changes of one host, with a line for each verb. The lines are in the order of the changes. */
function linesOfHost(changes: readonly Change[], isShared: boolean): Text[] {
  const byVerb = groupBy(changes, (change) => chooseVerb(change) ?? `${change.kind} ${change.target}`);
  return [...byVerb].flatMap(([verb, those]): Text[] => {
    const [first] = those;
    if (first === undefined) return [];
    if (first.kind === 'update') return listUpdates(those).map((line) => say`${verb} ${line}`);
    if (isUnreplicated(first)) return those.map(({ detail }) => [detail]);
    if (isOfHost(first) && isShared) return [[capitalise(first.detail)]];
    if (chooseVerb(first) === undefined) return those.map(({ target, detail }) => say`${code(target)}: ${detail}`);
    const targets = [...new Set(those.map(({ target }) => target))];
    return first.kind === 'file' ? fileLines(verb, targets) : [say`${verb} ${listed(targets)}`];
  });
}

/** Hosts that get the same changes. */
export interface ChangeGroup {
  hosts: string[];
  /** The number of changes that each of the hosts gets. */
  changes: number;
  lines: Text[];
}

/** Groups the hosts of a plan that get the same changes. The groups are in the order of the plan. */
export function groupChanges(changes: readonly Change[]): ChangeGroup[] {
  const byHost = groupBy(changes, ({ host }) => host);
  const alike = groupBy(byHost, ([, those]) =>
    // The detail only counts if the plan shows it. The plan shows no checksums of files, which differ from host to
    // host.
    JSON.stringify(
      those.map((change) => [
        change.kind,
        isOfHost(change) || change.target,
        change.kind === 'update' ? change.detail : (chooseVerb(change) ?? change.detail),
      ]),
    ),
  );
  return [...alike.values()].map((hosts) => {
    const [, those] = hosts[0] ?? ['', []];
    return { hosts: hosts.map(([host]) => host), changes: those.length, lines: linesOfHost(those, hosts.length > 1) };
  });
}
