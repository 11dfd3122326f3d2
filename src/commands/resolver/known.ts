import { select, type Host } from '../../inventory/index.ts';
import type { LatestResults } from '../../monitoring/alerts/latest-results.ts';
import type { SubjectState } from '../../monitoring/alerts/state.ts';
import type { RunState } from '../../jobs/run/state.ts';
import { isPassing, ONE_PRIMARY, type HostService } from '../../modules/contract/checks.ts';
import type { Module } from '../../modules/contract/module.ts';
import { isDown, isSystemUnit } from '../../modules/contract/services.ts';
import type { Spec } from '../grammar/spec.ts';

/** All that words can refer to, as KeyBuzz last saw it. */
export interface Known {
  verbs: readonly Spec[];
  modules: readonly Module[];
  hosts: Host[];
  services: readonly HostService[];
  apps: readonly string[];
  results: readonly LatestResults[];
  /** Runs that change something: the open ones, then the newest. */
  runs: readonly RunState[];
  alerts: readonly SubjectState[];
  /** The locks that are held. */
  locks: readonly string[];
}

/** A module's name and its other names. */
export const namesOf = ({ name, aliases = [] }: Module): string[] => [name, ...aliases];

/** The hosts that run the module's own service, without those that only route to it. */
export function nodesOf({ name, roles = {} }: Module, known: Pick<Known, 'hosts'>): string[] {
  const own = Object.values(roles).filter(({ ports }) => ports?.[name] !== undefined);
  return own.flatMap(({ hosts }) => select(known, hosts)).map((host) => host.name);
}

/** The modules that have a node on this host. */
export function clustersOn(host: string, known: Known): Module[] {
  const hosts = known.hosts.filter(({ name }) => name === host);
  return known.modules.filter((module) => nodesOf(module, { hosts }).length > 0);
}

/** Undefined for a node of a cluster whose primary is unknown, and for any other host. */
export function roleOf(host: string, known: Known): 'primary' | 'replica' | undefined {
  const [cluster] = clustersOn(host, known);
  const { results = [] } = known.results.find(({ module }) => module === cluster?.name) ?? {};
  const primary = results.find(({ check, answer }) => check === ONE_PRIMARY && isPassing(answer));
  if (primary === undefined) return undefined;
  return primary.value === host ? 'primary' : 'replica';
}

/** What was wrong with a host when it was last checked, if anything. */
export function problemOf(host: string, known: Known): 'unreachable' | 'failing' | undefined {
  const deployed = known.results.filter(({ isAbsent }) => isAbsent !== true);
  if (deployed.some(({ unreachable }) => unreachable.some((one) => one.host === host))) return 'unreachable';
  const blamed = deployed
    .flatMap(({ results }) => results.filter(({ answer }) => answer === 'fail'))
    .flatMap(({ stopped = [], faulty = [] }) => [...stopped.map((one) => one.host), ...faulty]);
  return blamed.includes(host) ? 'failing' : undefined;
}

/** A service's name as people type it. */
export const shortName = (service: string): string => service.toLowerCase().replace(/\.service$/, '');

/** The services of a host: those that are down first, and none that every host has. */
export function servicesOn(host: string, known: Known): HostService[] {
  return known.services
    .filter((service) => service.host === host && !isSystemUnit(service))
    .sort((a, b) => Number(isDown(b) && !b.isStale) - Number(isDown(a) && !a.isStale));
}

/** What the module's main service is called on a host. If none was seen there: what a deploy would call it. */
export function mainServices(module: Module, host: string, known: Known): string[] {
  const { traces = [] } = module;
  const services = servicesOn(host, known);
  const listening = services.filter(({ ports }) => ports.some((port) => traces.includes(String(port))));
  // A service that is down has no ports.
  const deployed = services.filter(({ name }) => traces.includes(name));
  const similar = services.filter(({ name, image }) =>
    `${name} ${image}`.split(/[\W_]/).some((part) => namesOf(module).includes(part)),
  );
  const found = [listening, deployed, similar].find((some) => some.length > 0);
  return (found?.map(({ name }) => name) ?? traces.filter((trace) => trace.endsWith('.service'))).map(shortName);
}
