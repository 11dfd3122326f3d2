import { randomUUID } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import { Redis } from 'ioredis';
import { TOTP } from 'otpauth';
import { createSite } from '../../sandbox/demo/site.ts';
import { openCommands, type Commands } from '../../src/commands/open.ts';
import { loadTerminalConfig } from '../../src/config/index.ts';
import { Secret } from '../../src/core/secret.ts';
import { findPosted } from '../../src/jobs/index.ts';
import { openCredentials } from '../../src/jobs/steps/credentials.ts';
import { MODULES } from '../../src/modules/index.ts';
import { runTerminal } from '../../src/terminal/main.ts';
import { startRedis, type PrivateRedis } from '../helpers/redis.ts';

const DATA = join(import.meta.dirname, '1.0.0');
const read = (file: string) => readFileSync(join(DATA, file), 'utf8');

const totpKey = new Secret('KEYBUZZ_TOTP_KEY', 'an example key that protects nothing at all');
/** The secret in Anne's authenticator app. */
const ANNES_SECRET = 'DRT2DI4VVPC23SH7QHOTN7IXHLG6UU76';

/** The headlines that we have changed on purpose. Version 1.0.0 described reads like changes: "redis is up to date". */
const REWORDED = {
  'runs bakud-tanav': '✓ Listed the apps',
  'runs bomok-noral': '✓ Checked redis',
  'runs jukov-sofab': '✓ Checked redis-01',
  'runs nunob-rozar': '✓ Checked redis-01',
  'runs sivul-gumuz': '✓ Checked the disks',
};

async function loadDump(url: string): Promise<void> {
  const lines = String(gunzipSync(readFileSync(join(DATA, 'redis.jsonl.gz'))))
    .trimEnd()
    .split('\n');
  const commands = lines.map((line) =>
    (JSON.parse(line) as (string | { base64: string })[]).map((word) =>
      typeof word === 'string' ? word : Buffer.from(word.base64, 'base64'),
    ),
  );
  const redis = new Redis(url);
  try {
    await Promise.all(commands.map(([name, ...args]) => redis.call(String(name), ...args)));
  } finally {
    redis.disconnect();
  }
}

/** Removes what depends on today's date: a time that is not from today gets its day, which widens its column. */
const withoutDays = (text: string) => text.replaceAll('8 Jan ', '').replaceAll(/ +/g, ' ');

describe('the data that version 1.0.0 has stored', () => {
  const site = createSite(['olga']);
  let server: PrivateRedis;
  let commands: Commands;

  beforeAll(async () => {
    server = await startRedis();
    await loadDump(server.url);
    const files = { KEYBUZZ_INVENTORY: site.inventoryFile, KEYBUZZ_POLICY: site.policyFile };
    const config = { ...loadTerminalConfig({ ...files, REDIS_URL: server.url }), totpKey };
    commands = await openCommands({ config, warn: () => undefined });
  });
  afterAll(async () => {
    await commands.engine.close();
    await server.stop();
    site.remove();
  });

  /** Types a command in the terminal, and returns all that it prints. */
  async function type(line: string): Promise<string> {
    const identity = { via: 'terminal', login: 'olga' } as const;
    let output = '';
    const write = (text: string) => void (output += text);
    await runTerminal(line.split(' '), {
      ...commands,
      execute: (text) => commands.execute(text, { identity, channel: '', interaction: randomUUID() }),
      write,
      writeError: write,
      style: { columns: Infinity, isColour: false, timeZone: 'UTC' },
      signal: new AbortController().signal,
    });
    return output;
  }

  it('passes `audit verify`', async () => {
    expect(await type('audit verify')).toMatch(/^✓ Audit log is intact: 35 runs, 813 events/);
  });

  it.each([
    ['runs --limit 50', 'runs.txt'],
    // `--until` leaves out the entry for this test's policy.
    ['audit --since 2027-01-01T00:00Z --until 2027-01-08T15:46Z --limit 50', 'audit.txt'],
  ])('is listed by `%s` as it was in 1.0.0', async (line, file) => {
    expect(withoutDays(await type(line))).toBe(withoutDays(read(file)));
  });

  it('gives each run and its output the headline that they had in 1.0.0', async () => {
    const expected = JSON.parse(read('headlines.json')) as Record<string, string>;
    const shown: Record<string, string | undefined> = {};
    for (const line of Object.keys(expected)) [shown[line]] = (await type(line)).split('\n');
    expect(shown).toEqual({ ...expected, ...REWORDED });
  });

  it('tells which modules are adopted, and which are deployed', async () => {
    const { engine } = commands;
    expect(await engine.adopted()).toEqual(['apps']);
    // Only the log of its run shows that `backup` was deployed.
    const managements = await Promise.all(['apps', 'redis', 'backup', 'minio'].map((name) => engine.management(name)));
    expect(managements).toEqual(['adopted', 'deployed', 'deployed', 'unmanaged']);
  });

  it('keeps its alert open', async () => {
    expect(await type('alerts')).toMatch(/1 open alert.*append-only file is damaged.*redis-1/s);
  });

  it('knows the Slack messages of a run and of the alert, so that neither is posted again', async () => {
    const { messageRefs, alerts } = commands.engine;
    const deliveries = [await messageRefs.load('narub-hazoh'), await alerts.messageRefs.load('redis-1')];
    expect(deliveries.map((delivery) => findPosted(delivery)?.channel)).toEqual(['C0OPS', 'C0OPS']);
  });

  it('accepts the one-time code of a person who had enrolled', async () => {
    const code = new TOTP({ secret: ANNES_SECRET }).generate();
    const typed = {
      person: { id: 'anne', name: 'Anne Approver' },
      via: 'terminal',
      code,
      interaction: 'code',
    } as const;
    await expect(commands.engine.totp.check(typed)).resolves.toBeUndefined();
  });

  it('has credentials that load with their values', async () => {
    // Git doesn't keep the modes that KeyBuzz requires.
    const directory = mkdtempSync(join(tmpdir(), 'keybuzz-credentials-'));
    try {
      for (const file of readdirSync(join(DATA, 'credentials'))) {
        const text = read(`credentials/${file}`);
        writeFileSync(join(directory, file), text, { mode: 0o600 });
        const module = MODULES.find(({ name }) => `${name}.env` === file);
        const loaded = await openCredentials(directory).load(module?.name ?? '', module?.credentials ?? []);
        const lines = [...loaded].map(([name, secret]) => `${name}=${secret.reveal()}`);
        expect(lines.sort()).toEqual(text.trimEnd().split('\n').sort());
      }
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});
