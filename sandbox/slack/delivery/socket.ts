import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { WebSocketServer, type WebSocket } from 'ws';
import { asJson, asText } from '../validation/blocks.ts';
import { announce, type World } from '../world.ts';
import type { Envelope } from './delivery.ts';
import type { Faults } from './faults.ts';

/** Slack's limit per app. */
const CONNECTIONS_MAX = 10;
/** How long a ticket is valid. */
const TICKET_LIFE_MS = 30_000;

interface Connection {
  socket: WebSocket;
  /** It gets no envelopes: a disconnect frame was sent, or no hello. */
  draining: boolean;
}

/** The reason in a disconnect frame. */
export type DisconnectReason = 'warning' | 'refresh_requested' | 'link_disabled' | 'too_many_websockets';

/** The workspace's Socket Mode server. */
export interface SocketMode {
  upgrade: (request: IncomingMessage, stream: Duplex, head: Buffer) => void;
  /** Sends the envelope over one connection, round-robin; false if there is none. */
  send: (envelope: Envelope) => boolean;
  /** Sends a disconnect frame to every connection, or to the one with this number (0 is the oldest). */
  disconnect: (reason: DisconnectReason, which?: number) => void;
  /** Breaks the TCP connections without a disconnect frame, like a network failure. */
  cut: () => void;
  /** How many connections can take an envelope. */
  connections: () => number;
  close: () => Promise<void>;
}

export interface SocketParts {
  world: World;
  faults: Faults;
  /** Interval of WebSocket pings. */
  pingIntervalMs: number;
  /** Called for each ack that arrives. */
  onAck: (envelopeId: string, payload: unknown) => void;
}

function takeTicket(world: World, request: IncomingMessage): boolean {
  const url = new URL(request.url ?? '/', 'ws://127.0.0.1');
  const ticket = url.searchParams.get('ticket') ?? '';
  const madeAtMs = world.tickets.get(ticket);
  world.tickets.delete(ticket);
  return url.pathname === '/link/' && madeAtMs !== undefined && world.nowMs() - madeAtMs <= TICKET_LIFE_MS;
}

function sendFrame(
  world: World,
  connection: Connection,
  body: Record<string, unknown>,
  kind: 'frame' | 'envelope' = 'frame',
): void {
  const raw = JSON.stringify(body);
  world.journal.note({ kind, name: asText(body.type), raw, params: body });
  connection.socket.send(raw);
}

function readAck(parts: SocketParts, text: string): void {
  let body: Record<string, unknown> | undefined;
  try {
    body = asJson(JSON.parse(text));
  } catch {
    body = undefined;
  }
  const envelopeId = asText(body?.envelope_id);
  if (envelopeId !== '') parts.onAck(envelopeId, body?.payload);
  else parts.world.journal.note({ kind: 'frame', name: 'unreadable', raw: text });
}

/** A Socket Mode server for the upgrade requests of an HTTP server. */
export function createSocketMode(parts: SocketParts): SocketMode {
  const { world, faults } = parts;
  const server = new WebSocketServer({ noServer: true });
  let connections: Connection[] = [];
  let next = 0;
  const debug = { host: 'sandbox-applink', build_number: 1, approximate_connection_time: 18_060 };
  const ready = (): Connection[] =>
    connections.filter((connection) => !connection.draining && connection.socket.readyState === connection.socket.OPEN);

  const accept = (socket: WebSocket): void => {
    const fault = faults.take('websocket', {});
    const connection: Connection = { socket, draining: connections.length >= CONNECTIONS_MAX || fault !== undefined };
    connections = [...connections, connection];
    socket.on('message', (data: Buffer) => readAck(parts, data.toString('utf8')));
    socket.on('error', () => socket.terminate());
    socket.on('close', () => {
      connections = connections.filter((each) => each !== connection);
      announce(world, 'connections', ready().length);
    });
    if (fault?.before === 'hang') return;
    if (connection.draining) {
      sendFrame(world, connection, {
        type: 'disconnect',
        reason: 'too_many_websockets',
        debug_info: { host: debug.host },
      });
      socket.close(1008);
      return;
    }
    const info = { app_id: world.app.appId };
    sendFrame(world, connection, {
      type: 'hello',
      num_connections: ready().length,
      debug_info: debug,
      connection_info: info,
    });
    announce(world, 'connections', ready().length);
  };

  const pings = setInterval(() => ready().forEach((connection) => connection.socket.ping()), parts.pingIntervalMs);

  return {
    upgrade: (request, stream, head) => {
      if (takeTicket(world, request)) server.handleUpgrade(request, stream, head, accept);
      else stream.end('HTTP/1.1 401 Unauthorized\r\nConnection: close\r\n\r\n');
    },
    send: (envelope) => {
      const open = ready();
      const connection = open[next++ % Math.max(open.length, 1)];
      if (!connection) return false;
      sendFrame(world, connection, { ...envelope }, 'envelope');
      return true;
    },
    disconnect: (reason, which) => {
      ready().forEach((connection, index) => {
        if (which !== undefined && which !== index) return;
        connection.draining = true;
        sendFrame(world, connection, { type: 'disconnect', reason, debug_info: { host: debug.host } });
      });
    },
    cut: () => connections.forEach((connection) => connection.socket.terminate()),
    connections: () => ready().length,
    close: async () => {
      clearInterval(pings);
      connections.forEach((connection) => connection.socket.terminate());
      await new Promise<void>((resolve) => server.close(() => resolve()));
    },
  };
}
