import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from '@jest/globals';
import { projectFile } from '../../src/core/project-file.ts';
import { loadInventory } from '../../src/inventory/index.ts';

const TEXT = readFileSync(projectFile('inventory/servers.tsv'), 'utf8');
const folder = mkdtempSync(join(tmpdir(), 'keybuzz-inventory-'));

afterAll(() => rmSync(folder, { recursive: true }));

function load(content: Buffer | string) {
  writeFileSync(join(folder, 'servers.tsv'), content);
  return loadInventory(join(folder, 'servers.tsv'));
}

const loadHosts = (content: Buffer | string) => load(content).hosts.map((host) => ({ ...host, line: 0 }));
const utf16 = (text: string) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`, 'utf16le');
const quoted = (delimiter: string) => TEXT.replace(/[^\t\n]+/g, '"$&"').replaceAll('\t', delimiter);

describe('servers.tsv', () => {
  it.each<[string, Buffer | string]>([
    ['UTF-16LE', utf16(TEXT)],
    ['UTF-16BE', utf16(TEXT).swap16()],
    ['UTF-16 without a byte order mark', Buffer.from(TEXT, 'utf16le')],
    ['Windows-1252', Buffer.from(TEXT.replaceAll('’', '\x92'), 'latin1')],
    ['a byte order mark, quotes and CRLF', `\uFEFF${quoted('\t').replaceAll('\n', '\r\n')}`],
    ['CR', TEXT.replaceAll('\n', '\r')],
    ['semicolons', TEXT.replaceAll('\t', ';')],
    ['semicolons and quotes', quoted(';')],
    ['commas', TEXT.replaceAll('\t', ',')],
    ['commas and quotes', quoted(',')],
    ['a sep= line', `sep=;\n${quoted(';')}`],
    ['empty columns and rows', `${quoted(';').replaceAll('\n', ';;\n')};;;;;;;;;;;;;\n`],
    ['no-break spaces', TEXT.replaceAll('\t', '\u00A0\t\u202F')],
    ['no-break hyphens', TEXT.replaceAll('patroni-node', 'patroni\u2011node')],
    [
      'capitals',
      TEXT.replace(/\bprod\b/, 'Prod').replace(/redis-01|redis\tmaster|patroni-node/g, (key) => key.toUpperCase()),
    ],
    ['titles in lower case', TEXT.replace(/.*/, (header) => header.toLowerCase())],
  ])('has the same 52 hosts with %s', (_what, content) => {
    const hosts = loadHosts(content);
    expect(hosts).toHaveLength(52);
    expect(hosts[0]?.notes).toContain('derrière');
    expect(hosts).toEqual(loadHosts(TEXT));
  });

  it.each(['200B', '00AD', '2060', '200E', '202C', 'FE0F'])(
    'has the same hosts with U+%s in every cell of a row',
    (hex) => {
      const invisible = String.fromCodePoint(parseInt(hex, 16));
      const text = TEXT.replace(/.*db-slave-01.*/, (row) => row.replaceAll('\t', `${invisible}\t`));
      expect(loadHosts(text)).toEqual(loadHosts(TEXT));
    },
  );
});

describe('platform.yaml', () => {
  it('may be in UTF-16', () => {
    writeFileSync(join(folder, 'platform.yaml'), utf16('domain: example.org\n'));
    expect(load(TEXT).platform.domain).toBe('example.org');
  });
});
