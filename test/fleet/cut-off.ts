import { connect, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import type { Fleet } from './host/fleet.ts';
import { until } from './host/process.ts';

/** Makes Redis, PostgreSQL and RabbitMQ close the connection. */
const GOODBYE = 'QUIT\r\nQUIT\r\n';

const CONNECT_EVERY_MS = 100;

/** Together they take longer than HAProxy needs to mark a silent node down. */
const CONNECTIONS = 100;

/**
 * Drops the packets between haproxy-01 and a node, while clients keep connecting to that proxy's port. Throws if one of
 * them is left waiting.
 */
export async function expectNoHangingConnection(fleet: Fleet, node: string, port: number): Promise<void> {
  const sockets: Socket[] = [];
  await fleet.splitBetween('haproxy-01', node);
  try {
    while (sockets.length < CONNECTIONS) {
      const socket = connect(port, '10.0.0.11').on('error', () => undefined);
      socket.resume().write(GOODBYE);
      sockets.push(socket);
      await delay(CONNECT_EVERY_MS);
    }
    await until('HAProxy to close every connection', 20_000, () => sockets.every(({ closed }) => closed) || undefined);
  } finally {
    for (const socket of sockets) socket.destroy();
    await fleet.heal();
  }
}
