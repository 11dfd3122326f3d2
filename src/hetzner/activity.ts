import * as z from 'zod';
import type { ApiSession } from './client.ts';
import { ListedAction, NamedResponse, type ActionRequest } from './schemas.ts';

/** How far the activity of a project has been read. The next read reports only what is newer. */
export const ActivityCursor = z.object({
  /** The ID of the newest action in each list, or 0 if the list was empty. */
  newest: z.object({ servers: z.number(), firewalls: z.number() }),
  /** Maps a resource, such as `server 42`, to its name. */
  names: z.record(z.string(), z.string()),
});
export type ActivityCursor = z.infer<typeof ActivityCursor>;

/** A new cursor, and the project's actions since an earlier cursor, oldest first. */
export interface Activity {
  cursor: ActivityCursor;
  actions: ListedAction[];
}

const PAGE_LENGTH = 50;

/**
 * Fetches the newest actions, back to the page that contains the ID `after`. Without an ID, it fetches only the first
 * page.
 */
async function fetchNewer(api: ApiSession, list: string, after = Infinity): Promise<ListedAction[]> {
  const actions: ListedAction[] = [];
  for (let page = 1; ; page += 1) {
    const path = `/${list}/actions?sort=id:desc&per_page=${PAGE_LENGTH}&page=${page}`;
    const found = await api.read(path, 'actions', z.array(ListedAction));
    actions.push(...found);
    if (found.length < PAGE_LENGTH || found.some(({ id }) => id <= after)) return actions;
  }
}

async function readKind(api: ApiSession, kind: 'server' | 'firewall', before: ActivityCursor | undefined) {
  const list = `${kind}s` as const;
  const after = before?.newest[list];
  const actions = await fetchNewer(api, list, after);
  const resources = await api.list(`/${list}`, list, NamedResponse);
  return {
    newest: Math.max(after ?? 0, actions[0]?.id ?? 0),
    actions: actions.filter(({ id }) => after !== undefined && id > after),
    names: resources.map(({ id, name }) => [`${kind} ${id}`, name] as const),
  };
}

/**
 * Reads what was done to servers and firewalls since `before`. Without `before`, it only returns a cursor. It takes
 * five requests for up to 100 servers.
 */
export async function readActivity(api: ApiSession, before: ActivityCursor | undefined): Promise<Activity> {
  const [servers, firewalls] = await Promise.all([readKind(api, 'server', before), readKind(api, 'firewall', before)]);
  // An action may be on both lists, or on two pages.
  const byId = new Map([...servers.actions, ...firewalls.actions].map((action) => [action.id, action]));
  return {
    cursor: {
      newest: { servers: servers.newest, firewalls: firewalls.newest },
      names: Object.fromEntries([...servers.names, ...firewalls.names]),
    },
    actions: [...byId.values()].sort((a, b) => a.id - b.id),
  };
}

/** Returns the action that a request has caused, or undefined if `actions` doesn't contain that action. */
export function findRequested(
  { server, command, after }: ActionRequest,
  actions: readonly ListedAction[],
): ListedAction | undefined {
  return actions
    .filter(({ resources }) => resources.some(({ type, id }) => type === 'server' && id === server))
    .find((action) => action.command === command && action.id > after);
}

const LABELS = new Map([
  ['create_server', 'Creation of'],
  ['delete_server', 'Deletion of'],
  ['rebuild_server', 'Rebuild of'],
  ['enable_rescue', 'Rescue system for'],
  ['reset_password', 'Root password reset of'],
  ['request_console', 'Console access to'],
  ['start_server', 'Power-on of'],
  ['stop_server', 'Power-off of'],
  ['shutdown_server', 'Shutdown of'],
  ['reboot_server', 'Reboot of'],
  ['reset_server', 'Hard reset of'],
  ['change_protection', 'Protection change of'],
  ['set_firewall_rules', 'Rule change of'],
]);

/** Names of servers on which others are expected to act. */
export interface Expected {
  /** The servers of other environments. */
  otherServers: readonly string[];
  /** Kubernetes moves volumes between its nodes. */
  kubernetesNodes: readonly string[];
}

function isRoutine(command: string, name: string, { otherServers, kubernetesNodes }: Expected): boolean {
  // `create_image` is the action of Hetzner's own daily backups.
  if (command === 'create_image' || otherServers.includes(name)) return true;
  return ['attach_volume', 'detach_volume', 'resize_volume'].includes(command) && kubernetesNodes.includes(name);
}

/**
 * Describes each action that is not routine, such as "Rebuild of backup-01". It also reports deleted and renamed
 * resources, for which Hetzner may list no action.
 */
export function describeActivity(before: ActivityCursor, { cursor, actions }: Activity, expected: Expected): string[] {
  const names = { ...cursor.names, ...before.names };
  const nameOf = (key: string) => {
    const name = names[key];
    return name === undefined ? key : key.startsWith('firewall') ? `firewall ${name}` : name;
  };
  const done = actions.flatMap(({ command, resources }) => {
    const affected = resources
      .filter(({ type }) => type === 'server' || type === 'firewall')
      .map(({ type, id }) => nameOf(`${type} ${id}`));
    const targets = affected.length === 0 ? ['an unknown resource'] : affected;
    // A new server can take any free name.
    if (command !== 'create_server' && targets.every((name) => isRoutine(command, name, expected))) return [];
    return `${LABELS.get(command) ?? `Action ${command} on`} ${targets.join(' and ')}`;
  });
  const changed = Object.entries(before.names).flatMap(([key, name]) => {
    const now = cursor.names[key];
    if (now === name || expected.otherServers.includes(nameOf(key))) return [];
    return now === undefined ? `Deletion of ${nameOf(key)}` : `Renaming of ${nameOf(key)} to ${now}`;
  });
  return [...new Set([...done, ...changed])];
}
