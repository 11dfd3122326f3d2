import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { run } from '../host/process.ts';

/** Addresses of the hosts that a port's connections can go to. */
export type Targets = (port: number) => readonly string[];

/** A load balancer in the fleet's network that forwards connections to the same port of a target. */
export interface Balancer {
  /** Stops listening and closes all connections. */
  shut(): void;
  /** Starts listening again. */
  open(): void;
  close(): Promise<void>;
}

/** Targets that don't accept a connection in this time are skipped. */
const CONNECT_MS = 1_000;

function connectTo(host: string, port: number): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: CONNECT_MS });
    const finish = (answer: Socket | undefined) => {
      socket.setTimeout(0);
      resolve(answer);
      if (answer === undefined) socket.destroy();
    };
    socket.once('connect', () => finish(socket));
    for (const event of ['error', 'timeout']) socket.once(event, () => finish(undefined));
  });
}

/**
 * Starts a load balancer at an address in the fleet's network, in which this process must run. Connections go to the
 * next reachable target, round-robin; without one they are closed at once.
 */
export async function startBalancer(
  netns: string,
  { address, ports, targets }: { address: string; ports: readonly number[]; targets: Targets },
): Promise<Balancer> {
  await run(['ip', '-n', netns, 'addr', 'replace', `${address}/32`, 'dev', 'br0']);
  const sockets = new Set<Socket>();
  let next = 0;
  const track = (socket: Socket) => {
    sockets.add(socket);
    socket.on('error', () => undefined).once('close', () => sockets.delete(socket));
  };
  async function forward(client: Socket, port: number): Promise<void> {
    track(client);
    const all = targets(port);
    // Other connections advance `next` while this one waits for a target.
    const first = next++;
    for (let at = 0; at < all.length; at += 1) {
      const server = await connectTo(all[(first + at) % all.length] ?? '', port);
      if (server === undefined) continue;
      track(server);
      client.once('close', () => server.destroy()).pipe(server);
      server.once('close', () => client.destroy()).pipe(client);
      return;
    }
    client.destroy();
  }
  const servers: [Server, number][] = ports.map((port) => [createServer((client) => void forward(client, port)), port]);
  const shut = () => {
    for (const [server] of servers) server.close();
    for (const socket of sockets) socket.destroy();
  };
  const open = () => {
    for (const [server, port] of servers) server.listen(port, address);
  };
  open();
  await Promise.all(servers.map(([server]) => once(server, 'listening')));
  return {
    shut,
    open,
    async close() {
      const closed = servers.filter(([server]) => server.listening).map(([server]) => once(server, 'close'));
      shut();
      await Promise.all(closed);
      await run(['ip', '-n', netns, 'addr', 'del', `${address}/32`, 'dev', 'br0']);
    },
  };
}
