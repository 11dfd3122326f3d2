import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { policyErrorSentence, openPolicy } from '../../../src/commands/policy/file.ts';
import { ConfigError } from '../../../src/core/errors.ts';
import { known, POLICY } from '../fakes.ts';

let folder = '';
let file = '';
let tick = 0;

/** Writes the policy with a time of its own, as a person's edit has. */
function write(text: string): void {
  tick += 1;
  writeFileSync(file, text);
  utimesSync(file, 1_700_000_000 + tick, 1_700_000_000 + tick);
}

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'keybuzz-policy-'));
  file = join(folder, 'policy.yaml');
  write(POLICY);
});

afterEach(() => {
  rmSync(folder, { recursive: true });
});

describe('openPolicy', () => {
  it('reads the file at once, and again only when it changes', () => {
    const policy = openPolicy(file, known);
    expect(policy.current()).toBe(policy.current());
    expect(policy.current().people.olga?.name).toBe('Olga Petit');
    expect(policy.error()).toBeUndefined();
  });

  it.each([
    ['in UTF-16 with CRLF', Buffer.from(`\uFEFF${POLICY.replaceAll('\n', '\r\n')}`, 'utf16le')],
    ['in Windows-1252', Buffer.from(POLICY, 'latin1')],
    ['pasted from a web page', Buffer.from(POLICY.replaceAll(' ', '\u00A0').replace('U0OLGA', 'U0OLGA\u200B'))],
  ])('reads a file %s', (_how, content) => {
    const expected = { ...openPolicy(file, known).current(), fileHash: expect.any(String) };
    writeFileSync(file, content);
    expect(openPolicy(file, known).current()).toEqual(expected);
  });

  it('picks up changes of the file', () => {
    const policy = openPolicy(file, known);
    write(POLICY.replace('Olga Petit', 'Olga Grand'));
    expect(policy.current().people.olga?.name).toBe('Olga Grand');
  });

  it('keeps the previous policy while the file is invalid, and reports the line and the fix', () => {
    const policy = openPolicy(file, known);
    const before = policy.current();
    write(POLICY.replace('verbs: [deploy, validate,', 'verbs: [deplyo, validate,'));
    expect(policy.current()).toBe(before);
    expect(policy.error()).toBeInstanceOf(ConfigError);
    expect(policyErrorSentence(policy.error())).toContain(
      'line 14, rules/1/verbs/0: there is no command "deplyo". Did you mean deploy?',
    );
    write(POLICY.replace('Olga Petit', 'Olga Grand'));
    expect(policy.current().people.olga?.name).toBe('Olga Grand');
    expect(policyErrorSentence(policy.error())).toBe('');
  });

  it('keeps the previous policy while the file is missing, and recovers when it comes back unchanged', () => {
    const policy = openPolicy(file, known);
    rmSync(file);
    expect(policy.current().people.olga).toBeDefined();
    expect(policyErrorSentence(policy.error())).toMatch(/can't be read: .* Set KEYBUZZ_POLICY/);
    write(POLICY);
    expect(policy.error()).toBeUndefined();
  });

  it('does not start with an invalid file', () => {
    write('people: 1');
    expect(() => openPolicy(file, known)).toThrow(ConfigError);
    expect(() => openPolicy(join(folder, 'none.yaml'), known)).toThrow(ConfigError);
  });
});

describe('policyErrorSentence', () => {
  it('counts the errors it leaves out and fits into an alert', () => {
    write(POLICY);
    const policy = openPolicy(file, known);
    write(`${POLICY}users: {}\nfoo: ${'x'.repeat(400)}\n`.replace('people:', 'peeple:'));
    const sentence = policyErrorSentence(policy.error());
    expect(sentence.length).toBeLessThanOrEqual(290);
    expect(sentence).toMatch(/\(and \d more\)$/);
  });
});
