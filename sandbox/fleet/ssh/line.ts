import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';

/** A simulated host's network link, with all of its connections and ways to break it. */
export interface Line {
  port: number;
  /** Closes every connection at once. False if there was none. */
  cut(): boolean;
  /** Like an unplugged cable: no data passes and nothing closes until the returned function is called. */
  silence(): () => void;
  /** Closes every connection and refuses new ones until the returned function is called. */
  refuse(): Promise<() => Promise<void>>;
  close(): Promise<void>;
}

/** Listens, and passes each connection to `onConnection`. Rejects when the address or port isn't available. */
export async function openLine(address: string, port: number, onConnection: (socket: Socket) => void): Promise<Line> {
  const sockets = new Set<Socket>();
  const waiting = new Set<Socket>();
  let isSilent = false;

  const accept = (socket: Socket) => {
    waiting.delete(socket);
    onConnection(socket);
    socket.resume();
  };
  const server = createServer({ pauseOnConnect: true, noDelay: true }, (socket) => {
    sockets.add(socket);
    socket.on('error', () => undefined);
    socket.on('close', () => {
      sockets.delete(socket);
      waiting.delete(socket);
    });
    if (isSilent) waiting.add(socket);
    else accept(socket);
  });
  const listen = async (on: number) => {
    server.listen(on, address);
    await once(server, 'listening');
  };
  await listen(port);
  const bound = server.address();
  const boundPort = typeof bound === 'object' && bound !== null ? bound.port : port;

  const cut = () => {
    const hadConnections = sockets.size > 0;
    for (const socket of sockets) socket.destroy();
    return hadConnections;
  };
  const stop = async () => {
    if (!server.listening) return;
    const closed = once(server, 'close');
    server.close();
    cut();
    await closed;
  };
  return {
    port: boundPort,
    cut,
    silence() {
      isSilent = true;
      const held = [...sockets];
      for (const socket of held) {
        socket.pause();
        socket.cork();
      }
      return () => {
        isSilent = false;
        for (const socket of held) {
          socket.uncork();
          socket.resume();
        }
        for (const socket of Array.from(waiting)) accept(socket);
      };
    },
    async refuse() {
      await stop();
      return () => listen(boundPort);
    },
    close: stop,
  };
}
