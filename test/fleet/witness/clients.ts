import { randomUUID } from 'node:crypto';
import { Agent } from 'node:http';
import type { Address, Application } from './record.ts';

/** A connection of the service's real client. Nothing is retried or reconnected behind the witness' back. */
export interface Connection {
  /** Creates the table, queue or bucket. */
  prepare(): Promise<unknown>;
  /** Resolves once the service has acknowledged the value. */
  write(value: string): Promise<unknown>;
  /** The values that the service has, of these at least. */
  read(values: readonly string[]): Promise<string[]>;
  /** Removes what `prepare` created. */
  remove(): Promise<unknown>;
  isClosed(): boolean;
  /** Whether an error of `write` is the service's reply, not the lack of one. */
  isRefusal(error: unknown): boolean;
  close(): Promise<unknown>;
}

type Connect = (address: Address, application: Application) => Promise<Connection>;

const CONNECT_MS = 2_000;

/** Of the key, table, queue or bucket. */
const NAME = `witness${randomUUID().slice(0, 8)}`;

const ignore = () => undefined;

const redis: Connect = async (address, { password }) => {
  const { Redis } = await import('ioredis');
  const client = new Redis({
    ...address,
    password,
    lazyConnect: true,
    connectTimeout: CONNECT_MS,
    retryStrategy: null,
    enableOfflineQueue: false,
  });
  // `connect` only says that the connection is closed.
  let cause: unknown;
  client.on('error', (error) => (cause = error));
  await client.connect().catch((error: unknown) => {
    client.disconnect();
    throw cause ?? error;
  });
  return {
    prepare: () => client.ping(),
    write: (value) => client.sadd(NAME, value),
    read: () => client.smembers(NAME),
    remove: () => client.del(NAME),
    isClosed: () => client.status !== 'ready',
    isRefusal: (error) => error instanceof Error && error.name === 'ReplyError',
    close() {
      client.disconnect();
      return Promise.resolve();
    },
  };
};

const postgresql: Connect = async (address, { user, password, database }) => {
  const { default: pg } = await import('pg');
  const client = new pg.Client({ ...address, user, password, database, connectionTimeoutMillis: CONNECT_MS });
  let isClosed = false;
  client.on('error', () => (isClosed = true)).on('end', () => (isClosed = true));
  await client.connect();
  return {
    prepare: () => client.query(`create table if not exists ${NAME} (value text primary key)`),
    write: (value) => client.query(`insert into ${NAME} values ($1)`, [value]),
    read: async () => (await client.query<{ value: string }>(`table ${NAME}`)).rows.map(({ value }) => value),
    remove: () => client.query(`drop table if exists ${NAME}`),
    isClosed: () => isClosed,
    isRefusal: (error) => error instanceof pg.DatabaseError && error.severity === 'ERROR',
    close: () => client.end(),
  };
};

const mariadb: Connect = async (address, { user, password, database }) => {
  const { createConnection } = await import('mysql2/promise');
  // Only a keepalive ends the wait for a reply from a host that has lost power.
  const timeouts = { connectTimeout: CONNECT_MS, keepAliveInitialDelay: 10_000 };
  const client = await createConnection({ ...address, user, password, database, ...timeouts });
  let isClosed = false;
  client.on('error', () => (isClosed = true)).on('end', () => (isClosed = true));
  const isFatal = (error: unknown) => error instanceof Error && !('sqlState' in error && error.sqlState !== undefined);
  return {
    prepare: () => client.query(`create table if not exists ${NAME} (value varchar(64) primary key)`),
    write: (value) =>
      client.query(`insert into ${NAME} values (?)`, [value]).catch((error: unknown) => {
        isClosed ||= isFatal(error);
        throw error;
      }),
    async read() {
      await client.query('set session wsrep_sync_wait = 1');
      const [rows] = await client.query(`select value from ${NAME}`);
      return (rows as { value: string }[]).map(({ value }) => value);
    },
    remove: () => client.query(`drop table if exists ${NAME}`),
    isClosed: () => isClosed,
    isRefusal: (error) => !isFatal(error),
    close: () => client.end(),
  };
};

