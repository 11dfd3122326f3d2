import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { extname, join, normalize } from 'node:path';
import { WebSocketServer, type WebSocket } from 'ws';
import { SandboxError, type SlackSandbox } from '../slack/index.ts';
import { perform, type ActResult } from './acts.ts';
import type { Faults } from './faults.ts';
import { Request, type Push } from './protocol.ts';
import { seenBy, type SeenParts } from './seen.ts';

export interface WebOptions {
  slack: SlackSandbox;
  /** Failures that the page can simulate. */
  faults: Faults;
  parts: Omit<SeenParts, 'faults'>;
  /** Directory of the built page. */
  directory: string;
  /** Default: a free one. */
  port?: number;
}

/** The page, served on 127.0.0.1. */
export interface Web {
  url: string;
  close: () => Promise<void>;
}

const TYPES: Record<string, string> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
};

/** Load nothing from other origins, and don't let other sites embed the page. */
const HEADERS = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; connect-src 'self'; frame-ancestors 'none'; base-uri 'none'",
  'x-content-type-options': 'nosniff',
  'cache-control': 'no-store',
};

/** Changes within this time are sent as one update. */
const UPDATE_DELAY_MS = 40;

/** Rejects requests from other sites' pages and through rebound DNS names. */
function isSameOrigin(request: IncomingMessage, port: number): boolean {
  const { host = '', origin } = request.headers;
  const names = [`127.0.0.1:${port}`, `localhost:${port}`];
  return names.includes(host) && (origin === undefined || names.some((name) => origin === `http://${name}`));
}

async function serveFile(directory: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { pathname } = new URL(request.url ?? '/', 'http://127.0.0.1');
  const file = normalize(join(directory, pathname === '/' ? 'index.html' : pathname));
  const content = file.startsWith(directory) ? await readFile(file).catch(() => undefined) : undefined;
  if (content === undefined) return void response.writeHead(404, HEADERS).end('Page not found');
  const type = TYPES[extname(file)] ?? 'application/octet-stream';
  response.writeHead(200, { ...HEADERS, 'content-type': type }).end(content);
}

/** An open page, and the person it acts as. */
interface Page {
  socket: WebSocket;
  person: string;
}

/** What people read when the app doesn't react to a command or click, by the error's code. */
const NO_REACTION: Readonly<Record<string, string>> = {
  no_connection: 'KeyBuzz is not connected to Slack.',
  no_ack: 'KeyBuzz is not responding.',
};

function describeError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return (error instanceof SandboxError ? NO_REACTION[error.code] : undefined) ?? error.message;
}

async function answer({ slack, faults }: WebOptions, page: Page, text: string): Promise<Push & { type: 'answer' }> {
  const request = Request.safeParse(parse(text));
  if (!request.success) return { type: 'answer', id: -1, error: 'This page is outdated. Reload it.' };
  const { id, act } = request.data;
  try {
    let result: ActResult = {};
    if (act.do === 'become') page.person = slack.person(act.person).id;
    else if (act.do === 'fault') await faults.set(act.fault, act.on);
    else result = await perform(slack, page.person, act);
    return { type: 'answer', id, ...result };
  } catch (error) {
    return { type: 'answer', id, error: describeError(error) };
  }
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Serves the page and its WebSocket. Rejects with the server's error if the port is taken. */
export async function startWeb(options: WebOptions): Promise<Web> {
  const { slack, faults, parts, directory } = options;
  const pages = new Set<Page>();
  const server = createServer((request, response) => {
    if (isSameOrigin(request, port)) void serveFile(directory, request, response);
    else response.writeHead(403, HEADERS).end('This page only works on this machine');
  });
  server.listen(options.port ?? 0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;

  const push = (page: Page, what: Push) => page.socket.send(JSON.stringify(what));
  const show = (page: Page) =>
    push(page, { type: 'seen', seen: seenBy(slack, page.person, { ...parts, faults: faults.list() }) });
  let timer: NodeJS.Timeout | undefined;
  const showAll = () => {
    timer ??= setTimeout(() => {
      timer = undefined;
      pages.forEach(show);
    }, UPDATE_DELAY_MS);
  };
  const stops = [slack.on('change', showAll), slack.on('connections', showAll), faults.onChange(showAll)];

  const sockets = new WebSocketServer({ noServer: true, maxPayload: 100_000 });
  server.on('upgrade', (request, socket, head) => {
    if (!isSameOrigin(request, port)) return void socket.destroy();
    sockets.handleUpgrade(request, socket, head, (opened) => {
      const page: Page = { socket: opened, person: slack.person('operator').id };
      pages.add(page);
      opened.on('close', () => pages.delete(page));
      opened.on('error', () => opened.terminate());
      opened.on('message', (data: Buffer) => {
        void answer(options, page, data.toString('utf8')).then((what) => {
          push(page, what);
          show(page);
        });
      });
      show(page);
    });
  });
  return {
    url: `http://127.0.0.1:${port}/`,
    async close() {
      stops.forEach((stop) => stop());
      clearTimeout(timer);
      pages.forEach(({ socket }) => socket.terminate());
      sockets.close();
      server.close();
      server.closeAllConnections();
      await once(server, 'close');
    },
  };
}
