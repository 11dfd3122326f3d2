import type { BalancerService } from '../modules/contract/cloud.ts';
import type { Action, ServiceUpdate } from './reconcile.ts';
import type { Obstacle } from './resolve-ids.ts';

/** A change as people approve it. `detail` must differ for changes that differ in anything relevant. */
export interface CloudChange {
  kind: string;
  target: string;
  detail: string;
}

export interface CloudPreview {
  changes: CloudChange[];
  /** For people; includes unknown services and targets that are left alone. */
  notes: string[];
  obstacles: Obstacle[];
}

/** `tcp 5432 -> 5432, health check tcp 5432 every 3 s (timeout 2 s, 3 retries)`. */
export function describeService(service: BalancerService): string {
  const { protocol, listenPort, destinationPort, proxyProtocol, health } = service;
  const path = health.http === undefined ? '' : ` ${health.http.tls ? 'TLS ' : ''}${health.http.path}`;
  const listens = `${protocol} ${listenPort} -> ${destinationPort}`;
  const { interval, timeout, retries } = health;
  const check = `health check ${health.protocol} ${health.port}${path} every ${interval} s`;
  return `${listens}${proxyProtocol ? ' with PROXY' : ''}, ${check} (timeout ${timeout} s, ${retries} retries)`;
}

/** Lists only the fields that differ. */
function describeUpdate(from: BalancerService, to: BalancerService): string {
  const { health: fromHealth, ...fromRest } = from;
  const { health: toHealth, ...toRest } = to;
  const before: Record<string, unknown> = { ...fromRest, ...prefixed(fromHealth) };
  const after: Record<string, unknown> = { ...toRest, ...prefixed(toHealth) };
  const fields = [...new Set([...Object.keys(before), ...Object.keys(after)])];
  return fields
    .filter((field) => JSON.stringify(before[field]) !== JSON.stringify(after[field]))
    .map((field) => `${field} ${show(before[field])} -> ${show(after[field])}`)
    .join(', ');
}

/** Tells people why a port keeps settings that are not KeyBuzz's. */
export function describeWithheld({ from, service }: ServiceUpdate): string {
  const difference = describeUpdate(from, service);
  return (
    `port ${from.listenPort} may be in use, so KeyBuzz leaves it as it is and does not make this change: ${difference} ` +
    '(to make the change, delete the port at Hetzner and type deploy lb)'
  );
}

const prefixed = (health: BalancerService['health']) =>
  Object.fromEntries(Object.entries(health).map(([field, value]) => [`health ${field}`, value]));

const show = (value: unknown) =>
  value === undefined ? 'none' : typeof value === 'string' ? value : JSON.stringify(value);

/** The action as a change: with its target, `detail` says everything. */
export function describe(action: Action): CloudChange {
  switch (action.do) {
    case 'create': {
      const { name, type, algorithm, isPublic, services } = action.desired;
      const ports = services.map(({ listenPort }) => listenPort).join(', ');
      const access = isPublic ? 'public' : 'private';
      const detail = `new load balancer: ${type}, ${algorithm}, ${access}, ports ${ports}, in ${action.networkZone}`;
      return { kind: 'load-balancer', target: name, detail };
    }
    case 'change-type':
      return { kind: 'type', target: action.to, detail: `type, was ${action.from}` };
    case 'change-algorithm':
      return { kind: 'algorithm', target: action.to, detail: `algorithm, was ${action.from}` };
    case 'detach':
      return {
        kind: 'address',
        target: action.address,
        detail: `address removed from network ${action.networkId}: drops all connections and private targets`,
      };
    case 'attach':
      return { kind: 'address', target: action.address, detail: `address assigned in network ${action.networkId}` };
    case 'enable-public':
      return { kind: 'public-interface', target: 'on', detail: 'public interface, was off' };
    case 'disable-public':
      return {
        kind: 'public-interface',
        target: 'off',
        detail: 'public interface, was on: clients that use its public address lose access',
      };
    case 'add-service':
      return {
        kind: 'service',
        target: String(action.service.listenPort),
        detail: `port added: ${describeService(action.service)}`,
      };
    case 'update-service': {
      const detail = `port changed: ${describeUpdate(action.from, action.service)}`;
      return { kind: 'service', target: String(action.service.listenPort), detail };
    }
    case 'delete-service':
      return {
        kind: 'service',
        target: String(action.service.listenPort),
        detail: `port removed: ${describeService(action.service)}`,
      };
    case 'add-target':
      return { kind: 'target', target: action.host, detail: `target added: private (server ${action.serverId})` };
    case 'remove-target': {
      const why = action.why === 'public' ? 'it uses its public address' : 'not managed by KeyBuzz';
      return { kind: 'target', target: action.target.name, detail: `target removed: ${why} (${action.target.key})` };
    }
  }
}

/** What a load balancer needs if this action is due, for the results of checks: "target haproxy-02". */
export function describeNeed(action: Action): string {
  switch (action.do) {
    case 'create':
      return 'to be created';
    case 'change-type':
      return `type ${action.to} (has ${action.from})`;
    case 'change-algorithm':
      return `algorithm ${action.to} (has ${action.from})`;
    case 'detach':
      return `address ${action.address} removed`;
    case 'attach':
      return `address ${action.address}`;
    case 'enable-public':
      return 'its public interface on';
    case 'disable-public':
      return 'its public interface off';
    case 'add-service':
      return `port ${action.service.listenPort}`;
    case 'update-service': {
      const { from, service } = action;
      return `other settings for port ${service.listenPort} (${describeUpdate(from, service)})`;
    }
    case 'delete-service':
      return `port ${action.service.listenPort} removed`;
    case 'add-target':
      return `target ${action.host}`;
    case 'remove-target':
      return `target ${action.target.name} removed`;
  }
}
