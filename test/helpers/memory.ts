import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

/** The process's memory inside and outside the heap after a garbage collection, in bytes. */
export function heldBytes(): number {
  collect();
  // Node 24 counts the buffers that one collection has freed until the next begins.
  collect();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}
