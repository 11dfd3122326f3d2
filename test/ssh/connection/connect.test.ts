import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { freePort } from '../../../sandbox/redis.ts';
import { createSshPool, scanHostKey, type SshPool, type SshPoolOptions } from '../../../src/ssh/index.ts';
import { indexKnownHosts } from '../../../src/ssh/known-hosts/read.ts';
import { describeWithSshd, startSshd } from '../sshd.ts';
import { newKey, startTestServer, writeKey, type OnExec, type TestServer } from '../test-server.ts';

const request = { command: 'true', stdin: '', onData: () => undefined, timeoutMs: 30_000 };

/** Answers at once with exit code 0. */
const answerAtOnce: OnExec = ({ channel }) => {
  channel.exit(0);
  channel.end();
};

/** Accepts connections but never sends anything. */
async function startSilentServer() {
  const sockets: Socket[] = [];
  const server = createServer((socket) => sockets.push(socket.on('error', () => undefined))).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    accepted: once(server, 'connection'),
    connections: () => sockets.length,
    close: async () => {
      sockets.forEach((socket) => socket.destroy());
      await new Promise<void>((resolve) => server.close(() => resolve()));
    },
  };
}

describe('connecting', () => {
  let server: TestServer | undefined;
  let pool: SshPool | undefined;
  let directory: string;
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'keybuzz-connect-'));
  });
  afterEach(async () => {
    await pool?.close();
    await server?.close();
    [pool, server] = [undefined, undefined];
    await rm(directory, { recursive: true });
  });

  const open = async (onExec: OnExec, options: Partial<SshPoolOptions> = {}) => {
    const started = await startTestServer(onExec);
    server = started;
    pool = createSshPool({ keyFile: started.keyFile, knownHosts: () => started.knownHosts, ...options });
    return { server: started, pool };
  };

  it('reports a host key that differs from the pinned one', async () => {
    const { server, pool } = await open(answerAtOnce, {
      knownHosts: () => indexKnownHosts([entryWith(newKey().publicKey)]),
    });
    await expect(pool.exec(server.target, request)).rejects.toMatchObject({
      code: 'KEYBUZZ_HOST_KEY_MISMATCH',
      fix: expect.stringContaining('keybuzz enroll test-01') as unknown,
    });
  });

  it('does not connect to a host that is not enrolled', async () => {
    const { server, pool } = await open(answerAtOnce, { knownHosts: () => indexKnownHosts([]) });
    await expect(pool.exec(server.target, request)).rejects.toMatchObject({
      code: 'KEYBUZZ_HOST_KEY_UNKNOWN',
      fix: expect.stringContaining('keybuzz enroll test-01') as unknown,
    });
    expect(server.seen.connections).toBe(0);
  });

  it('refuses a revoked key even if it is also pinned', async () => {
    const { server } = await open(answerAtOnce);
    const entry = entryWith(server.hostKey);
    const entries = [entry, { ...entry, names: ['*'], isRevoked: true }];
    const strictPool = createSshPool({ keyFile: server.keyFile, knownHosts: () => indexKnownHosts(entries) });
    await expect(strictPool.exec(server.target, request)).rejects.toMatchObject({
      code: 'KEYBUZZ_HOST_KEY_MISMATCH',
      message: expect.stringContaining('a revoked key') as unknown,
    });
    await strictPool.close();
  });

  it('stops using an open connection once its key is revoked, but not when another host is enrolled', async () => {
    let known = indexKnownHosts([]);
    const { server, pool } = await open(answerAtOnce, { knownHosts: () => known });
    const entry = entryWith(server.hostKey);
    for (const entries of [[entry], [entry, { ...entry, names: ['test-02'] }]]) {
      known = indexKnownHosts(entries);
      await pool.exec(server.target, request);
    }
    expect(server.seen.connections).toBe(1);
    known = indexKnownHosts([entry, { ...entry, names: ['test-*'], isRevoked: true }]);
    await expect(pool.exec(server.target, request)).rejects.toMatchObject({ code: 'KEYBUZZ_HOST_KEY_MISMATCH' });
  });

  it('reports a new host as not enrolled when some key is revoked for all hosts', async () => {
    const known = indexKnownHosts([{ names: ['*'], key: newKey().publicKey, isRevoked: true }]);
    const { server, pool } = await open(answerAtOnce, { knownHosts: () => known });
    await expect(pool.exec(server.target, request)).rejects.toMatchObject({ code: 'KEYBUZZ_HOST_KEY_UNKNOWN' });
  });

  it('reports that the host refused our key', async () => {
    const keyFile = await writeKey(directory, 'other', newKey().privateText);
    const { server, pool } = await open(answerAtOnce, { keyFile });
    await expect(pool.exec(server.target, request)).rejects.toMatchObject({ code: 'KEYBUZZ_HOST_AUTH_REFUSED' });
    expect(pool.connections).toBe(0);
  });

  it.each([
    ['a key others may read', 0o644],
    ['a file that is no key', 0o600],
  ])('names the key file if it is %s', async (_what, mode) => {
    const keyFile = await writeKey(directory, 'bad', mode === 0o600 ? 'no key' : newKey().privateText);
    await chmod(keyFile, mode);
    const { server, pool } = await open(answerAtOnce, { keyFile });
    await expect(pool.exec(server.target, request)).rejects.toMatchObject({
      code: 'KEYBUZZ_SSH_KEY_INVALID',
      message: expect.stringContaining(keyFile) as unknown,
    });
  });

  it('reports a closed port to all waiting callers', async () => {
    const { server, pool } = await open(answerAtOnce);
    const target = { ...server.target, port: await freePort() };
    const all = await Promise.allSettled(Array.from({ length: 9 }, () => pool.exec(target, request)));
    expect(all.map((each) => each.status === 'rejected' && (each.reason as { code: string }).code)).toEqual(
      Array(9).fill('KEYBUZZ_HOST_UNREACHABLE'),
    );
    expect(pool.connections).toBe(0);
  });

  it('reports a timeout if the server never responds, without a second attempt', async () => {
    const { server, pool } = await open(answerAtOnce, { connectTimeoutMs: 200 });
    const silent = await startSilentServer();
    await expect(pool.exec({ ...server.target, port: silent.port }, request)).rejects.toMatchObject({
      code: 'KEYBUZZ_HOST_TIMEOUT',
    });
    await silent.close();
    expect(silent.connections()).toBe(1);
  });

  it('aborts an attempt to connect when the pool is closed', async () => {
    const { server, pool } = await open(answerAtOnce, { connectTimeoutMs: 60_000 });
    const silent = await startSilentServer();
    const waiting = pool.exec({ ...server.target, port: silent.port }, request);
    await silent.accepted;
    await Promise.all([pool.close(), expect(waiting).rejects.toMatchObject({ code: 'KEYBUZZ_HOST_UNREACHABLE' })]);
    await silent.close();
  });

  it('learns a host key without authenticating', async () => {
    const { server } = await open(answerAtOnce);
    const scanned = await scanHostKey(server.target, 2_000);
    expect(scanned).toMatchObject(server.hostKey);
    expect(scanned.fingerprint).toMatch(/^SHA256:[A-Za-z0-9+/]{43}$/);
    await expect(scanHostKey({ ...server.target, port: await freePort() }, 2_000)).rejects.toMatchObject({
      code: 'KEYBUZZ_HOST_UNREACHABLE',
    });
  });
});

