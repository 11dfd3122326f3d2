import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it } from '@jest/globals';
import { assembleScript } from '../../../src/modules/index.ts';
import { describeWithPython } from '../../helpers/tools.ts';
import { runShell } from '../shell.ts';

/** `a` is lost, and nothing listens at its address. The worker has chosen `b`. */
const INPUTS = {
  LOST: 'a',
  SERVERS: ['a=127.0.0.2', 'b=127.0.0.3', 'c=127.0.0.4'],
  SERVER_ADDRESSES: ['127.0.0.2', '127.0.0.3', '127.0.0.4'],
  DATABASE: 'shop',
  CHOSEN: 'b',
  RIVALS: ['b', 'c'],
  PROMOTION: 'promoted at 0/C8',
  EXPLANATION: 'b has the most writes.',
};
const ADDRESSES = { a: '127.0.0.2', b: '127.0.0.3', c: '127.0.0.4', outsider: '127.0.0.5' };
type Name = keyof typeof ADDRESSES;

/** A member's Patroni, and how it reacts to a failover request. */
interface Member {
  received: number;
  leads: boolean;
  /** The HTTP status of its answer, and whether it leads from then on. */
  failover: { status: number; leads: boolean };
}

describeWithPython()('promote-server.sh', () => {
  const servers: Server[] = [];
  let tools: string;
  let members: Record<Name, Member>;
  let requests: { member: Name; body: string; authorised: boolean }[];
  let port: number;

  beforeAll(async () => {
    tools = await mkdtemp(join(tmpdir(), 'keybuzz-promote-'));
  });

  afterAll(() => rm(tools, { recursive: true }));

  afterEach(async () => {
    for (const server of servers.splice(0)) {
      server.close();
      server.closeAllConnections();
      await once(server, 'close');
    }
  });

  function answer(name: Name, request: IncomingMessage, response: ServerResponse): void {
    const member = members[name];
    const cluster = {
      members: (['b', 'c', 'outsider'] as const).map((one) => ({
        name: one,
        host: ADDRESSES[one],
        lag: 16,
        role: members[one].leads ? 'leader' : 'replica',
      })),
      pause: true,
    };
    const own = { state: 'running', timeline: 1, patroni: { name }, xlog: { received_location: member.received } };
    const path = `${request.method ?? ''} ${request.url ?? ''}`;
    if (path === 'GET /primary') response.writeHead(member.leads ? 200 : 503).end('{}');
    else if (path === 'GET /cluster') response.end(JSON.stringify(cluster));
    else if (path === 'GET /patroni') response.end(JSON.stringify(own));
    else if (path === 'POST /failover') {
      let body = '';
      request.setEncoding('utf8').on('data', (part: string) => (body += part));
      request.on('end', () => {
        requests.push({ member: name, body, authorised: request.headers.authorization !== undefined });
        member.leads = member.failover.leads;
        response.writeHead(member.failover.status).end('told');
      });
    } else response.writeHead(404).end();
  }

  async function open(
    more: Partial<Record<Name, Partial<Member>>> = {},
    up: readonly Name[] = ['b', 'c'],
  ): Promise<void> {
    const usual = { received: 100, leads: false, failover: { status: 200, leads: true } };
    members = {
      a: usual,
      b: { ...usual, received: 200, ...more.b },
      c: { ...usual, ...more.c },
      outsider: { ...usual, ...more.outsider },
    };
    [requests, port] = [[], 0];
    for (const name of up) {
      const server = createServer((request, response) => {
        answer(name, request, response);
      });
      server.listen(port, ADDRESSES[name]);
      await once(server, 'listening');
      ({ port } = server.address() as AddressInfo);
      servers.push(server);
    }
  }

  /** `readyStatus` is the exit status of pg_isready for the lost host. */
  async function run(own: Name, mode: 'check' | 'apply', readyStatus = 2) {
    await writeFile(join(tools, 'pg_isready'), `#!/bin/sh\nexit ${readyStatus}\n`, { mode: 0o755 });
    const text = assembleScript('postgresql/promote-server.sh').text;
    const here = text
      .replace('PATRONI_PORT = 8008', `PATRONI_PORT = ${port}`)
      .replace('TAKEOVER_SECONDS = 90', 'TAKEOVER_SECONDS = 1');
    return runShell(here, {
      mode,
      needs: [],
      inputs: { ...INPUTS, HOST: own, ADDRESS: ADDRESSES[own] },
      secrets: { PATRONI_PASSWORD: 'password-of-the-test' },
      path: `${tools}:${process.env.PATH ?? ''}`,
    });
  }

  it('only previews on the chosen node', async () => {
    await open();
    const [best, other] = [await run('b', 'check'), await run('c', 'check')];
    expect([best.changes, best.diff]).toEqual([['primary postgresql promoted at 0/C8'], [INPUTS.EXPLANATION]]);
    expect([other.changes, requests]).toEqual([[], []]);
  });

  it('promotes the chosen node, and says how to bring back the lost host and that Patroni is paused', async () => {
    await open();
    expect((await run('c', 'apply')).facts).toEqual({});
    expect(requests).toEqual([]);
    const ran = await run('b', 'apply');
    expect(requests).toEqual([{ member: 'b', body: '{"candidate": "b"}', authorised: true }]);
    expect(ran.facts).toMatchObject({ 'new-leader': '127.0.0.3' });
    const checks = ran.lines.flatMap((line) =>
      line.kind === 'check' ? [`${line.id} ${line.answer} ${line.text}`] : [],
    );
    expect(checks[0]).toMatch(/^promotion pass b is the primary, a is off.*reboot a --hard$/);
    expect(checks[1]).toMatch(/^patroni-may-act warn .*resume before you start a again$/);
    expect(ran.output).not.toContain('password-of-the-test');
  });

  it.each(['b', 'c'] as const)('refuses on %s if a rival has got ahead since the worker chose', async (own) => {
    await open({ c: { received: 300 } });
    const { exitCode, facts } = await run(own, 'apply');
    expect([exitCode, facts.reason, requests]).toEqual([69, 'c has newer data than b.', []]);
  });

  it.each([
    [['a', 'b', 'c'], 2, 'a is not lost: its Patroni responds to b.'],
    [['b', 'c'], 0, 'a is not lost: its PostgreSQL responds to b.'],
    [['b', 'c'], 1, 'a is not lost: its PostgreSQL responds to b.'],
    [['b', 'c'], 3, "Can't check PostgreSQL on a"],
    [['b', 'c'], 127, "Can't check PostgreSQL on a"],
  ] as const)('refuses if Patroni runs on %j and pg_isready exits with %d', async (up, status, reason) => {
    await open({}, up);
    const { exitCode, facts } = await run('b', 'apply', status);
    expect([exitCode, facts.reason, requests]).toEqual([69, expect.stringContaining(reason), []]);
  });

  it('refuses in a preview if Patroni has promoted a node, and does nothing if that happens later', async () => {
    await open({ c: { leads: true } });
    expect((await run('b', 'check')).facts.reason).toMatch('Patroni has already promoted c');
    const applied = await run('b', 'apply');
    expect([applied.exitCode, applied.facts['new-leader'], requests]).toEqual([0, '127.0.0.4', []]);
  });

  it('refuses if Patroni has promoted a node outside the inventory', async () => {
    await open({ outsider: { leads: true } }, ['b', 'c', 'outsider']);
    const { exitCode, facts } = await run('b', 'apply');
    expect([exitCode, requests]).toEqual([69, []]);
    expect(facts.reason).toContain('already promoted 127.0.0.5');
  });

  it('refuses if another node is unreachable, too: there may be no majority', async () => {
    await open({}, ['b']);
    const { exitCode, facts } = await run('b', 'apply');
    expect([exitCode, requests]).toEqual([69, []]);
    expect(facts.reason).toMatch(/^Patroni on c is not responding to b/);
  });

  it('fails at once if Patroni refuses, and after the timeout if there is no primary', async () => {
    await open({ b: { failover: { status: 412, leads: false } } });
    expect(await run('b', 'apply')).toMatchObject({
      exitCode: 1,
      facts: { reason: expect.stringContaining('412 told') },
    });
    members.b.failover.status = 503;
    const { exitCode, facts } = await run('b', 'apply');
    expect([exitCode, facts.reason]).toEqual([1, expect.stringMatching(/^Patroni has not promoted b .*503 told/)]);
  });

  it('waits if Patroni is not ready to promote yet', async () => {
    await open({ b: { failover: { status: 503, leads: true } } });
    expect(await run('b', 'apply')).toMatchObject({ exitCode: 0, facts: { 'new-leader': '127.0.0.3' } });
  });
});
