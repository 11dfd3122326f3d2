import type { AddressInfo } from 'node:net';
import { finishDueActions, startAction } from './actions.ts';
import { createFaults, type Disturb, type Fault } from './faults.ts';
import { checkBackends, setSilent, type Backend } from './health.ts';
import { listen, type Exchange } from './http.ts';
import { createWorld, type Balancer, type Power, type Server, type World, type Zone } from './model.ts';

export type { Fault, FaultKind } from './faults.ts';
export type { Exchange } from './http.ts';
export type { Balancer, Power, Server, Target } from './model.ts';
export { findPathTemplate } from './routes.ts';

export interface HetznerSandboxOptions {
  /** The project's servers, with their addresses in its only network. */
  servers: readonly { name: string; privateIp: string; publicIp?: string | null; labels?: Record<string, string> }[];
  /** Names of the project's DNS zones. */
  zones?: readonly string[];
  port?: number;
  /** How long an action takes, ms; default: 20. */
  actionMs?: number;
  /** How long until a target's health is known, ms; default: 40. */
  healthMs?: number;
  /** Requests an hour; default: 3600. */
  limit?: number;
  /** Picks a fault for each request that has none from `fault`. */
  disturb?: Disturb;
  /** Finds real listeners behind servers' ports, to derive health from them. Default: `silence` sets it. */
  backend?: Backend;
  /** Called when a server's power state changes, to stop or start the machine behind it. */
  onPower?: (server: string, what: Power) => void;
}

/** A simulated Hetzner project. */
export interface HetznerSandbox {
  /** For HCLOUD_ENDPOINT. */
  readonly endpoint: string;
  readonly token: string;
  readonly readOnlyToken: string;
  readonly world: World;
  readonly networkId: number;
  /** The newest requests with their answers. */
  readonly exchanges: Exchange[];
  fault: (fault: Fault) => () => void;
  /** Picks a fault for each request; the returned function ends it. */
  disturb: (disturb: Disturb) => () => void;
  balancer: (name: string) => Balancer | undefined;
  server: (name: string) => Server;
  /** Makes a server stop answering on these ports; none: it answers on all. */
  silence: (server: string, ports: (number | 'everything')[]) => void;
  /** Lists an action, without any effect, as if somebody else had requested it. */
  addAction: (command: string, on: { type: string; id: number }) => void;
  close: () => Promise<void>;
}

/** Bounded, because a demo may run for days. */
const EXCHANGES_KEPT = 5_000;

const NETWORK = { name: 'keybuzz', ipRange: '10.0.0.0/16', zone: 'eu-central' };

function fill(world: World, options: HetznerSandboxOptions): number {
  const networkId = world.takeId();
  const { name, ipRange, zone } = NETWORK;
  world.networks.set(networkId, { id: networkId, name, ipRange, subnets: [{ type: 'cloud', ipRange, zone }] });
  for (const { name: server, privateIp, publicIp = null, labels = {} } of options.servers) {
    const id = world.takeId();
    const privateNet = [{ network: networkId, ip: privateIp, aliasIps: [] }];
    const silence = { silent: new Set<number>(), silentBefore: new Set<number>(), silentSinceMs: 0 };
    world.servers.set(id, {
      id,
      name: server,
      labels,
      status: 'running',
      isDeaf: false,
      isProtected: true,
      publicIp,
      privateNet,
      ...silence,
    });
  }
  for (const zoneName of options.zones ?? []) {
    const id = world.takeId();
    const zone: Zone = { id, name: zoneName, mode: 'primary', ttl: 3600, rrsets: [] };
    world.zones.set(id, zone);
  }
  return networkId;
}

/**
 * Starts a fake of Hetzner's Cloud API on 127.0.0.1: actions that only take effect when they end, locks, pagination,
 * labels, limits, health and injected faults. All state is in memory. It tests our requests and how we handle the
 * answers; its behaviour follows Hetzner's documentation, not the real service.
 */
export async function startHetznerSandbox(options: HetznerSandboxOptions): Promise<HetznerSandbox> {
  const { actionMs = 20, healthMs = 40, limit = 3600, backend, onPower } = options;
  const timers = new Set<NodeJS.Timeout>();
  const world = createWorld({
    nowMs: Date.now,
    actionMs,
    healthMs,
    defer: (ms, effect) => void timers.add(setTimeout(effect, ms)),
    onPower: ({ name }, what) => onPower?.(name, what),
  });
  const networkId = fill(world, options);
  const faults = createFaults();
  if (options.disturb !== undefined) faults.disturb(options.disturb);
  const exchanges: Exchange[] = [];
  const [token, readOnlyToken] = ['hcloud-sandbox-token', 'hcloud-sandbox-read-only'];
  const updateHealth = () => (backend === undefined ? Promise.resolve() : checkBackends(world, backend));
  const onExchange = (exchange: Exchange) => {
    exchanges.push(exchange);
    if (exchanges.length > EXCHANGES_KEPT) exchanges.shift();
  };
  const http = await listen(
    { world, faults, token, readOnlyToken, limit, checkBackends: updateHealth, onExchange },
    options.port ?? 0,
  );
  const server = (name: string): Server => {
    const found = [...world.servers.values()].find((one) => one.name === name);
    if (found === undefined) throw new Error(`There is no server ${name}.`);
    return found;
  };
  const { port } = http.address() as AddressInfo;
  return {
    token,
    readOnlyToken,
    world,
    networkId,
    exchanges,
    server,
    endpoint: `http://127.0.0.1:${port}/v1`,
    fault: faults.add,
    disturb: faults.disturb,
    balancer: (name) => [...world.balancers.values()].find((one) => one.name === name),
    silence: (name, ports) => setSilent(world, server(name), ports),
    addAction(command, on) {
      finishDueActions(world);
      startAction(world, command, on, () => undefined).status = 'success';
    },
    close: () =>
      new Promise((resolve) => {
        for (const timer of timers) clearTimeout(timer);
        http.close(() => resolve());
        http.closeAllConnections();
      }),
  };
}
