import { execFileSync, spawnSync } from 'node:child_process';
import { createHmac } from 'node:crypto';
import {
  appendFile,
  chmod,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  readlink,
  rm,
  stat,
  symlink,
  writeFile,
} from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { matchingNames } from '../../../src/ssh/known-hosts/match.ts';
import { findKnownKeys, loadKnownHosts, openKnownHosts, parseKnownHosts } from '../../../src/ssh/known-hosts/read.ts';
import { writeHostKey } from '../../../src/ssh/known-hosts/write.ts';
import { describeWith } from '../../helpers/tools.ts';
import { newKey } from '../test-server.ts';

const [one, two] = [newKey().publicKey, newKey().publicKey];
const target = { host: 'redis-01', address: '10.0.0.123', port: 22, user: 'root' };

function hashed(name: string): string {
  const salt = Buffer.alloc(20, 7);
  return `|1|${salt.toString('base64')}|${createHmac('sha1', salt).update(name).digest('base64')}`;
}

/** Fills in `<K1>` and `<K2>`, and hashes `{name}`. */
const expand = (text: string) =>
  text
    .replaceAll('<K1>', `${one.type} ${one.keyBase64}`)
    .replaceAll('<K2>', `${two.type} ${two.keyBase64}`)
    .replace(/\{(.+?)\}/g, (_whole, name: string) => hashed(name));

const keysIn = (text: string, port = 22) => findKnownKeys(parseKnownHosts(expand(text)), { ...target, port });

let directory: string;
let file: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'keybuzz-pin-'));
  file = join(directory, 'known_hosts');
});
afterEach(() => rm(directory, { recursive: true }));

describe('known_hosts', () => {
  it('prefers the name to the address, and [name]:port to the plain name', () => {
    expect(keysIn('10.0.0.123 <K2>\nredis-01,10.0.0.9 <K1>').accepted).toEqual([one]);
    expect(keysIn('redis-01 <K1>\n[10.0.0.123]:2222 <K2>', 2222).accepted).toEqual([two]);
  });

  it('keeps the key of an address beside that of a wildcard', () => {
    expect(keysIn('10.0.0.123 <K1>\n* <K2>').accepted).toEqual([one, two]);
  });

  it.each(['*.keybuzz.io', '{203.0.113.7}', 'redis-01\u200B'])('revokes a key under the name %j', (name) => {
    const known = parseKnownHosts(expand(`redis-01 <K1>\n@revoked ${name} <K1>`));
    const aliases = ['redis-01.keybuzz.io', '203.0.113.7'];
    expect(findKnownKeys(known, { ...target, aliases }).revoked).toEqual([one]);
  });

  describe.each([
    'redis-01',
    '*',
    'redis-*',
    'REDIS-0?',
    '!redis-02,redis-*',
    '10.0.0.123',
    '10.0.0.*',
    '{redis-01}',
    '{10.0.0.123}',
    '[redis-*]:2222',
    '{[redis-01]:2222}',
  ])('with a line for %s', (names) => {
    it('pins the key', () => {
      expect(keysIn(`${names} <K1>`, 2222)).toEqual({ accepted: [one], revoked: [] });
    });

    it.each(['[redis-01]:2222', 'redis-01', '10.0.0.123'])('revokes one of the keys pinned for %s', (pinned) => {
      const text = `${pinned} <K1>\n${pinned} <K2>\n@revoked ${names} <K1>`;
      expect(keysIn(text, 2222)).toEqual({ accepted: [one, two], revoked: [one] });
    });
  });

  it.each(['!redis-01,redis-*', '*,!redis-01', 'redis-01,!redis-*', '!redis-02', '{redis-02}', '[redis-*]:2222'])(
    'does not apply a line for %s',
    (names) => {
      expect(keysIn(`${names} <K1>`).accepted).toEqual([]);
    },
  );

  it.each([
    ['a certificate authority', '@cert-authority *.example.org,redis-* <K2>'],
    ['a key type that we never negotiate', 'redis-01 ssh-dss AAAAB3NzaC1kc3MAAAAA'],
    ['a key of SSH 1', 'redis-01 1024 35 1234567890'],
  ])('skips %s', (_what, line) => {
    expect(keysIn(`${line}\n10.0.0.123 <K1>`).accepted).toEqual([one]);
  });

  it('accepts a byte order mark, tabs, indentation, comments and CRLF', () => {
    const text = '\uFEFF@revoked\t*\t<K2>\r\n\r\n # Redis\r\n  redis-01 <K1> rebuilt in May\r\n';
    expect(keysIn(text)).toEqual({ accepted: [one], revoked: [two] });
  });

  it.each([
    ['no key', 'redis-01 ssh-ed25519'],
    ['text in place of the key', 'redis-01 ssh-ed25519 bm9rZXk='],
    ['the wrong type', `redis-01 ssh-rsa ${one.keyBase64}`],
    ['a key that is cut off', `@revoked * ssh-ed25519 ${one.keyBase64.slice(0, -4)}`],
    ['a stray character', '@revoked * <K1>,'],
    ['no names', '@revoked <K1>'],
    ['a mistyped marker', '@revoke * <K1>'],
    ['a hash that is cut off', '|1|abc| <K1>'],
  ])('refuses a line with %s and reports its number', (_what, line) => {
    expect(() => keysIn(`\n${line}`)).toThrow(
      expect.objectContaining({
        code: 'KEYBUZZ_KNOWN_HOSTS_INVALID',
        message: expect.stringContaining('known_hosts line 2') as unknown,
      }),
    );
  });
});

