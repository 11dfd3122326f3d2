import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { createServer as createTcpServer, type AddressInfo, type Server as TcpServer, type Socket } from 'node:net';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeAll, expect, it } from '@jest/globals';
import { describeWithPython } from '../../helpers/tools.ts';
import { fakeHost } from '../shared/fake-host.ts';
import { loadFunctions, runShell } from '../shell.ts';

const module = 'rabbitmq';
const needs = ['lib.sh', 'rabbitmq.sh'];
const PASSWORD = 'password-of-the-test';
const inputs = {
  HOST: 'a',
  ADDRESS: '127.0.0.2',
  SERVERS: ['a=127.0.0.2', 'b=127.0.0.3', 'c=127.0.0.4'],
  SERVER_ADDRESSES: ['127.0.0.2', '127.0.0.3', '127.0.0.4'],
  VHOST: 'keybuzz',
};

const run = (body: string, secrets: Record<string, string> = {}, python: Record<string, string> = {}) =>
  runShell(body, { module, needs: [...needs, 'status.py', 'life_cycle.py'], inputs, mode: 'read', secrets, python });

/** Calls a Python function while the management APIs are on this port. */
const call = (name: string, port: number, python: Record<string, string> = {}) =>
  run(
    `run_python ${name}`,
    { MONITOR_PASSWORD: PASSWORD, APP_PASSWORD: PASSWORD },
    { 'cluster.py': `API_PORT = ${port}`, ...python },
  );

describeWithPython()('asking the management API', () => {
  const servers: Server[] = [];

  afterEach(async () => {
    for (const server of servers.splice(0)) {
      server.close();
      server.closeAllConnections();
      await once(server, 'close');
    }
  });

  /** Starts an API at each address that answers with this status and value below `path`; returns their port. */
  async function apis(answers: Record<string, [status: number, value: unknown]>, path = '/'): Promise<number> {
    let port = 0;
    for (const [address, [status, value]] of Object.entries(answers)) {
      const server = createServer(({ url = '' }, response) =>
        response.writeHead(url.startsWith(path) ? status : 404).end(JSON.stringify(value)),
      );
      server.listen(port, address);
      await once(server, 'listening');
      ({ port } = server.address() as AddressInfo);
      servers.push(server);
    }
    return port;
  }

  const queue = (name: string, leader: string | null, type = 'quorum') => ({
    vhost: 'keybuzz',
    name,
    type,
    ...(leader === null ? {} : { leader: `rabbit@${leader}` }),
  });

  it.each([
    ['the first quorum queue', [queue('z', 'c'), queue('a', 'b'), queue('A', 'a', 'classic')], 'b'],
    ["the first queue that is not our own probe's", [queue('keybuzz-probe-1-x', 'a'), queue('z', 'b')], 'b'],
    ['a queue on a node with a long name', [queue('a', 'b.example')], 'b'],
    ['a queue without a leader', [queue('a', null)], 'none'],
  ])('reports the leader of %s', async (_, queues, leader) => {
    const { facts } = await run(`run_python broker.report_queues '${JSON.stringify(queues)}' 3`);
    expect(facts['queues.first-leader']).toBe(leader);
  });

  it.each([
    ['is healthy beside a fourth node', ['a', 'b', 'c', 'cc'], 0],
    ['is healthy with long node names', ['a.example', 'b.example', 'c.example'], 0],
    ['is not healthy with another node in place of ours', ['a', 'b', 'cc'], 1],
  ])('finds that a node %s', async (_, names, exitCode) => {
    const port = await apis({ '127.0.0.2': [200, names.map((name) => ({ name: `rabbit@${name}`, running: true }))] });
    expect(await call('life_cycle.is_healthy', port)).toMatchObject({ exitCode, output: '' });
  });

  it.each([
    [{ ADOPTED_USER: 'theirs' }, '/', 'classic'],
    [{ ADOPTED_USER: 'theirs', ADOPTED_VHOST: 'shop' }, 'shop', 'quorum'],
  ])('reads the default queue type from RabbitMQ 3.12 with %j', async (names, name, type) => {
    const vhosts = '[{"name":"/","default_queue_type":"undefined"},{"name":"shop","default_queue_type":"quorum"}]';
    const body = `run_python broker.report_vhost '${vhosts}' "$APP_VHOST"`;
    expect((await run(body, names)).facts).toEqual({ 'vhost.name': name, 'vhost.type': type });
  });

  it.each([{}, { error: 'unavailable' }, 'text', [1]])('takes %j for no list of queues', async (answer) => {
    const ran = await run(`run_python broker.report_queues '${JSON.stringify(answer)}' 3`);
    expect([ran.exitCode, ran.facts]).toEqual([1, {}]);
  });

  it('reports the stopped queue replicas of a node while another node is down', async () => {
    const port = await apis({ '127.0.0.2': [200, [{ name: 'rabbit@b', running: false }]] }, '/api/nodes');
    const python = { ...fakeHost({}), 'node.py': 'Node.have_replicas_stopped = lambda node: True' };
    const { facts } = await call('status.report', port, python);
    expect(facts['queues.stopped']).toBe('yes');
  });

  it('refuses to stop a node that queues need, and when that is unknown', async () => {
    const ask = (port: number) => call('life_cycle.require_spare', port);
    expect((await ask(await apis({ '127.0.0.2': [200, { status: 'ok' }] }))).exitCode).toBe(0);
    const critical = await ask(await apis({ '127.0.0.2': [503, { reason: 'quorum' }] }));
    expect([critical.exitCode, critical.facts.reason]).toEqual([69, expect.stringContaining('majority')]);
    expect((await ask(await apis({ '127.0.0.3': [200, {}] }))).exitCode).toBe(69);
  });
});

