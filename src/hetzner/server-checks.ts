import type { DesiredCloud } from '../modules/contract/cloud.ts';
import type { Project } from './current-state.ts';
import { buildResult, noFindings, type CloudCheck } from './findings.ts';
import type { ServerResponse } from './schemas.ts';

const listAddresses = ({ private_net }: ServerResponse): string[] => private_net.map(({ ip }) => ip);

const format = (addresses: readonly string[]): string =>
  addresses.length === 0 ? 'no private address' : addresses.join(' and ');

/** How a host's server differs from the inventory; empty if it doesn't. */
export function describeMismatch(
  { host, address }: DesiredCloud['servers'][number],
  servers: readonly ServerResponse[],
): string {
  const named = servers.find(({ name }) => name === host);
  const holder = servers.find((server) => listAddresses(server).includes(address));
  if (named !== undefined && named === holder) return '';
  if (named !== undefined) {
    const has = listAddresses(named);
    const what =
      has.length === 0
        ? `${host} has no private address at Hetzner, should have ${address}`
        : `${host} has ${format(has)} at Hetzner, not ${address}`;
    return holder === undefined ? what : `${what}, which ${holder.name} has`;
  }
  return holder === undefined
    ? `${host} is not in the Hetzner project`
    : `${address} belongs to ${holder.name} at Hetzner, not to ${host}`;
}

/** Compares the inventory with the project's servers. Servers missing from the inventory are only a warning. */
export function assessServers(
  { servers: desired, otherServers = [] }: DesiredCloud,
  { servers }: Pick<Project, 'servers'>,
): CloudCheck {
  const faults = desired.map((one) => describeMismatch(one, servers)).filter((fault) => fault !== '');
  const isKnown = (server: ServerResponse) =>
    otherServers.includes(server.name) ||
    desired.some(({ host, address }) => host === server.name || listAddresses(server).includes(address));
  const unknownServers = servers.filter((server) => !isKnown(server));
  const warnings = unknownServers.map(
    (server) => `${server.name} (${format(listAddresses(server))}) is not in the inventory`,
  );
  const value = { ok: desired.length - faults.length, of: desired.length };
  return buildResult('servers', { ...noFindings(), faults, warnings }, { value, text: 'Servers match the inventory' });
}

/** Warns about servers with data that one request could wipe. `servers` reports those that are missing. */
export function assessProtection(
  { serversWithData = [] }: DesiredCloud,
  { servers }: Pick<Project, 'servers'>,
): CloudCheck {
  const all = servers.filter(({ name }) => serversWithData.includes(name));
  const open = all.filter(({ protection }) => !protection.delete || !protection.rebuild).map(({ name }) => name);
  const warning = `No delete and rebuild protection for ${open.join(', ')}. Turn it on in the Hetzner Console`;
  return buildResult(
    'protection',
    { ...noFindings(), warnings: open.length === 0 ? [] : [warning] },
    { value: { ok: all.length - open.length, of: all.length }, text: 'Servers with data are protected' },
  );
}