const rabbitmq: Connect = async ({ host, port }, { user, password, database }) => {
  const { connect } = await import('amqplib');
  const login = { hostname: host, port, username: user, password, vhost: database };
  const client = await connect(login, { timeout: CONNECT_MS, noDelay: true });
  let isClosed = false;
  client.on('error', ignore).on('close', () => (isClosed = true));
  const channel = await client.createConfirmChannel();
  channel.on('error', ignore).on('close', () => (isClosed = true));
  const write = (value: string) =>
    new Promise((resolve, reject) => {
      channel.sendToQueue(NAME, Buffer.from(value), { persistent: true }, (error: Error | null) => {
        if (error === null) resolve(undefined);
        else reject(error);
      });
    });
  return {
    prepare: () => channel.assertQueue(NAME, { durable: true, arguments: { 'x-queue-type': 'quorum' } }),
    write,
    // A queue is in order, so whatever it has comes before a message that is published now.
    async read() {
      const last = randomUUID();
      const values: string[] = [];
      await write(last);
      return new Promise((resolve, reject) => {
        const take = (message: { content: Buffer } | null) => {
          const value = message?.content.toString();
          if (value === last) resolve(values);
          else if (value !== undefined) values.push(value);
        };
        channel.on('close', () => reject(new Error('The channel was closed.')));
        channel.consume(NAME, take, { noAck: true }).catch(reject);
      });
    },
    remove: () => channel.deleteQueue(NAME),
    isClosed: () => isClosed,
    isRefusal: () => !isClosed,
    close: () => client.close(),
  };
};

const minio: Connect = async ({ host, port }, { user, password }) => {
  const s3 = await import('@aws-sdk/client-s3');
  const client = new s3.S3Client({
    endpoint: `http://${host}:${port}`,
    region: 'us-east-1',
    forcePathStyle: true,
    credentials: { accessKeyId: user, secretAccessKey: password },
    maxAttempts: 1,
    requestHandler: { httpAgent: new Agent({ keepAlive: true, maxSockets: 1 }), connectionTimeout: CONNECT_MS },
  });
  let isClosed = false;
  const isRefusal = (error: unknown) => error instanceof s3.S3ServiceException;
  const has = async (value: string) => {
    try {
      const { Body } = await client.send(new s3.GetObjectCommand({ Bucket: NAME, Key: value }));
      return (await Body?.transformToString()) === value;
    } catch (error) {
      if (error instanceof s3.NoSuchKey) return false;
      throw error;
    }
  };
  return {
    prepare: () => client.send(new s3.CreateBucketCommand({ Bucket: NAME })),
    write: (value) =>
      client.send(new s3.PutObjectCommand({ Bucket: NAME, Key: value, Body: value })).catch((error: unknown) => {
        isClosed ||= !isRefusal(error);
        throw error;
      }),
    async read(values) {
      const found = [];
      for (const value of values) if (await has(value)) found.push(value);
      return found;
    },
    // Like `mc rb --force`. After nodes were stopped during writes, deleting each object doesn't always empty the bucket.
    remove() {
      const command = new s3.DeleteBucketCommand({ Bucket: NAME });
      command.middlewareStack.add(
        (next) => (args) => {
          (args.request as { headers: Record<string, string> }).headers['x-minio-force-delete'] = 'true';
          return next(args);
        },
        { step: 'build' },
      );
      return client.send(command);
    },
    isClosed: () => isClosed,
    isRefusal,
    close() {
      client.destroy();
      return Promise.resolve();
    },
  };
};

/** Opens a connection, by service. A client's package is only loaded when it is used. */
export const CONNECT: Record<Application['service'], Connect> = { redis, postgresql, mariadb, rabbitmq, minio };
