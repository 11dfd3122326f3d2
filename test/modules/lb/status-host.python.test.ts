import { once } from 'node:events';
import { createServer as createHttp } from 'node:http';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { createServer as createTls } from 'node:tls';
import { afterEach, expect, it } from '@jest/globals';
import { startRedis } from '../../helpers/redis.ts';
import { describeWithPython } from '../../helpers/tools.ts';
import { listNeeds, loadFunctions, runShell } from '../shell.ts';

const servers: Server[] = [];

afterEach(async () => {
  for (const server of servers.splice(0)) {
    server.close();
    await once(server, 'close');
  }
});

async function listen(server: Server): Promise<number> {
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  servers.push(server);
  return (server.address() as AddressInfo).port;
}

/** A listener that sends this answer: at once, or when it has received `request`. */
const listenerWith = (answer: Buffer | string, request?: Buffer) =>
  listen(
    createServer((socket: Socket) => {
      socket.on('error', () => undefined);
      if (request === undefined) socket.resume().end(answer);
      else socket.once('data', (data) => socket.end(data.equals(request) ? answer : 'what?'));
    }),
  );

/** Runs the script as the worker does, and returns its facts. */
async function run(inputs: { ENDPOINTS?: string[]; DNS_NAMES?: string[] }): Promise<Record<string, string>> {
  const { exitCode, output, facts } = await runShell(`${loadFunctions('lb/status-host.sh')}\nmain`, {
    mode: 'read',
    needs: listNeeds('lb/status-host.sh'),
    inputs: { ENDPOINTS: [], DNS_NAMES: [], ...inputs },
  });
  expect([exitCode, output]).toEqual([0, output]);
  return facts;
}

describeWithPython()('a request through each port from the orchestrator', () => {
  it('recognises PostgreSQL, AMQP and MySQL by their first bytes', async () => {
    const postgresql = await listenerWith('N', Buffer.from('0000000804d2162f', 'hex'));
    const amqp = await listenerWith(Buffer.from([1, 0, 0, 0, 0, 1, 200]), Buffer.from('AMQP\0\0\x09\x01', 'latin1'));
    const mysql = await listenerWith(Buffer.from('4a0000000a382e3000', 'hex'));
    const facts = await run({
      ENDPOINTS: [
        `lb-a 127.0.0.1 ${postgresql} postgresql`,
        `lb-a 127.0.0.1 ${amqp} amqp`,
        `lb-b 127.0.0.1 ${mysql} mysql`,
      ],
    });
    expect(facts).toEqual({
      [`request.lb-a.${postgresql}`]: 'answers',
      [`request.lb-a.${amqp}`]: 'answers',
      [`request.lb-b.${mysql}`]: 'answers',
    });
  });

  it('recognises a real Redis, an HTTP server with a healthy /healthz, and a TLS server', async () => {
    const redis = await startRedis();
    try {
      const http = await listen(
        createHttp((request, response) => response.writeHead(request.url === '/healthz' ? 200 : 404).end()),
      );
      const sick = await listen(createHttp((_, response) => response.writeHead(503).end()));
      // Without a certificate it can only refuse the handshake, which is TLS all the same.
      const tls = await listen(createTls({}).on('tlsClientError', () => undefined));
      const facts = await run({
        ENDPOINTS: [
          `lb-a 127.0.0.1 ${redis.port} redis`,
          `lb-a 127.0.0.1 ${http} http`,
          `lb-a 127.0.0.1 ${sick} http`,
          `lb-a 127.0.0.1 ${tls} tls`,
        ],
      });
      expect(facts).toEqual({
        [`request.lb-a.${redis.port}`]: 'answers',
        [`request.lb-a.${http}`]: 'answers',
        [`request.lb-a.${sick}`]: 'odd',
        [`request.lb-a.${tls}`]: 'answers',
      });
    } finally {
      await redis.stop();
    }
  });

  it('distinguishes a refused connection, one closed without an answer, and another protocol', async () => {
    const closed = createServer();
    closed.listen(0, '127.0.0.1');
    await once(closed, 'listening');
    const { port: refused } = closed.address() as AddressInfo;
    closed.close();
    await once(closed, 'close');
    const silent = await listenerWith('');
    const odd = await listenerWith('220 mail.example ESMTP Postfix\r\n');
    const facts = await run({
      ENDPOINTS: [`lb-a 127.0.0.1 ${refused} redis`, `lb-a 127.0.0.1 ${silent} redis`, `lb-a 127.0.0.1 ${odd} mysql`],
    });
    expect(facts).toEqual({
      [`request.lb-a.${refused}`]: 'refused',
      [`request.lb-a.${silent}`]: 'silent',
      [`request.lb-a.${odd}`]: 'odd',
    });
  });

  it('reports the addresses that a name resolves to, and none for an unknown name', async () => {
    const facts = await run({ DNS_NAMES: ['localhost', 'nobody.invalid'] });
    expect(facts).toEqual({ 'dns.localhost': '127.0.0.1', 'dns.nobody.invalid': '' });
  });
});
