import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { createRedact } from '../../src/core/secret.ts';
import { createSshPool, followDetached, inspectDetached, runRead, type SshPool } from '../../src/ssh/index.ts';
import { createOutputReader } from '../../src/ssh/protocol/output.ts';
import { heldBytes } from '../helpers/memory.ts';
import { assemble } from '../ssh/assemble.ts';
import { describeWithSshd, startSshd, type Sshd } from '../ssh/sshd.ts';
import { onceStarted, startTestServer } from '../ssh/test-server.ts';
import { isLong } from '../long/options.ts';
import { TIMEOUT_MS } from './inputs.ts';

const MB = 1_000_000;
/** What one host prints: 1 GB in the long tests. */
const FLOOD_BYTES = isLong ? 1000 * MB : 100 * MB;
/** How much memory a script's output may use. */
const MEMORY_MAX = 24 * MB;

/** The same if the flooding host is in this process too, with its own send buffer. */
const MEMORY_WITH_HOST_MAX = 64 * MB;

const redact = createRedact();

/** Kinds of floods. Each chunk fits into one SSH packet. */
const FLOODS: [string, () => Buffer][] = [
  ['text without a single newline', () => Buffer.alloc(32_768, 0x78)],
  ['newlines only', () => Buffer.alloc(32_768, 0x0a)],
  ['invalid UTF-8', () => Buffer.alloc(32_768, 0xff)],
  ['control characters', () => Buffer.from('\u001b[2J\u009b31m\u202e\n'.repeat(2700))],
  ['changes with huge diffs', () => Buffer.from(`::change file /etc/x\n${`| +${'y'.repeat(1020)}\n`.repeat(31)}`)],
  ['a protocol line in every packet', () => Buffer.from(`::fact a b\n${'x'.repeat(32_000)}\n`)],
  ['long protocol lines', () => Buffer.from(`::check a pass 1 ${'z'.repeat(16_000)}\n`.repeat(2))],
  ['lines that break the protocol', () => Buffer.from(`::${'q'.repeat(16_000)}\n`.repeat(2))],
  ['headers of private keys', () => Buffer.from(`-----BEGIN RSA PRIVATE KEY-----\n`.repeat(1000))],
];

describe('a flood of', () => {
  it.each(FLOODS)(
    '%s uses bounded memory, and all bytes are counted',
    (_, makeChunk) => {
      const bytesEach = FLOOD_BYTES / 8;
      const before = heldBytes();
      const reader = createOutputReader({ redact });
      let sent = 0;
      for (let round = 0; sent < bytesEach; round += 1) {
        // Create a new chunk each time: shared memory would hide that chunks are retained.
        const chunk = makeChunk();
        reader.push(chunk);
        sent += chunk.length;
        if (round % 1000 === 0) expect(heldBytes() - before).toBeLessThan(MEMORY_MAX);
      }
      expect(heldBytes() - before).toBeLessThan(MEMORY_MAX);
      const { output, outputBytes, lines, malformed } = reader.end();
      expect(outputBytes).toBe(sent);
      expect(output.length).toBeLessThan(400 * 1024);
      expect(JSON.stringify([lines, malformed]).length).toBeLessThan(12 * MB);
    },
    TIMEOUT_MS,
  );
});

describeWithSshd('a host that prints', () => {
  let sshd: Sshd;
  let pool: SshPool;
  beforeAll(async () => {
    sshd = await startSshd();
    pool = createSshPool({ keyFile: sshd.keyFile, knownHosts: () => sshd.knownHosts });
  });
  afterAll(async () => {
    await pool.close();
    await sshd.close();
  });

  const read = (body: string) =>
    runRead(pool, sshd.target, {
      script: assemble(body),
      inputs: {},
      mode: 'read' as const,
      secrets: [],
      redact,
      timeoutSeconds: isLong ? 1800 : 100,
    });

  it(
    `${FLOOD_BYTES / MB} MB does no harm: its checks are read, and other reads work meanwhile`,
    async () => {
      const before = heldBytes();
      const flood = read(
        `echo '::check first pass 1 x'\nhead -c ${FLOOD_BYTES} /dev/zero | tr '\\0' '\\377'\necho\necho '::check last pass 1 x'`,
      );
      expect(await read('echo meanwhile')).toMatchObject({ outcome: 'ok', output: 'meanwhile\n' });
      const { outcome, outputBytes, lines } = await flood;
      expect(outcome).toBe('ok');
      expect(outputBytes).toBeGreaterThan(FLOOD_BYTES);
      expect(lines.flatMap((line) => (line.kind === 'check' ? [line.id] : []))).toEqual(['first', 'last']);
      expect(heldBytes() - before).toBeLessThan(MEMORY_MAX);
    },
    TIMEOUT_MS,
  );
});

describe('a compromised host that answers our control scripts with', () => {
  const key = { run: 'brave-otter', step: 'deploy', attempt: 1 };

  /** A server that answers every request with `answer`, then sends data until the client disconnects. */
  async function flooding(answer: string) {
    const server = await startTestServer(
      onceStarted(({ channel }) => {
        channel.write(`::answer ${answer}`);
        const pour = (): void => {
          while (channel.writable && channel.write(Buffer.alloc(32_768, 0x78)));
        };
        channel.on('drain', pour);
        pour();
      }),
    );
    const pool = createSshPool({ keyFile: server.keyFile, knownHosts: () => server.knownHosts });
    return {
      server,
      pool,
      async close() {
        await pool.close();
        await server.close();
      },
    };
  }

  it.each([
    ['a line that never ends', 'running 0 0 0 '],
    ['more output than requested', 'running 9 0 9 none none none none\n'],
  ])(
    '%s is disconnected, with an error that names it and what to do',
    async (_, answer) => {
      const flood = await flooding(answer);
      const { server, pool } = flood;
      try {
        const before = heldBytes();
        const asked = await inspectDetached(pool, server.target, { key, how: 'look' });
        expect(asked.state).toBe('unknown');
        expect(asked.reason).toBe('test-01 sent too much output.');
        const followed = await followDetached(pool, server.target, { key, redact, deadlineMs: 300 });
        expect(followed).toMatchObject({ outcome: 'unknown', exitCode: null });
        expect(followed.reason).toContain('test-01 sent too much output.');
        expect(followed.fix).toContain('compromised');
        expect(heldBytes() - before).toBeLessThan(MEMORY_WITH_HOST_MAX);
      } finally {
        await flood.close();
      }
    },
    TIMEOUT_MS,
  );
});
