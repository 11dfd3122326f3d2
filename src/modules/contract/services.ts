import { select, type Inventory } from '../../inventory/index.ts';
import type { HostService, StoppedService } from './checks.ts';
import type { Module, Role } from './module.ts';

/** The name of the module that lists what runs on each host. */
export const SERVICES_MODULE = 'services';

/** Its check of the URLs in platform.yaml. */
export const URLS_CHECK = 'urls';

/** The ports in a script's list such as `,6379,80,6379`, sorted. */
export function portsIn(text = ''): number[] {
  return [...new Set(text.match(/\d+/g))].map(Number).sort((a, b) => a - b);
}

/** True for a service that should run and doesn't. */
export function isDown({ state }: HostService): boolean {
  return state !== 'running' && state !== 'exited';
}

/** True for a unit that every host has. */
export function isSystemUnit({ name }: HostService): boolean {
  return /^(?:sshd?|containerd|systemd-.+)\.service$/.test(name);
}

/** "n8n keeps restarting on n8n-01". */
export function describeService({ name, state, host }: HostService): string {
  const what = state === 'restarting' ? 'keeps restarting' : state === 'failed' ? 'has failed' : `is ${state}`;
  return `${name} ${what} on ${host}`;
}

/** How to retire a unit that runs `docker run -d`. Stopping it could stop its container. */
export const DETACHED_FIX =
  'Disable that unit without `--now`, set `Restart=no` with `systemctl edit`, then run `systemctl reset-failed`.';

/** What to do about a service that is down, in sentences; undefined: read its log and restart it. */
export function adviseOnService({ name, host, isDetached }: HostService): string | undefined {
  return isDetached && `${name} on ${host} uses \`docker run -d\`, and its container doesn't need it. ${DETACHED_FIX}`;
}

/** A service that is down, as alerts and buttons refer to it. */
export function toStopped({ name, host, isDetached }: HostService): StoppedService {
  return { service: name, host, ...(isDetached && { danger: `${name} would stop its container` }) };
}

/** The role of a module that a service on these TCP ports plays, and its other hosts; undefined: it plays none. */
export function roleServing(
  { roles = {}, adoption }: Pick<Module, 'roles' | 'adoption'>,
  inventory: Inventory,
  service: { host: string; ports: readonly number[] },
): { role: Role; peers: string[] } | undefined {
  const isServed = (range: string) => {
    const [, first, last = first] = /^(\d+)(?::(\d+))?(?:$|[? ])/.exec(range) ?? [];
    return service.ports.some((port) => port >= Number(first) && port <= Number(last));
  };
  for (const [roleName, role] of Object.entries(roles)) {
    const names = select(inventory, role.hosts).map(({ name }) => name);
    const ranges = [...Object.values(role.ports ?? {}).flat(), ...(adoption?.ports[roleName] ?? [])];
    if (names.includes(service.host) && ranges.some(isServed)) {
      return { role, peers: names.filter((name) => name !== service.host) };
    }
  }
  return undefined;
}
