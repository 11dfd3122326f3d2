import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from '@jest/globals';
import ssh2 from 'ssh2';
import { generateSshKey } from '../../../sandbox/ssh-key.ts';
import { explainError } from '../../../src/core/errors.ts';
import { readPrivateKey } from '../../../src/ssh/index.ts';

const folder = mkdtempSync(join(tmpdir(), 'keybuzz-key-'));
const file = join(folder, 'id');
const key = generateSshKey();
const pem = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const ENCRYPTION = { cipher: 'aes256-cbc', passphrase: 'secret', rounds: 1 };

afterAll(() => rmSync(folder, { recursive: true }));

function read(content: Buffer | string): string {
  writeFileSync(file, content, { mode: 0o600 });
  try {
    return readPrivateKey(file);
  } catch (error) {
    return explainError(error);
  }
}

describe('readPrivateKey', () => {
  it.each<[string, Buffer | string, string]>([
    ['a public key', key.public, 'is a public key. Give the path of the private key.'],
    ['a public key in PEM', pem.publicKey.export({ type: 'spki', format: 'pem' }), 'is a public key'],
    ['a public key from PuTTY', '---- BEGIN SSH2 PUBLIC KEY ----\nAAAA', 'is a public key'],
    ['a certificate', 'ssh-ed25519-cert-v01@openssh.com AAAAIHNz', 'is a public key'],
    ['a passphrase', ssh2.utils.generateKeyPairSync('ed25519', ENCRYPTION).private, 'has a passphrase'],
    [
      'a passphrase in PEM',
      pem.privateKey.export({ type: 'sec1', format: 'pem', cipher: 'aes-256-cbc', passphrase: 'secret' }),
      'has a passphrase',
    ],
    ['a PuTTY key', 'PuTTY-User-Key-File-3: ssh-ed25519\r\nEncryption: none', 'is a PuTTY key. Convert it: puttygen'],
    ['an empty file', '', 'is not a private key'],
  ])('refuses %s', (_what, content, expected) => {
    expect(read(content)).toContain(`${file} ${expected}`);
  });

  it('reads a key that was saved on Windows', () => {
    const content = Buffer.from(`\uFEFF${key.private.replaceAll('\n', '\r\n')}`, 'utf16le');
    expect(read(content)).toBe(key.private.trim());
  });
});
