import { connect } from 'node:net';
import { matchesSelector } from './lists.ts';
import type { Balancer, Server, Service, Target, World } from './model.ts';

/** The servers behind a target. A label selector is evaluated each time. */
export function resolveServers(world: World, target: Target): Server[] {
  const all = [...world.servers.values()];
  if (target.type === 'server') return all.filter(({ id }) => id === target.serverId);
  return target.selector === undefined
    ? []
    : all.filter(({ labels }) => matchesSelector(target.selector ?? '', labels));
}

function isAnswering(status: string, silent: Server['silent'], port: number): boolean {
  return status === 'running' && !silent.has('everything') && !silent.has(port);
}

function computeStatus(world: World, at: { target: Target; service: Service & { sinceMs: number }; server: Server }) {
  const { target, service, server } = at;
  const { nowMs, healthMs } = world;
  if (nowMs() < Math.max(target.sinceMs, service.sinceMs) + healthMs) return 'unknown';
  // The status only changes after the configured number of checks.
  const silent = nowMs() < server.silentSinceMs + healthMs ? server.silentBefore : server.silent;
  return isAnswering(server.status, silent, service.health_check.port) ? 'healthy' : 'unhealthy';
}

/** A target's health in the API: one status per listen port. */
export function reportHealth(world: World, balancer: Balancer, target: Target): object[] {
  const [server] = resolveServers(world, target);
  return balancer.services.map((service) => ({
    listen_port: service.listen_port,
    status: server === undefined ? 'unknown' : computeStatus(world, { target, service, server }),
  }));
}

/** Sets the ports on which a server doesn't answer; none: it answers on all. */
export function setSilent(world: World, server: Server, ports: (number | 'everything')[]): void {
  const now = [...server.silent].join();
  if (now === ports.join()) return;
  server.silentBefore = server.silent;
  server.silent = new Set(ports);
  server.silentSinceMs = world.nowMs();
}

/** Finds the real listener on this machine behind a server's port. */
export type Backend = (server: string, port: number) => { host: string; port: number } | undefined;

const CONNECT_MS = 500;

function acceptsConnections(at: { host: string; port: number }): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ ...at, timeout: CONNECT_MS });
    const end = (answer: boolean) => {
      socket.destroy();
      resolve(answer);
    };
    socket.once('connect', () => end(true));
    for (const event of ['error', 'timeout']) socket.once(event, () => end(false));
  });
}

/** Tests whether the real backends accept connections, and sets the servers' health accordingly. */
export async function checkBackends(world: World, backend: Backend): Promise<void> {
  const ports = new Map<Server, Set<number>>();
  for (const { targets, services } of world.balancers.values()) {
    for (const server of targets.flatMap((target) => resolveServers(world, target))) {
      const known = ports.get(server) ?? new Set();
      ports.set(server, known);
      for (const { health_check } of services) known.add(health_check.port);
    }
  }
  await Promise.all(
    [...ports].map(async ([server, asked]) => {
      const silent = await Promise.all(
        [...asked].map(async (port) => {
          const at = backend(server.name, port);
          return at === undefined || (await acceptsConnections(at)) ? [] : [port];
        }),
      );
      setSilent(world, server, silent.flat().sort());
    }),
  );
}