describeWith('ssh-keygen')('compared with OpenSSH', () => {
  it('the same lines match a name', async () => {
    const patterns = [
      '*',
      'redis-01',
      'REDIS-*',
      'redis-0?',
      'redis-?',
      'r**s*1',
      'redis-0[12]*',
      'redis.0*',
      '*.io',
      '10.0.0.1?',
      '[redis-*]:2222',
      '[*]:*',
      '*:2222',
      '10.0.0.0/16',
      '(redis*',
      'redis-01*',
    ];
    const pairs = patterns.flatMap((a) => patterns.flatMap((b) => [`${a},${b}`, `!${a},${b}`, `${a},!${b}`]));
    const lines = [...patterns, ...pairs, hashed('redis-01'), hashed('[redis-01]:2222')];
    await writeFile(file, expand(lines.map((names) => `${names} <K1>\n`).join('')));
    for (const name of ['redis-01', 'redis-02', 'redis-01.keybuzz.io', '[redis-01]:2222', '10.0.0.12', '10.0.0.123']) {
      const { stdout } = spawnSync('ssh-keygen', ['-F', name, '-f', file], { encoding: 'utf8' });
      const found = [...stdout.matchAll(/found: line (\d+)/g)].map(([, number]) => lines[Number(number) - 1]);
      expect(lines.filter((names) => matchingNames(names.split(','), [name]).length > 0)).toEqual(found);
    }
  });

  it.each([
    ['rsa', 1024],
    ['ecdsa', 256],
    ['ecdsa', 384],
    ['ecdsa', 521],
  ])('its %s key of %i bits is found in a file that it hashed', async (type, bits) => {
    const key = join(directory, 'key');
    execFileSync('ssh-keygen', ['-q', '-t', type, '-b', String(bits), '-N', '', '-f', key]);
    await writeFile(file, `redis-01 ${await readFile(`${key}.pub`, 'utf8')}`);
    execFileSync('ssh-keygen', ['-H', '-f', file], { stdio: 'ignore' });
    expect(findKnownKeys(loadKnownHosts(file), target).accepted).toHaveLength(1);
  });
});

describe('writeHostKey', () => {
  it('creates the file, adds a key only once, and leaves no other files behind', async () => {
    await writeHostKey(file, target, one);
    await writeHostKey(file, target, one);
    expect(await readFile(file, 'utf8')).toBe(expand('redis-01,10.0.0.123 <K1>\n'));
    expect(await readdir(directory)).toEqual(['known_hosts']);
  });

  it.each([
    ['{redis-01} <K1>\n{10.0.0.123} <K1>\n{redis-02} <K1>\n', '{redis-02} <K1>\n', 22],
    ['redis-* <K1>\n', 'redis-*,!redis-01 <K1>\n', 22],
    ['* <K1>', '*,!redis-01,!10.0.0.123 <K1>\n', 22],
    ['# by hand\r\nREDIS-01,shared\t<K1> old image\r\n', '# by hand\r\nshared\t<K1> old image\r\n', 22],
    ['@revoked redis-01 <K1>\n@cert-authority * <K1>\n', '@revoked redis-01 <K1>\n@cert-authority * <K1>\n', 22],
    ['{[redis-01]:2222} <K1>\n{redis-01} <K1>\n[redis-01]:2200 <K1>\n', '[redis-01]:2200 <K1>\n', 2222],
    ['[redis-*]:2222 <K1>\n', '[redis-*]:2222,![redis-01]:2222 <K1>\n', 2222],
  ])('replaces the key in %j and keeps %j', async (before, kept, port) => {
    await writeFile(file, expand(before));
    await writeHostKey(file, { ...target, port }, two);
    const after = await readFile(file, 'utf8');
    const names = port === 22 ? 'redis-01,10.0.0.123' : '[redis-01]:2222,[10.0.0.123]:2222';
    expect(after).toBe(expand(`${kept}${names} <K2>\n`));
    expect(keysIn(after, port).accepted).toEqual([two]);
  });

  it('writes the target of a symbolic link, also a missing one, and keeps its mode', async () => {
    const shared = join(directory, 'shared');
    await symlink('shared', file);
    await writeHostKey(file, target, one);
    await chmod(shared, 0o660);
    await writeHostKey(file, target, two);
    expect(await readlink(file)).toBe('shared');
    expect(await readFile(shared, 'utf8')).toBe(expand('redis-01,10.0.0.123 <K2>\n'));
    expect((await stat(shared)).mode & 0o777).toBe(0o660);
  });

  it('loses no key if many are written at the same time', async () => {
    const targets = Array.from({ length: 20 }, (_, n) => ({ ...target, host: `host-${n}`, address: `10.0.0.${n}` }));
    await Promise.all(targets.map((each) => writeHostKey(file, each, one)));
    for (const each of targets) expect(findKnownKeys(loadKnownHosts(file), each).accepted).toEqual([one]);
  });
});

describe('openKnownHosts', () => {
  it('parses the file again only after it has changed, and treats a missing one as empty', async () => {
    const { current } = openKnownHosts(file);
    expect(current().entries).toEqual([]);
    await writeHostKey(file, target, one);
    expect(current()).toBe(current());
    await appendFile(file, expand('redis-01 <K2>\n'));
    expect(findKnownKeys(current(), target).accepted).toEqual([one, two]);
    await rm(file);
    expect(current().entries).toEqual([]);
  });

  it("keeps the previous version while the file can't be read", async () => {
    await writeHostKey(file, target, one);
    const { current, error } = openKnownHosts(file);
    await rm(file);
    await mkdir(file);
    expect(findKnownKeys(current(), target).accepted).toEqual([one]);
    expect(error()?.code).toBe('KEYBUZZ_KNOWN_HOSTS_UNREADABLE');
  });
});