describeWithPython()('connecting over AMQP', () => {
  const servers: TcpServer[] = [];
  const sockets: Socket[] = [];

  afterEach(async () => {
    for (const socket of sockets.splice(0)) socket.destroy();
    for (const server of servers.splice(0)) {
      server.close();
      await once(server, 'close');
    }
  });

  async function listener(answer: (socket: Socket) => void): Promise<number> {
    const server = createTcpServer((socket) => {
      sockets.push(socket.on('error', () => undefined));
      answer(socket);
    });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    servers.push(server);
    return (server.address() as AddressInfo).port;
  }

  const enter = async (port: number) => {
    const ran = await runShell(`run_python entry.report 127.0.0.1 ${port} "$APP" "$APP_VHOST" 1`, {
      module,
      needs: [...needs, 'entry.py'],
      inputs,
      secrets: { APP_PASSWORD: PASSWORD },
    });
    return ran.facts.entry;
  };

  it('tells apart a closed port, a timeout, a closed connection and another AMQP version', async () => {
    expect(await enter(1)).toBe('stopped');
    expect(await enter(await listener(() => undefined))).toBe('silent');
    expect(await enter(await listener((socket) => socket.end()))).toBe('closed');
    expect(await enter(await listener((socket) => socket.write('AMQP\0\0\x09\x01')))).toBe('refuses');
  });
});

describeWithPython('pika')('the report of the write probe', () => {
  it('reports lost messages as unknown when no node answers', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'keybuzz-probe-'));
    const now = Number(readFileSync('/proc/uptime', 'utf8').split(' ')[0]);
    const line = (number: number) => `${number} ${now - 1} ${(now - 1 + number / 50).toFixed(2)} ok - 1\n`;
    writeFileSync(join(directory, 'log-haproxy-01'), Array.from({ length: 30 }, (_, at) => line(at)).join(''));
    const settings = { port: '1', user: 'keybuzz', vhost: 'keybuzz' };
    const servers = { a: '127.0.0.2', b: '127.0.0.3' };
    const driver = { token: 'token', endpoints: { 'haproxy-01': '127.0.0.1' }, servers, settings };
    writeFileSync(join(directory, 'driver.json'), JSON.stringify(driver));
    const ran = await runShell(
      `PYTHON_FILES[write_probe.py]+=$'\\nCOUNT_SECONDS = CLEAN_UP_SECONDS = 0'
       run_python write_probe.report ${directory} ${now} 10`,
      { module, needs: [...needs, 'driver.py', 'write-probe.sh'], inputs, secrets: { APP_PASSWORD: PASSWORD } },
    );
    rmSync(directory, { recursive: true });
    const checks = ran.lines.flatMap((one) => (one.kind === 'check' ? [`${one.id} ${one.answer}`] : []));
    expect(checks).toEqual(['outage pass', 'lost-writes unknown']);
    expect(ran.facts).toMatchObject({ verdict: 'fail', acknowledged: '30' });
  });
});

