import type { Client } from 'hcloud-js';
import type { BalancerService } from '../modules/contract/cloud.ts';
import { validateId, type ApiSession } from './client.ts';
import type { CurrentBalancer, CurrentTarget } from './current-state.ts';
import type { Action } from './reconcile.ts';

/** For people who look at Hetzner's console. */
const LABELS = { 'managed-by': 'keybuzz' };

function encodeHealthCheck({ health: { protocol, port, interval, timeout, retries, http } }: BalancerService) {
  const httpCheck =
    http === undefined
      ? {}
      : { http: { domain: null, path: http.path, tls: http.tls, status_codes: http.statusCodes } };
  return { protocol, port, interval, timeout, retries, ...httpCheck };
}

function serviceBody(service: BalancerService) {
  return {
    protocol: service.protocol,
    listen_port: service.listenPort,
    destination_port: service.destinationPort,
    proxyprotocol: service.proxyProtocol,
    health_check: encodeHealthCheck(service),
  };
}

/** Without network and targets: the fixed address is set when attaching, and private targets need the network. */
async function create(client: Client, { desired, networkZone }: Extract<Action, { do: 'create' }>): Promise<unknown> {
  const { name, type, algorithm, isPublic, services } = desired;
  const body = {
    name,
    load_balancer_type: type,
    network_zone: networkZone,
    algorithm: { type: algorithm },
    public_interface: isPublic,
    labels: LABELS,
    services: services.map(serviceBody),
  };
  // Not through hcloud-js, which drops the action we have to wait for.
  return (await client.axios.post<{ action: unknown }>('/load_balancers', body)).data.action;
}

function removeTarget(client: Client, id: number, target: CurrentTarget): Promise<unknown> {
  const { actions } = client.loadBalancers;
  if (target.serverId !== undefined) return actions.removeTarget(id, 'server', { id: validateId(target.serverId) });
  if (target.kind === 'ip') return actions.removeTarget(id, 'ip', undefined, undefined, { ip: target.name });
  return actions.removeTarget(id, 'label_selector', undefined, { selector: target.name });
}

function change(client: Client, id: number, action: Exclude<Action, { do: 'create' }>): Promise<unknown> {
  const { actions } = client.loadBalancers;
  switch (action.do) {
    case 'change-type':
      return actions.changeType(id, action.to);
    case 'change-algorithm':
      return actions.changeAlgorithm(id, action.to);
    case 'detach':
      return actions.detachFromNetwork(id, validateId(action.networkId));
    case 'attach':
      return actions.attachToNetwork(id, validateId(action.networkId), action.address);
    case 'enable-public':
      return actions.enablePublicInterface(id);
    case 'disable-public':
      return actions.disablePublicInterface(id);
    case 'delete-service':
      return actions.deleteService(id, action.service.listenPort);
    case 'add-target':
      return actions.addTarget(id, 'server', { id: validateId(action.serverId) }, true);
    case 'remove-target':
      return removeTarget(client, id, action.target);
    case 'add-service':
    case 'update-service': {
      const { service } = action;
      const { protocol, listenPort, destinationPort, proxyProtocol } = service;
      const parameters = [
        id,
        protocol,
        listenPort,
        destinationPort,
        proxyProtocol,
        encodeHealthCheck(service),
      ] as const;
      return action.do === 'add-service' ? actions.addService(...parameters) : actions.updateService(...parameters);
    }
  }
}

/** Performs one action and waits until it has finished. Does not retry. Throws HetznerError. */
export async function request(api: ApiSession, current: CurrentBalancer | undefined, action: Action): Promise<void> {
  await api.act((client) => {
    if (action.do === 'create') return create(client, action);
    if (current === undefined) throw new Error(`${action.do} needs a load balancer`);
    return change(client, validateId(current.id), action);
  });
}
