import { findAction, showAction } from './actions.ts';
import { actOnBalancer } from './balancer-actions.ts';
import { createBalancer, deleteBalancer, findBalancer, updateBalancer } from './balancers.ts';
import { page } from './lists.ts';
import { ApiFault, notFound, TYPES, type Action, type World } from './model.ts';
import { actOnServer, findServer } from './servers.ts';
import { showBalancer, showFirewall, showNetwork, showServer, showType } from './show.ts';
import { actOnRrset, createRrset, findRrset, findZone, showRrset, showZone } from './zones.ts';

/** A request with the parameters of its path. */
interface RouteRequest {
  world: World;
  parts: Record<string, string>;
  query: URLSearchParams;
  body: unknown;
}

/** The API's answer; `action` is the one that the request started. */
export interface Answer {
  status: number;
  body: Record<string, unknown> | undefined;
  action?: Action;
}

const ok = (body: Record<string, unknown>): Answer => ({ status: 200, body });
const readId = ({ parts }: RouteRequest, name = 'id') => Number(parts[name]);

function started(world: World, action: Action, body: Record<string, unknown> = {}): Answer {
  return { status: 201, body: { ...body, action: showAction(world, action) }, action };
}

function listActions({ world, query }: RouteRequest): Answer {
  const ids = query.getAll('id').map(Number);
  if (ids.length === 0) {
    const details = { announcement: 'https://docs.hetzner.cloud/changelog' };
    throw new ApiFault(410, 'deprecated_api_endpoint', 'listing all actions was removed', details);
  }
  const found = ids.map((id) => ({ name: '', ...findAction(world, id) }));
  return ok(page(found, { key: 'actions', query }, (one) => showAction(world, one)));
}

function actionsOn({ world, query }: RouteRequest, type: 'load_balancer' | 'server' | 'firewall', id?: number): Answer {
  const wanted = query.getAll('status');
  const found = [...world.actions.values()].filter(({ resources, status }) => {
    const isOnResource = resources.some(
      (resource) => resource.type === type && (id === undefined || resource.id === id),
    );
    return isOnResource && (wanted.length === 0 || wanted.includes(status));
  });
  const named = found.map((one) => ({ name: '', ...one }));
  return ok(page(named, { key: 'actions', query }, (one) => showAction(world, one)));
}

function routeList<T extends { id: number; name: string }>(
  key: string,
  all: (world: World) => Iterable<T>,
  show: (world: World, one: T) => object,
) {
  return ({ world, query }: RouteRequest): Answer =>
    ok(page([...all(world)], { key, query }, (one) => show(world, one)));
}

function one<T>(map: (world: World) => ReadonlyMap<number, T>, key: string, show: (world: World, one: T) => object) {
  return (request: RouteRequest): Answer => {
    const found = map(request.world).get(readId(request));
    if (found === undefined) throw notFound(`${key} with ID '${request.parts.id ?? ''}'`);
    return ok({ [key]: show(request.world, found) });
  };
}

const getBalancers = (world: World) => world.balancers;
const getServers = (world: World) => world.servers;
const getNetworks = (world: World) => world.networks;
const getZone = ({ world, parts }: RouteRequest) => findZone(world, parts.zone ?? '');
const getRrset = (request: RouteRequest) =>
  findRrset(getZone(request), request.parts.name ?? '', request.parts.type ?? '');

type Handler = (request: RouteRequest) => Answer;

const RRSET = '/zones/:zone/rrsets/:name/:type';

