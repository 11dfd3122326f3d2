import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { CONNECT, type Connection } from './clients.ts';
import { END_SECONDS, type Address, type Application, type WitnessRecord, type Write } from './record.ts';

// The witness: an application that shares no code with KeyBuzz. It prints `ready`, reads an Application as a line of
// JSON, and prints `writing` once all its clients write. It answers each further line with its Writes since the last one,
// and the end of its input with a WitnessRecord, each as a line of JSON.

/** How long the clients get for their first write. */
const START_SECONDS = 60;

/** How long the service gets to create the table or the like, to give its values back, and to remove it. */
const SERVICE_SECONDS = 120;

/** Like a pool, a client opens only so many connections to an address at once. */
const CONNECTIONS_MAX = 20;

/** How long a lasting client waits for a connection before it opens another beside it. */
const PATIENCE_MS = 500;

/** Errors after which a load balancer would choose another address. */
const UNREACHABLE = ['ECONNREFUSED', 'EHOSTUNREACH', 'ETIMEDOUT'];

const input = createInterface({ input: process.stdin });
const inputEnded = once(input, 'close');
process.stdout.write('ready\n');
const [line] = (await once(input, 'line')) as [string];
const application = JSON.parse(line) as Application;
const { writeEveryMs = 100 } = application;

const clients: WitnessRecord['clients'] = {};
const sent: string[] = [];
const stopping = new AbortController();

const now = () => performance.now() / 1000;
const describeError = (error: unknown) => (error instanceof Error ? error.message || error.name : String(error));
const close = (connection: Connection | undefined) => void connection?.close().catch(() => undefined);

/** The address whose turn it is. */
function getAddress(turn: number): Address {
  const address = application.addresses[turn % application.addresses.length];
  if (address === undefined) throw new Error('The application has no address.');
  return address;
}

const connect = (turn: number) => CONNECT[application.service](getAddress(turn), application);

/**
 * Resolves with the first of several attempts to connect, and rejects when the oldest fails. An attempt that began just
 * before the service came back hangs until its timeout, which is no pause of the service.
 */
function connectSoonest(turn: number): Promise<Connection> {
  return new Promise<Connection>((resolve, reject) => {
    let isOver = false;
    const end = () => {
      isOver = true;
      clearInterval(timer);
    };
    const attempt = async () => {
      const connection = await connect(turn);
      if (isOver) close(connection);
      end();
      resolve(connection);
    };
    let attempts = 1;
    const timer = setInterval(() => {
      attempts += 1;
      if (attempts <= CONNECTIONS_MAX) void attempt().catch(() => undefined);
    }, PATIENCE_MS);
    attempt().catch(reject).finally(end);
  });
}

/** Writes the next value and records the result. Returns the error, if any. */
async function write(writes: Write[], turn: number, open: () => Promise<Connection>): Promise<unknown> {
  const value = `value-${sent.length}`;
  const sentTo = getAddress(turn).host;
  sent.push(value);
  let connection: Connection | undefined;
  try {
    connection = await open();
    // A connection that opens after the end must not write. Redis would create the key again after we removed it.
    if (stopping.signal.aborted) return undefined;
    await connection.write(value);
    writes.push({ value, result: 'acknowledged', at: now(), sentTo });
    return undefined;
  } catch (error) {
    const result = connection === undefined || connection.isRefusal(error) ? 'refused' : 'unknown';
    writes.push({ value, result, at: now(), error: describeError(error), sentTo });
    return error;
  }
}

/** Opens a connection for each write, to the addresses in turn. */
async function writeOnNewConnections(writes: Write[]): Promise<void> {
  const open = new Set<number>();
  const writeOnce = async (turn: number) => {
    let connection: Connection | undefined;
    open.add(turn);
    await write(writes, turn, async () => (connection = await connect(turn)));
    close(connection);
    open.delete(turn);
  };
  for (let turn = 0; !stopping.signal.aborted; turn += 1) {
    const rivals = [...open].filter((other) => getAddress(other) === getAddress(turn));
    if (rivals.length < CONNECTIONS_MAX) void writeOnce(turn);
    await delay(writeEveryMs);
  }
}

/** Keeps its connection whatever the replies are, and however long they take. Opens another only when it is closed. */
async function writeOnLastingConnection(writes: Write[], first: number): Promise<void> {
  let connection: Connection | undefined;
  let turn = first;
  while (!stopping.signal.aborted) {
    const next = delay(writeEveryMs);
    const error = await write(writes, turn, async () => (connection ??= await connectSoonest(turn)));
    if (error instanceof Error && 'code' in error && UNREACHABLE.includes(String(error.code))) turn += 1;
    if (connection?.isClosed() === true) {
      close(connection);
      connection = undefined;
    }
    await next;
  }
}

/** Waits until every client has had a write acknowledged. Returns false if the time is over first. */
async function allWrite(seconds: number): Promise<boolean> {
  const start = now();
  const hasWritten = (writes: Write[]) => writes.some(({ result, at }) => result === 'acknowledged' && at > start);
  while (!Object.values(clients).every(hasWritten)) {
    if (now() > start + seconds) return false;
    await delay(writeEveryMs);
  }
  return true;
}

/** Tries the addresses in turn until `work` succeeds. */
async function onAnyAddress<T>(work: (connection: Connection) => Promise<T>): Promise<T> {
  const end = now() + SERVICE_SECONDS;
  for (let turn = 0; ; turn += 1) {
    let connection: Connection | undefined;
    try {
      connection = await connect(turn);
      return await work(connection);
    } catch (error) {
      if (now() > end) throw error;
      await delay(writeEveryMs);
    } finally {
      close(connection);
    }
  }
}

await onAnyAddress((connection) => connection.prepare());
void writeOnNewConnections((clients['new connections'] = []));
for (const [turn, { host, port }] of application.addresses.entries()) {
  void writeOnLastingConnection((clients[`lasting connection to ${host}:${port}`] = []), turn);
}
if (!(await allWrite(START_SECONDS))) {
  const last = Object.entries(clients).map(([name, writes]) => `${name}: ${writes.at(-1)?.error ?? 'no error'}`);
  throw new Error(`Not every client can write. ${last.join('; ')}`);
}
process.stdout.write('writing\n');

let reportedUntil = 0;
input.on('line', () => {
  const news = Object.entries(clients).map(
    ([name, all]) => [name, all.filter(({ at }) => at > reportedUntil)] as const,
  );
  reportedUntil = now();
  process.stdout.write(`${JSON.stringify({ clients: Object.fromEntries(news), end: reportedUntil })}\n`);
});

await inputEnded;
await allWrite(END_SECONDS);
stopping.abort();
const written = { clients: structuredClone(clients), end: now() };
const found = await onAnyAddress((connection) => connection.read(sent));
const record: WitnessRecord = { ...written, found };
// The record comes first: a service that has lost data may fail to remove the rest.
await new Promise((resolve) => process.stdout.write(`${JSON.stringify(record)}\n`, resolve));
await onAnyAddress((connection) => connection.remove());
// A write that never got its reply would keep the process alive.
process.exit(0);
