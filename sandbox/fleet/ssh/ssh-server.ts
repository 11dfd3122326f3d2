import ssh2 from 'ssh2';
import type { AuthContext, Connection, ParsedKey, ServerChannel } from 'ssh2';
import { openLine, type Line } from './line.ts';
import { findMarker } from './shell.ts';

/** A program to execute: its script from standard input, and where its output goes. */
export interface Execution {
  stdin: string;
  write: (text: string | Buffer) => void;
  /** Aborted when the channel closes before the program ends. */
  signal: AbortSignal;
}

/** Resolves to the exit status. */
export type Execute = (execution: Execution) => Promise<number>;

export interface SshServerOptions {
  /** Loopback address of this host. */
  address: string;
  port: number;
  /** Host key, OpenSSH format. */
  hostKey: string;
  /** The only key that can log in, as in authorized_keys. */
  authorizedKey: string;
  execute: Execute;
  /** Called with the input that has arrived so far. False breaks the connection, and the rest never arrives. */
  arriving?: (text: string) => boolean;
  /** True makes the login shell exit with 0 before the script starts. */
  isShellBroken?: () => boolean;
}

export interface SshServer {
  port: number;
  /** Open connections. */
  connections: ReadonlySet<Connection>;
  line: Line;
  close(): Promise<void>;
}

function isAllowed(context: AuthContext, allowed: ParsedKey): boolean {
  if (context.method !== 'publickey' || context.key.algo !== allowed.type) return false;
  if (!context.key.data.equals(allowed.getPublicSSH())) return false;
  if (context.signature === undefined || context.blob === undefined) return true;
  return allowed.verify(context.blob, context.signature, context.hashAlgo);
}

/**
 * Reads as many bytes of input as the command asks for: a client that follows a unit keeps its input open. Undefined if
 * the connection broke before that, since bash then runs nothing.
 */
function readScript(channel: ServerChannel, command: string, { arriving }: Serving): Promise<string | undefined> {
  const bytes = Number(/read -r -N (\d+)/.exec(command)?.[1]);
  if (Number.isNaN(bytes)) throw new Error(`can only run scripts from stdin, not: ${command}`);
  return new Promise((resolve) => {
    let text = '';
    channel.setEncoding('utf8');
    channel.on('data', (chunk: string) => {
      text += chunk;
      if (arriving?.(text) === false) resolve(undefined);
      else if (Buffer.byteLength(text) >= bytes) resolve(text);
    });
    channel.on('close', () => resolve(undefined));
  });
}

type Serving = Pick<SshServerOptions, 'execute' | 'arriving' | 'isShellBroken'>;

async function runChannel(channel: ServerChannel, command: string, serving: Serving): Promise<void> {
  const closed = new AbortController();
  channel.on('close', () => closed.abort());
  channel.on('error', () => closed.abort());
  const write = (text: string | Buffer) => {
    if (!closed.signal.aborted) channel.write(text);
  };
  const stdin = await readScript(channel, command, serving);
  if (stdin === undefined) return;
  const isStarted = serving.isShellBroken?.() !== true;
  if (isStarted) write(findMarker(stdin));
  const status = isStarted ? await serving.execute({ stdin, write, signal: closed.signal }) : 0;
  if (closed.signal.aborted) return;
  channel.exit(status);
  channel.end();
}

function serve(connection: Connection, allowed: ParsedKey, serving: Serving): void {
  connection.on('error', () => undefined);
  connection.on('authentication', (context) =>
    isAllowed(context, allowed) ? context.accept() : context.reject(['publickey']),
  );
  connection.on('session', (acceptSession) => {
    acceptSession().on('exec', (acceptExec, _reject, info) => {
      const channel = acceptExec();
      runChannel(channel, info.command, serving).catch((error: unknown) => {
        channel.stderr.write(`simulated fleet: ${error instanceof Error ? error.message : String(error)}\n`);
        channel.exit(1);
        channel.end();
      });
    });
  });
}

/** A real SSH server on a loopback address that passes every program to `execute` instead of running it. */
export async function startSshServer(options: SshServerOptions): Promise<SshServer> {
  const parsed = ssh2.utils.parseKey(options.authorizedKey);
  if (parsed instanceof Error) throw parsed;
  const connections = new Set<Connection>();
  const server = new ssh2.Server({ hostKeys: [options.hostKey], ident: 'simulated-fleet' }, (connection) => {
    connections.add(connection);
    connection.on('close', () => connections.delete(connection));
    serve(connection, parsed, options);
  });
  const line = await openLine(options.address, options.port, (socket) => server.injectSocket(socket)).catch(
    (cause: unknown) => {
      const fix = 'The simulated fleet needs Linux, where every address of 127.0.0.0/8 is this machine.';
      throw new Error(`Could not start an SSH server on ${options.address}:${options.port}. ${fix}`, { cause });
    },
  );
  return {
    port: line.port,
    connections,
    line,
    async close() {
      for (const connection of connections) connection.end();
      await line.close();
    },
  };
}