const ROUTES: [method: string, path: string, handler: Handler][] = [
  ['GET', '/actions', listActions],
  [
    'GET',
    '/actions/:id',
    (request) => ok({ action: showAction(request.world, findAction(request.world, readId(request))) }),
  ],
  [
    'GET',
    '/load_balancer_types',
    routeList(
      'load_balancer_types',
      () => TYPES,
      (_, type) => showType(type),
    ),
  ],
  ['GET', '/load_balancers', routeList('load_balancers', (world) => world.balancers.values(), showBalancer)],
  [
    'POST',
    '/load_balancers',
    ({ world, body }) => {
      const { balancer, action } = createBalancer(world, body);
      return started(world, action, { load_balancer: showBalancer(world, balancer) });
    },
  ],
  ['GET', '/load_balancers/:id', one(getBalancers, 'load_balancer', showBalancer)],
  [
    'PUT',
    '/load_balancers/:id',
    (request) => {
      const balancer = findBalancer(request.world, readId(request));
      updateBalancer(request.world, balancer, request.body);
      return ok({ load_balancer: showBalancer(request.world, balancer) });
    },
  ],
  [
    'DELETE',
    '/load_balancers/:id',
    (request) => {
      deleteBalancer(request.world, findBalancer(request.world, readId(request)));
      return { status: 204, body: undefined };
    },
  ],
  [
    'GET',
    '/load_balancers/:id/actions',
    (request) => actionsOn(request, 'load_balancer', findBalancer(request.world, readId(request)).id),
  ],
  [
    'POST',
    '/load_balancers/:id/actions/:command',
    (request) => {
      const { world, body } = request;
      const balancer = findBalancer(world, readId(request));
      return started(world, actOnBalancer(request.parts.command ?? '', { world, balancer, body }));
    },
  ],
  ['GET', '/firewalls', routeList('firewalls', (world) => world.firewalls.values(), showFirewall)],
  ['GET', '/firewalls/actions', (request) => actionsOn(request, 'firewall')],
  ['GET', '/networks', routeList('networks', (world) => world.networks.values(), showNetwork)],
  ['GET', '/networks/:id', one(getNetworks, 'network', showNetwork)],
  ['GET', '/servers', routeList('servers', (world) => world.servers.values(), showServer)],
  ['GET', '/servers/actions', (request) => actionsOn(request, 'server')],
  ['GET', '/servers/:id', one(getServers, 'server', showServer)],
  [
    'GET',
    '/servers/:id/actions',
    (request) => actionsOn(request, 'server', findServer(request.world, readId(request)).id),
  ],
  [
    'POST',
    '/servers/:id/actions/:command',
    (request) =>
      started(
        request.world,
        actOnServer(request.world, findServer(request.world, readId(request)), request.parts.command ?? ''),
      ),
  ],
  [
    'GET',
    '/zones',
    routeList(
      'zones',
      (world) => world.zones.values(),
      (_, zone) => showZone(zone),
    ),
  ],
  ['GET', '/zones/:zone', (request) => ok({ zone: showZone(getZone(request)) })],
  [
    'GET',
    '/zones/:zone/rrsets',
    (request) => {
      const zone = getZone(request);
      const types = request.query.getAll('type');
      const sets = zone.rrsets
        .filter(({ type }) => types.length === 0 || types.includes(type))
        .map((set) => ({ id: `${set.name}/${set.type}`, ...set }));
      return ok(page(sets, { key: 'rrsets', query: request.query, mostPerPage: 100 }, (set) => showRrset(zone, set)));
    },
  ],
  [
    'POST',
    '/zones/:zone/rrsets',
    (request) => {
      const zone = getZone(request);
      const { rrset, action } = createRrset(request.world, zone, request.body);
      return started(request.world, action, { rrset: showRrset(zone, rrset) });
    },
  ],
  ['GET', RRSET, (request) => ok({ rrset: showRrset(getZone(request), getRrset(request)) })],
  [
    'POST',
    `${RRSET}/actions/:command`,
    (request) => {
      const { world, body, parts } = request;
      return started(
        world,
        actOnRrset(world, { zone: getZone(request), rrset: getRrset(request), command: parts.command ?? '', body }),
      );
    },
  ],
];

const COMPILED = ROUTES.map(([method, path, handler]) => {
  const pattern = path.replace(/:(\w+)/g, (_, name: string) => (name === 'id' ? '(?<id>\\d+)' : `(?<${name}>[^/]+)`));
  return { method, path, pattern: new RegExp(`^${pattern}$`), handler };
});

/** The path as in the API's specification: `/load_balancers/{id}`. */
export function findPathTemplate(method: string, path: string): string {
  const found = COMPILED.find((route) => route.method === method && route.pattern.test(path));
  return (found?.path ?? '')
    .replace(':command', found?.pattern.exec(path)?.groups?.command ?? '')
    .replace(':zone', '{id_or_name}')
    .replace(':name', '{rr_name}')
    .replace(':type', '{rr_type}')
    .replace(/:(\w+)/g, '{$1}');
}

/** Answers a request. Throws ApiFault. */
export function route(
  world: World,
  asked: { method: string; path: string; query: URLSearchParams; body: unknown },
): Answer {
  const fitting = COMPILED.filter(({ pattern }) => pattern.test(asked.path));
  const found = fitting.find(({ method }) => method === asked.method);
  if (found === undefined && fitting.length > 0) throw new ApiFault(405, 'method_not_allowed', 'method not allowed');
  const groups = found?.pattern.exec(asked.path)?.groups ?? {};
  if (found === undefined) throw notFound('this endpoint');
  const parts = Object.fromEntries(Object.entries(groups).map(([name, text]) => [name, decodeURIComponent(text)]));
  return found.handler({ world, parts, query: asked.query, body: asked.body });
}
