import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto';
import { DefectError } from './errors.ts';
import type { Secret } from './secret.ts';

const ALGORITHM = 'aes-256-gcm';
const IV_BYTES = 12;
const TAG_BYTES = 16;

/** Encrypts what Redis must not hold in plain text. A text encrypted for one `owner` can't be decrypted for another. */
export interface Encryption {
  encrypt(text: string, owner: string): string;
  /** Throws DefectError if the key or the owner differs, or the text was tampered with. */
  decrypt(encrypted: string, owner: string): string;
}

/** Derives the encryption key (HKDF-SHA-256) from a random string of at least 32 characters. */
export function createEncryption(key: Secret): Encryption {
  const derived = Buffer.from(hkdfSync('sha256', key.reveal(), '', 'keybuzz totp', 32));
  return {
    encrypt(text, owner) {
      const iv = randomBytes(IV_BYTES);
      const cipher = createCipheriv(ALGORITHM, derived, iv, { authTagLength: TAG_BYTES });
      cipher.setAAD(Buffer.from(owner));
      const body = Buffer.concat([cipher.update(text, 'utf8'), cipher.final()]);
      return Buffer.concat([iv, cipher.getAuthTag(), body]).toString('base64');
    },
    decrypt(encrypted, owner) {
      const bytes = Buffer.from(encrypted, 'base64');
      try {
        const decipher = createDecipheriv(ALGORITHM, derived, bytes.subarray(0, IV_BYTES), {
          authTagLength: TAG_BYTES,
        });
        decipher.setAAD(Buffer.from(owner));
        decipher.setAuthTag(bytes.subarray(IV_BYTES, IV_BYTES + TAG_BYTES));
        const body = bytes.subarray(IV_BYTES + TAG_BYTES);
        return Buffer.concat([decipher.update(body), decipher.final()]).toString('utf8');
      } catch (cause) {
        throw new DefectError("Can't decrypt the secrets of the one-time codes with this key.", {
          code: 'KEYBUZZ_TOTP_SEALED',
          fix: 'Restore the previous KEYBUZZ_TOTP_KEY. If it is lost, see "One-time codes" in docs/approvals.md.',
          cause,
        });
      }
    },
  };
}