describeWithPython()('the import of definitions', () => {
  let definitions = '';

  beforeAll(() => {
    definitions = loadFunctions('rabbitmq/deploy-cluster.sh').replace(/^main\(\) \{$/m, 'deploy_main() {');
  });

  const secrets = { APP_PASSWORD: PASSWORD, MONITOR_PASSWORD: 'another-password' };

  /** The reported differences to these present definitions. */
  async function differences(present: unknown, part = 'complete'): Promise<{ found: string[]; wanted: unknown }> {
    const body = `${definitions}
      PART=${part} present='${JSON.stringify(present)}'
      WANTED=$(wanted_definitions "$present")
      printf 'wanted %s\\n' "\${WANTED//$'\\n'/ }"
      differences "$present" | sed 's/^/differs /'`;
    const ran = await runShell(body, { module, needs: [...needs, 'definitions.py'], inputs, mode: 'check', secrets });
    const lines = ran.output.split('\n');
    const wanted = lines.find((line) => line.startsWith('wanted '))?.slice(7) ?? '';
    return {
      found: lines.filter((line) => line.startsWith('differs ')).map((line) => line.slice(8)),
      wanted: JSON.parse(wanted),
    };
  }

  it('imports everything if nothing exists, and only users and virtual host for bootstrap', async () => {
    const begin = [
      'vhost keybuzz',
      'user keybuzz',
      'user keybuzz-monitor',
      'permission keybuzz:keybuzz',
      'permission keybuzz-monitor:keybuzz',
    ];
    expect((await differences({}, 'bootstrap')).found).toEqual(begin);
    const rest = ['exchange', 'queue'].map((kind) => `${kind} keybuzz:keybuzz.dead-letters`);
    const dead = 'keybuzz.dead-letters';
    expect((await differences({})).found).toEqual([
      ...begin,
      ...rest,
      `binding keybuzz:${dead}:${dead}:`,
      'policy keybuzz:keybuzz',
    ]);
  });

  it('hashes passwords like RabbitMQ, and recognises its own hash', async () => {
    const { wanted } = await differences({});
    const [app] = (wanted as { users: { password_hash: string }[] }).users;
    const bytes = Buffer.from(app?.password_hash ?? '', 'base64');
    const salt = bytes.subarray(0, 4);
    expect(bytes.subarray(4)).toEqual(createHash('sha256').update(salt).update(PASSWORD).digest());
    expect((await differences(wanted)).found).toEqual([]);
  });

  it('only imports what differs, and keeps definitions of others', async () => {
    const { wanted } = await differences({});
    const present = wanted as Record<string, Record<string, unknown>[]>;
    const drifted = {
      ...present,
      users: [...(present.users ?? []), { name: 'somebody', tags: 'administrator' }].map((user) =>
        user.name === 'keybuzz' ? { ...user, password_hash: 'c29tZXRoaW5nIGVsc2U=' } : user,
      ),
      vhosts: [{ name: 'keybuzz', metadata: { default_queue_type: 'classic' } }],
      policies: [],
    };
    expect((await differences(drifted)).found).toEqual(['vhost keybuzz', 'user keybuzz', 'policy keybuzz:keybuzz']);
  });

  it('deletes the default user', async () => {
    const { wanted } = await differences({});
    const { users } = wanted as { users: unknown[] };
    const found = (await differences({ ...(wanted as object), users: [...users, { name: 'guest' }] })).found;
    expect(found).toEqual(['guest guest']);
  });

  it.each([
    ['users', 'guest'],
    ['vhosts', undefined],
  ])('with guest among the %s, deletes the user %s', async (kind, deleted) => {
    const body = `${definitions}
      present_definitions() { echo '{"${kind}":[{"name":"guest"}]}'; }
      chown() { :; }; install() { :; }; is_imported() { true; }
      run_cli() { if [[ $2 == delete_user ]]; then fact deleted "$3"; fi; }
      PART=complete deploy_main`;
    const { exitCode, facts } = await runShell(body, { module, needs: [...needs, 'definitions.py'], inputs, secrets });
    expect([exitCode, facts.deleted]).toEqual([0, deleted]);
  });
});
