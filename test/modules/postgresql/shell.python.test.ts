import { createHash, createHmac, pbkdf2Sync } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { createServer as createTcpServer, type AddressInfo } from 'node:net';
import { afterEach, expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { runShell } from '../shell.ts';

const needs = ['lib.sh', 'postgresql/postgresql.sh', 'postgresql/cluster.sh'];
const PASSWORD = 'password-of-the-test';

const inputs = {
  HOST: 'a',
  ADDRESS: '127.0.0.2',
  // Loopback addresses, so that the members can share a port like real ones.
  SERVER_ADDRESSES: ['127.0.0.2', '127.0.0.3', '127.0.0.4'],
  NETWORK: '172.20.0.0/20',
  DATABASE: 'shop',
  SYNCHRONOUS: 'true',
};

const run = (body: string, secrets: Record<string, string> = {}) =>
  runShell(body, { module: 'postgresql', needs, mode: 'read', inputs, secrets });

describeWithPython()('asking Patroni', () => {
  const servers: Server[] = [];

  afterEach(async () => {
    for (const server of servers.splice(0)) {
      server.close();
      server.closeAllConnections();
      await once(server, 'close');
    }
  });

  /** Starts a REST API at each address that answers `/primary` with this status; returns their port. */
  async function patronis(answers: Record<string, number>): Promise<number> {
    let port = 0;
    for (const [address, status] of Object.entries(answers)) {
      const server = createServer((request, response) => {
        response.writeHead(request.url === '/primary' ? status : 404).end('{"role": "some"}');
      });
      server.listen(port, address);
      await once(server, 'listening');
      ({ port } = server.address() as AddressInfo);
      servers.push(server);
    }
    return port;
  }

  it.each([
    ['one node holds the lock, although another is unreachable', { '127.0.0.3': 503, '127.0.0.4': 200 }, 0],
    ['no node holds the lock', { '127.0.0.2': 503, '127.0.0.3': 503 }, 1],
  ])('tells whether there is a primary if %s', async (_, answers, exitCode) => {
    const body = `PYTHON_FILES[rest_api.py]+='PATRONI_PORT = ${await patronis(answers)}'; has_primary`;
    expect(await run(body)).toMatchObject({ exitCode, output: '' });
  });

  it.each([
    [200, 69, 'There are two primaries: 127.0.0.2 and 127.0.0.4.'],
    [503, 0, undefined],
  ])('only lets a primary go on if no other node is a primary (status %d)', async (status, exitCode, reason) => {
    const port = await patronis({ '127.0.0.2': 200, '127.0.0.4': status });
    const ran = await run(
      `PYTHON_FILES[rest_api.py]+='PATRONI_PORT = ${port}'; run_python rest_api.require_no_other_primary`,
    );
    expect([ran.exitCode, ran.facts.reason]).toEqual([exitCode, reason]);
  });

  it('authenticates requests that change something, without the password in an argument', async () => {
    const seen: { headers: IncomingMessage['headers']; body: string }[] = [];
    const server = createServer((request, response) => {
      let body = '';
      request.on('data', (part: Buffer) => (body += part.toString()));
      request.on('end', () => {
        seen.push({ headers: request.headers, body });
        response.writeHead(412).end('not today\n');
      });
    });
    server.listen(0, '127.0.0.2');
    await once(server, 'listening');
    servers.push(server);
    const ran = await run(
      `PATRONI_PORT=${(server.address() as AddressInfo).port}
       reply=$(ask_patroni 127.0.0.2 POST /switchover <<<'{"leader": "a"}'); fact code "\${reply%%$'\\n'*}"; fact text "\${reply#*$'\\n'}"`,
      { PATRONI_PASSWORD: PASSWORD },
    );
    expect(ran.facts).toEqual({ code: '412', text: 'not today' });
    expect(seen[0]?.body.trim()).toBe('{"leader": "a"}');
    const basic = Buffer.from(`keybuzz:${PASSWORD}`).toString('base64');
    expect(seen[0]?.headers.authorization).toBe(`Basic ${basic}`);
    expect(ran.output).not.toContain(PASSWORD);
  });

  it('reports services that give no valid answer as silent', async () => {
    const port = await patronis({ '127.0.0.2': 200 });
    const python = `
import sql_status
PATRONI_PORT, ETCD_PORT, sql_status.POSTGRES_PORT = 9, ${port}, ${port}
def find_listening_pid(port): return 1
def test(): report_patroni(None); report_postgresql("postgres"); report_running_etcd()`;
    const { facts } = await runShell('PYTHON_FILES[status.py]+=$1; run_python status.test', {
      module: 'postgresql',
      needs: [...needs, 'status.py'],
      inputs,
      secrets: { POSTGRES_PASSWORD: PASSWORD },
      args: [python],
    });
    expect(facts).toEqual({ patroni: 'silent', postgresql: 'silent', etcd: 'silent' });
  });

  it('tells a closed port from a timeout', async () => {
    const silent = createTcpServer((socket) => socket.resume());
    silent.listen(0, '127.0.0.2');
    await once(silent, 'listening');
    const { port } = silent.address() as AddressInfo;
    const ask = (address: string) =>
      `status=0; HTTP_SECONDS=1; http_ask ${address} ${port} GET / </dev/null || status=$?; fact ${address} $status`;
    const ran = await run(`${ask('127.0.0.2')}; ${ask('127.0.0.3')}`);
    silent.close();
    await once(silent, 'close');
    expect(ran.facts).toEqual({ '127.0.0.2': '4', '127.0.0.3': '3' });
  });
});

describeWithPython()("the cluster's settings", () => {
  it("are JSON within Patroni's limits, and let the superuser connect from nodes only", async () => {
    const ran = await run('fact settings "$(cluster_settings)"');
    const settings = JSON.parse(ran.facts.settings ?? '') as Record<string, number> & {
      postgresql: { pg_hba: string[] };
    };
    const { ttl = 0, loop_wait = 0, retry_timeout = 0 } = settings;
    expect(loop_wait + 2 * retry_timeout).toBeLessThanOrEqual(ttl);
    const rules = settings.postgresql.pg_hba;
    const forSuperuser = rules.filter((rule) => / postgres\b/.test(rule) && rule.startsWith('host'));
    expect(forSuperuser.slice(0, -1).map((rule) => rule.split(' ')[3])).toEqual([
      '127.0.0.2/32',
      '127.0.0.3/32',
      '127.0.0.4/32',
    ]);
    expect(forSuperuser.at(-1)).toMatch(/reject$/);
    expect(rules).toContain('host all all 172.20.0.0/20 scram-sha-256');
    expect(rules.indexOf('host replication replicator 127.0.0.1/32 scram-sha-256')).toBeGreaterThan(-1);
  });

  it('differ if a wanted one is missing or different, but not if there are extra ones', async () => {
    const wanted = '{"ttl": 30, "postgresql": {"use_slots": true, "parameters": {"max_connections": 200}}}';
    const present =
      '{"ttl": 40, "failsafe_mode": true, "postgresql": {"parameters": {"max_connections": 200, "x": 1}}}';
    const differ = (one: string, other: string) => run(`settings_that_differ '${one}' '${other}'`);
    expect((await differ(wanted, present)).output).toBe('ttl 30\npostgresql.use_slots true\n');
    expect((await differ(wanted, wanted)).output).toBe('');
    expect((await differ(wanted, '{"ttl": 30, "postgresql": null}')).output).toMatch(/use_slots.*max_connections/s);
  });
});

/** As RFC 5803 and PostgreSQL write it. */
function computeVerifier(password: string, salt: Buffer, rounds: number): string {
  const salted = pbkdf2Sync(password, salt, rounds, 32, 'sha256');
  const key = (name: string) => createHmac('sha256', salted).update(name).digest();
  const client = createHash('sha256').update(key('Client Key')).digest('base64');
  return `SCRAM-SHA-256$${rounds}:${salt.toString('base64')}$${client}:${key('Server Key').toString('base64')}`;
}

describeWithPython()('the SCRAM verifier', () => {
  const secrets = { APP_PASSWORD: PASSWORD };
  const salt = Buffer.from('0123456789abcdef');

  it('stays if it matches the password', async () => {
    const ran = await run(`scram_verifier '${computeVerifier(PASSWORD, salt, 4096)}' APP_PASSWORD`, secrets);
    expect(ran.output).toBe('');
  });

  it.each(['', 'md5abc', computeVerifier('another', salt, 4096)])('is replaced if it is %j', async (stored) => {
    const { output } = await run(`scram_verifier '${stored}' APP_PASSWORD`, secrets);
    const [, made = ''] = /^SCRAM-SHA-256\$4096:([^$]+)\$\S+\n$/.exec(output) ?? [];
    expect(output.trim()).toBe(computeVerifier(PASSWORD, Buffer.from(made, 'base64'), 4096));
    expect(output).not.toContain(PASSWORD);
  });
});
