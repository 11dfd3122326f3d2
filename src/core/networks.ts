import { isIPv4 } from 'node:net';
import { networkInterfaces } from 'node:os';

function toNumber(address: string): number {
  return address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0);
}

function toAddress(value: number): string {
  return [24, 16, 8, 0].map((shift) => (value >>> shift) & 255).join('.');
}

/** The first address of a network, as a number, and how many it has. A single address is a network of one. */
function toRange(network: string): { first: number; size: number } {
  const [address = '', length = '32'] = network.split('/');
  const size = 2 ** (32 - Number(length));
  return { first: Math.floor(toNumber(address) / size) * size, size };
}

/** True for an IPv4 network in CIDR notation that starts at its first address: `10.0.0.0/16`, not `10.0.0.1/16`. */
export function isNetwork(text: string): boolean {
  const [, address = ''] = /^(.+)\/(?:[12]?\d|3[0-2])$/.exec(text) ?? [];
  return isIPv4(address) && toRange(text).first === toNumber(address);
}

/** True if two networks have an address in common. Either may be a single address. */
export function overlaps(one: string, other: string): boolean {
  const [a, b] = [toRange(one), toRange(other)];
  return a.first < b.first + b.size && b.first < a.first + a.size;
}

/** True if a network lies within one of the private ranges of RFC 1918. */
export function isPrivate(network: string): boolean {
  return ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'].some(
    (range) => overlaps(range, network) && toRange(network).size <= toRange(range).size,
  );
}

/** The nth address of a network: the 10th of `10.0.0.0/16` is `10.0.0.10`. */
export function nthAddress(network: string, n: number): string {
  return toAddress(toRange(network).first + n);
}

/** `10.0.0.0/16` as `10.0.0.0/255.255.0.0`. */
export function withNetmask(network: string): string {
  const { first, size } = toRange(network);
  return `${toAddress(first)}/${toAddress(2 ** 32 - size)}`;
}

/** The IP addresses of this machine's network interfaces. */
export function listLocalAddresses(): string[] {
  return Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address));
}