function entryWith(key: { type: string; keyBase64: string }) {
  return { names: ['test-01'], key, isRevoked: false };
}

describeWithSshd('a host without an algorithm in common', () => {
  const rsaKey = join(tmpdir(), `keybuzz-rsa-${randomUUID()}`);
  beforeAll(async () => {
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 1024 });
    await writeFile(rsaKey, privateKey.export({ type: 'pkcs1', format: 'pem' }), { mode: 0o600 });
  });
  afterAll(() => rm(rsaKey));

  it.each([
    ['key exchange', ['KexAlgorithms diffie-hellman-group1-sha1'], 'curve25519-sha256 in its KexAlgorithms'],
    ['cipher', ['Ciphers 3des-cbc'], 'aes256-gcm@openssh.com in its Ciphers'],
    ['MAC', ['Ciphers aes128-ctr', 'MACs umac-64@openssh.com'], 'hmac-sha2-256-etm@openssh.com in its MACs'],
    ['host key format', [`HostKey ${rsaKey}`, 'HostKeyAlgorithms ssh-rsa'], 'ssh-ed25519 in its HostKeyAlgorithms'],
  ])('is reported with the %s to allow, by enroll too', async (kind, options, allow) => {
    const sshd = await startSshd(...options);
    const pool = createSshPool({ keyFile: sshd.keyFile, knownHosts: () => sshd.knownHosts });
    const error = { message: `loop-01 and KeyBuzz have no common ${kind}.`, fix: `Allow ${allow}.` };
    try {
      await expect(pool.exec(sshd.target, request)).rejects.toMatchObject(error);
      await expect(scanHostKey(sshd.target, 30_000)).rejects.toMatchObject(error);
    } finally {
      await pool.close();
      await sshd.close();
    }
  });
});
