import type { Fault } from '../answers.ts';
import { SERVERS } from './cluster.ts';
import { SILENT_REDIS } from './faults.ts';

type Node = keyof typeof SERVERS;

export const NODES = Object.keys(SERVERS) as Node[];

/** The host's Redis is stopped. `written` is the time of its last write, and 0 means that it has no data. */
export const stop = (host: Node, written = 9000): Fault => [
  host,
  { ...SILENT_REDIS, redis: 'stopped', 'redis.written': String(written) },
];

/** The host's Sentinel is stopped, and its file is still there. */
export const stopSentinel = (host: Node): Fault => [
  host,
  { sentinel: 'stopped', 'sentinel.ip': '', 'sentinel.saved': '' },
];

/** The host's replica has lost its connection to the primary. */
export const cutOff = (host: Node): Fault => [host, { 'redis.master_link_status': 'down' }];

/** The file of the host's Sentinel names this primary, which the failover with the number `epoch` has chosen. */
export const saved = (host: Node, primary: Node, epoch: number): Fault => [
  host,
  { 'sentinel.saved-primary': SERVERS[primary], 'sentinel.saved-epoch': String(epoch) },
];

/** No Sentinel has ever been able to write its file. */
export const forgetful = (): Fault[] => NODES.map((host) => [host, { 'sentinel.saved-epoch': '' }]);
