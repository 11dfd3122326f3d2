import type { ConnectionOptions, TLSSocket } from 'node:tls';

/** Stands in for `tls` in ioredis: Node can't take a snapshot once that module is loaded. */
export function connect(options: ConnectionOptions): TLSSocket {
  return process.getBuiltinModule('node:tls').connect(options);
}
