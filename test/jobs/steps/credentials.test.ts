import { execFileSync } from 'node:child_process';
import { chmod, mkdtemp, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { ConfigError } from '../../../src/core/errors.ts';
import { createRedact } from '../../../src/core/secret.ts';
import { openCredentials, parseCredentials } from '../../../src/jobs/steps/credentials.ts';

const SPECS = ['REDIS_PASSWORD', 'SENTINEL_PASSWORD'].map((name) => ({ name, bytes: 32, files: [] }));
const IMPORTED = [{ name: 'OURS', importedFrom: 'fleet.env:THEIRS', files: [] }];

describe('credentials', () => {
  let parent: string;
  let directory: string;

  beforeEach(async () => {
    parent = await mkdtemp(join(tmpdir(), 'keybuzz-credentials-'));
    directory = join(parent, 'credentials');
  });

  afterEach(async () => {
    await rm(parent, { recursive: true });
  });

  it('writes nothing for a plan, and saves the values that it was made with', async () => {
    const credentials = openCredentials(directory);
    const planned = await credentials.load('redis', SPECS, 'generated');
    expect(await readdir(parent)).toEqual([]);
    const saved = await credentials.save('redis', SPECS, 'generated');
    expect(saved.get('REDIS_PASSWORD')?.reveal()).toBe(planned.get('REDIS_PASSWORD')?.reveal());
  });

  it('imports only the named variable from a shell script, and says when it is missing', async () => {
    const specs = [{ name: 'OURS', importedFrom: 'fleet.env:THEIRS', files: [] }, ...SPECS];
    const credentials = openCredentials(directory, parent);
    await expect(credentials.listImports('redis', specs)).rejects.toThrow('fleet.env is missing or has no THEIRS');
    const script = ['#!/bin/bash', 'set -a', 'THEIRS=old', 'THEIRS="a/b+c="', 'export THEIRS="${THEIRS}"', 'OTHER=1'];
    await writeFile(join(parent, 'fleet.env'), script.join('\n'));
    expect(await credentials.listImports('redis', specs)).toEqual([{ name: 'OURS', from: join(parent, 'fleet.env') }]);
    await credentials.save('redis', specs, 'imported');
    expect(await readFile(join(directory, 'redis.env'), 'utf8')).toBe('OURS=a/b+c=\n');
    expect(await credentials.listImports('redis', specs)).toEqual([]);
  });

  it.each([
    String.raw`export THEIRS="S3c\$ret"`,
    String.raw`THEIRS=S3c\$ret\&\;#! # as printf %q writes it`,
    String.raw`readonly THEIRS='it'\''s"'`,
    String.raw`declare -x THEIRS="'a\b\\c\`$'"`,
    'FIRST=one\nTHEIRS="$FIRST-${FIRST}"s; export THEIRS',
    'THEIRS=old\nexport NAME=a THEIRS=new',
    'NAME=a; typeset -x THEIRS="${THEIRS:-default}"',
    'THEIRS=set\nexport THEIRS="${THEIRS:-$(openssl rand -hex 8)}"',
  ])('imports and redacts %s as bash reads it', async (script) => {
    const expected = execFileSync('bash', ['--norc', '-c', `${script}\nprintf %s "$THEIRS"`], { encoding: 'utf8' });
    await writeFile(join(parent, 'fleet.env'), script);
    const credentials = openCredentials(directory, parent);
    expect((await credentials.loadAll(IMPORTED)).map((secret) => secret.reveal())).toContain(expected);
    expect((await credentials.save('redis', IMPORTED, 'imported')).get('OURS')?.reveal()).toBe(expected);
  });

  it.each(['$(cat hunter2)', '`hunter2`', '"$hunter2"', "$'hunter2'", '"hunter2', 'hunter2&x', "'hunter2 x'"])(
    'names the line of THEIRS=%s, but not its text, and imports no earlier value',
    async (written) => {
      await writeFile(join(parent, 'fleet.env'), `THEIRS=old\nTHEIRS=${written}\n`);
      const listing = openCredentials(directory, parent).listImports('redis', IMPORTED);
      await expect(listing).rejects.toThrow(/fleet\.env sets THEIRS in line 2 (?!.*hunter2)/);
    },
  );

  it("redacts a password in hexadecimal, as HAProxy's health check may have it", async () => {
    await writeFile(join(parent, 'fleet.env'), 'THEIRS=hunter2');
    const redact = createRedact(await openCredentials(directory, parent).loadAll(IMPORTED));
    expect(redact('0a68756e746572320d 68756E74657232')).toBe('0a[REDACTED:THEIRS]0d [REDACTED:THEIRS]');
  });

  it('creates and extends the target of a symbolic link', async () => {
    await symlink('shared', join(parent, 'redis.env'));
    await openCredentials(parent).save('redis', SPECS.slice(0, 1), 'generated');
    await openCredentials(parent).save('redis', SPECS, 'generated');
    expect(await readFile(join(parent, 'shared'), 'utf8')).toMatch(/^REDIS_PASSWORD=.*\nSENTINEL_PASSWORD=/);
  });

  it('creates missing ones once, readable only by the worker', async () => {
    const first = await openCredentials(directory).save('redis', SPECS, 'generated');
    const second = await openCredentials(directory).save('redis', SPECS, 'generated');
    expect([...second].map(([name, secret]) => [name, secret.reveal()])).toEqual(
      [...first].map(([name, secret]) => [name, secret.reveal()]),
    );
    expect(first.get('REDIS_PASSWORD')?.reveal()).toMatch(/^[0-9a-f]{64}$/);
    expect((await stat(directory)).mode & 0o777).toBe(0o700);
    expect((await stat(join(directory, 'redis.env'))).mode & 0o777).toBe(0o600);
    expect(await readdir(directory)).toEqual(['redis.env']);
  });

  it('gives the same values to workers that start at the same time', async () => {
    const both = await Promise.all(
      [1, 2, 3, 4].map(() => openCredentials(directory).save('redis', SPECS, 'generated')),
    );
    expect(new Set(both.map((all) => all.get('REDIS_PASSWORD')?.reveal())).size).toBe(1);
  });

  it('keeps imported values and adds only what is missing', async () => {
    await openCredentials(directory).save('other', SPECS, 'generated');
    await writeFile(join(directory, 'redis.env'), '# imported\nREDIS_PASSWORD=hunter2!\n', { mode: 0o600 });
    const all = await openCredentials(directory).save('redis', SPECS, 'generated');
    expect(all.get('REDIS_PASSWORD')?.reveal()).toBe('hunter2!');
    expect(await readFile(join(directory, 'redis.env'), 'utf8')).toMatch(
      /^# imported\nREDIS_PASSWORD=hunter2!\nSENTINEL_PASSWORD=/,
    );
  });

  it("reads and creates a credential of another module in that module's file", async () => {
    const specs = [...SPECS, { name: 'APP_PASSWORD', bytes: 32, files: [], of: 'other' }];
    const made = await openCredentials(directory).save('redis', specs, 'generated');
    const other = await openCredentials(directory).load('other', [{ name: 'APP_PASSWORD', bytes: 32, files: [] }]);
    expect(made.get('APP_PASSWORD')?.reveal()).toBe(other.get('APP_PASSWORD')?.reveal());
    expect((await readdir(directory)).sort()).toEqual(['other.env', 'redis.env']);
    expect(await readFile(join(directory, 'redis.env'), 'utf8')).not.toContain('APP_PASSWORD');
    expect((await openCredentials(directory).load('redis', specs)).size).toBe(3);
  });

  it('reports none as missing that is in the file of the module it belongs to', async () => {
    const credentials = openCredentials(directory);
    const given = [{ name: 'REDIS_PASSWORD', bytes: 32, files: [], of: 'redis' }];
    const apps = [{ name: 'SESSION_KEY', bytes: 32, files: [] }, ...given];
    const modules = [
      { name: 'redis', credentials: SPECS },
      { name: 'apps', credentials: apps },
      { name: 'reader', credentials: given },
    ];
    await credentials.save('apps', apps, 'generated');
    const listMissing = async () =>
      (await credentials.survey(modules)).files.map(({ module, missing }) => [module, missing]);
    expect(await listMissing()).toEqual([
      ['redis', ['SENTINEL_PASSWORD']],
      ['apps', []],
    ]);
    await credentials.save('redis', SPECS, 'generated');
    expect(await listMissing()).toEqual([
      ['redis', []],
      ['apps', []],
    ]);
  });

  it('creates nothing when it only reads', async () => {
    expect((await openCredentials(directory).load('redis', SPECS)).size).toBe(0);
    expect(await readdir(parent)).toEqual([]);
  });

  it('refuses a file that others may read, and says how to fix it', async () => {
    await openCredentials(directory).save('redis', SPECS, 'generated');
    await chmod(join(directory, 'redis.env'), 0o644);
    await expect(openCredentials(directory).save('redis', SPECS, 'generated')).rejects.toMatchObject({
      fix: `Run: chmod 600 ${join(directory, 'redis.env')}`,
    });
  });

  it.each([
    ['REDIS_PASSWORD="abc"', 'abc'],
    ["REDIS_PASSWORD='abc'", 'abc'],
    ['export REDIS_PASSWORD=abc', 'abc'],
    ['REDIS_PASSWORD=abc ', 'abc'],
    ['  # old\r\n  export REDIS_PASSWORD="abc" # Olga\'s\r\n', 'abc'],
    ['\uFEFFREDIS_PASSWORD=abc\u200B\u00A0', 'abc'],
    ['REDIS_PASSWORD=a#b"c=', 'a#b"c='],
    [String.raw`REDIS_PASSWORD="a\$b\"c\n"`, String.raw`a$b"c\n`],
    [String.raw`REDIS_PASSWORD='a\$b"'`, String.raw`a\$b"`],
  ])('reads %j as %s, in UTF-8 and UTF-16, also after adding to the file', async (text, expected) => {
    for (const encoding of ['utf8', 'utf16le'] as const) {
      await writeFile(join(parent, 'redis.env'), text, { mode: 0o600, encoding });
      for (const use of ['save', 'load'] as const) {
        const all = await openCredentials(parent)[use]('redis', SPECS, 'generated');
        expect(all.get('REDIS_PASSWORD')?.reveal()).toBe(expected);
      }
    }
  });

  it.each(['"abc', 'abc"', "'abc", "abc'", `"abc'`, '"', '"a"b"', '"abc #d"'])('refuses the quotes in %s', (value) => {
    expect(() => parseCredentials(`A=1\nB=${value}`, 'redis.env')).toThrow(
      'redis.env has an unmatched quote in line 2.',
    );
  });

  it.each(['""', ' # to do', '"a b"'])('refuses %j, which is empty or has a space', (value) => {
    expect(() => parseCredentials(`A=${value}`, 'redis.env')).toThrow('is invalid in line 1');
  });

  it('names an invalid line by its number, never its text', () => {
    expect(() => parseCredentials('A=1\nB = hunter2\n', 'redis.env')).toThrow(/line 2/);
    expect(() => parseCredentials('A=1\nB = hunter2\n', 'redis.env')).not.toThrow(/hunter2/);
  });

  it('throws nothing but ConfigError, whatever the file holds, and shows no value', () => {
    fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (text) => {
        try {
          const all = parseCredentials(text, 'redis.env');
          for (const secret of all.values()) expect(inspect(secret)).toBe('[REDACTED]');
        } catch (error) {
          expect(error).toBeInstanceOf(ConfigError);
        }
      }),
    );
  });
});
