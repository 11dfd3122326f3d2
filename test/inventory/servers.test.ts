import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { ConfigError } from '../../src/core/errors.ts';
import { visibleText } from '../../src/core/visible-text.ts';
import {
  DEFAULT_PLATFORM,
  findOrchestrator,
  formatInventory,
  parseInventory,
  type Host,
} from '../../src/inventory/index.ts';

const HEADER = 'ENV IP_PUBLIQUE HOSTNAME IP_PRIVEE FQDN USER_SSH POOL ROLE SUBROLE DOCKER_STACK CORE NOTES'
  .split(' ')
  .join('\t');

/** A valid row with changes. */
function row(changes: Partial<Record<keyof Host, string>> = {}): string {
  const host = {
    env: 'prod',
    publicIp: '203.0.113.1',
    name: 'redis-01',
    privateIp: '10.0.0.123',
    fqdn: 'r1.keybuzz.io',
    user: 'root',
    pool: 'data',
    role: 'redis',
    subrole: 'master',
    stack: 'redis',
    core: 'oui',
    notes: 'Rôle initial',
    ...changes,
  };
  const { env, publicIp, name, privateIp, fqdn, user, pool, role, subrole, stack, core, notes } = host;
  return [env, publicIp, name, privateIp, fqdn, user, pool, role, subrole, stack, core, notes].join('\t');
}

const SECOND = { name: 'redis-02', publicIp: '203.0.113.2', privateIp: '10.0.0.124', fqdn: 'r2.keybuzz.io' };

function parse(...lines: string[]) {
  return parseInventory(lines.join('\n'), 'servers.tsv');
}

function listErrors(...lines: string[]): string[] {
  try {
    parse(...lines);
  } catch (error) {
    if (error instanceof ConfigError) return error.message.split('\n').slice(1);
    throw error;
  }
  return [];
}

describe('parseInventory', () => {
  it('reads a row and its line number', () => {
    const [host] = parse(HEADER, '', row()).hosts;
    expect(host).toEqual({
      name: 'redis-01',
      env: 'prod',
      publicIp: '203.0.113.1',
      privateIp: '10.0.0.123',
      fqdn: 'r1.keybuzz.io',
      user: 'root',
      pool: 'data',
      role: 'redis',
      subrole: 'master',
      stack: 'redis',
      core: 'oui',
      notes: 'Rôle initial',
      line: 3,
    });
  });

  it('accepts a byte order mark, CRLF, blank lines and trailing tabs', () => {
    const text = `\uFEFF${HEADER}\r\n\r\n${row()}\t\t\r\n   \r\n${row(SECOND)}\r\n`;
    expect(parseInventory(text, 'servers.tsv').hosts.map(({ line }) => line)).toEqual([3, 5]);
  });

  it('accepts a row without the tab before empty NOTES', () => {
    expect(parse(HEADER, row({ notes: '' }).replace(/\t$/, '')).hosts[0]?.notes).toBe('');
  });

  it('reports an invalid address with line, column and fix', () => {
    expect(listErrors(HEADER, row({ privateIp: '10.0.0.300' }))).toEqual([
      '- line 2, IP_PRIVEE (column 4): "10.0.0.300" is not an IPv4 address. Write it as 10.0.0.123.',
    ]);
  });

  it.each([
    ['publicIp', '1.2.3', 'IP_PUBLIQUE'],
    ['privateIp', '010.0.0.1', 'IP_PRIVEE'],
    ['privateIp', '::1', 'IP_PRIVEE'],
    ['name', 'redis_01', 'HOSTNAME'],
    ['name', '-redis', 'HOSTNAME'],
    ['stack', 'p\u0430troni-node', 'DOCKER_STACK'],
    ['subrole', 'worker"', 'SUBROLE'],
    ['fqdn', 'redis', 'FQDN'],
    ['fqdn', 'a..b', 'FQDN'],
    ['user', 'root;id', 'USER_SSH'],
    ['role', '', 'ROLE'],
    ['notes', 'a\u001b[31m', 'NOTES'],
  ])('refuses the %s "%s"', (field, value, title) => {
    const faults = listErrors(HEADER, row({ [field]: value }));
    expect(faults).toHaveLength(1);
    expect(faults[0]).toContain(`line 2, ${title} (column`);
  });

  it('lists all faults at once', () => {
    const faults = listErrors(HEADER, row({ privateIp: 'x', name: 'Y!' }), 'prod\tonly', row({ ...SECOND, user: '' }));
    expect(faults).toHaveLength(4);
    expect(faults.join('\n')).toContain('line 3: has 2 columns instead of 12');
  });

  it.each([
    ['name', 'redis-01', 'HOSTNAME (column 3): redis-01 already belongs to line 2'],
    ['fqdn', 'r1.keybuzz.io', 'FQDN (column 5): r1.keybuzz.io already belongs to line 2'],
    ['privateIp', '10.0.0.123', 'IP_PRIVEE (column 4): 10.0.0.123 already belongs to redis-01 (line 2, IP_PRIVEE)'],
    [
      'publicIp',
      '203.0.113.1',
      'IP_PUBLIQUE (column 2): 203.0.113.1 already belongs to redis-01 (line 2, IP_PUBLIQUE)',
    ],
    ['privateIp', '203.0.113.1', 'IP_PRIVEE (column 4): 203.0.113.1 already belongs to redis-01 (line 2, IP_PUBLIQUE)'],
  ])('refuses a second host with the %s of the first, naming both lines', (field, value, expected) => {
    expect(listErrors(HEADER, row(), row({ ...SECOND, [field]: value }))[0]).toContain(`line 3, ${expected}`);
  });

  it.each(['10.0.0.5', '10.0.0.6', '10.0.0.10', '10.0.0.20'])('refuses %s, which is a load balancer', (privateIp) => {
    expect(listErrors(HEADER, row({ privateIp }))[0]).toMatch(
      /line 2, IP_PRIVEE .* already belongs to the load balancer/,
    );
  });

  it('accepts several hosts without a public address', () => {
    expect(parse(HEADER, row({ publicIp: '' }), row({ ...SECOND, publicIp: '' })).hosts).toHaveLength(2);
  });

  it.each([
    ['', 'has no header'],
    [row(), 'has no header'],
    [HEADER.replace('\tCORE', ''), 'the header lacks CORE'],
    [`${HEADER}\tRole`, 'the header has ROLE twice'],
  ])('refuses a file that does not start with the header', (first, expected) => {
    expect(listErrors(first)[0]).toContain(expected);
  });

  it.each([
    ['"the ""old"" one"', 'the "old" one'],
    ['19" rack', '19" rack'],
    ['"old" one', '"old" one'],
    ['"two\r\nlines"', 'two lines'],
    ['#1', '#1'],
  ])('reads the cell %j as %j', (notes, expected) => {
    expect(parse(HEADER, row({ notes })).hosts[0]?.notes).toBe(expected);
  });

  it.each(['\t', ';', ','])('finds columns by their titles and ignores unknown ones, separated by %j', (delimiter) => {
    const lines = [`${HEADER}\tOWNER`, `${row()}\tOlga`].map((line) => line.split('\t'));
    const expected = parse(HEADER, row());
    expect(parse(...lines.map((cells) => cells.join(delimiter)))).toEqual(expected);
    expect(parse(...lines.map((cells) => cells.toReversed().join(delimiter)))).toEqual(expected);
  });

  it('accepts a row that ends before its notes and an unknown column', () => {
    expect(parse(`${HEADER}\tOWNER`, row({ notes: '' }).trimEnd())).toEqual(parse(HEADER, row({ notes: '' })));
  });

  it('loses no host whose first cell starts with #', () => {
    expect(listErrors(`OWNER\t${HEADER}`, `#ops\t${row()}`, `Olga\t${row(SECOND)}`)[0]).toContain(
      'line 2: starts with #',
    );
  });

  it.each([`${row({ role: '\tredis' })}\t`, row().replace('\tdata', '')])('refuses the shifted cells of %j', (line) => {
    expect(listErrors(`${HEADER}\tOWNER`, line)[0]).toContain('columns instead of 13');
  });

  it('counts unknown columns when it names a cell', () => {
    expect(listErrors(`OWNER\t${HEADER}`, `Olga\t${row({ fqdn: 'r1' })}`)[0]).toContain('line 2, FQDN (column 6)');
  });

  it('counts comments and the lines of a cell in line numbers', () => {
    const { hosts } = parse('# servers', HEADER, `#${row()}`, row({ notes: '"a\nb"' }), row(SECOND));
    expect(hosts.map(({ line }) => line)).toEqual([4, 6]);
  });

  it.each(['', 'rack 19"'])('loses no host after an unclosed quote, with %j in the next row', (notes) => {
    const lines = [HEADER, row({ notes: '"old' }), row({ ...SECOND, notes })];
    expect(listErrors(...lines.map((line) => line.replaceAll('\t', ';')))).toEqual([
      '- line 2: has a quote that is not closed. Close or remove it.',
    ]);
  });

  it('refuses a row whose cells an unquoted comma has shifted', () => {
    const lines = [HEADER, row({ pool: 'data,cache' })].map((line) => line.replaceAll('\t', ','));
    expect(listErrors(...lines)[0]).toContain('line 2: has 13 columns instead of 12');
  });

  it.each([
    ['two orchestrators', 'orchestrator', { env: 'staging', role: 'orchestrator' }, "can't tell whether to manage"],
    ['no orchestrator', 'redis', { env: 'staging' }, "can't tell whether to manage"],
    ['an empty ENV', 'orchestrator', { env: '' }, 'is empty'],
  ])('does not guess the environment with %s', (_what, role, second, expected) => {
    expect(listErrors(HEADER, row({ role }), row({ ...SECOND, ...second }))).toEqual([
      expect.stringContaining(`line 3, ENV (column 1): ${expected}`),
    ]);
  });

  it.each([
    ['the row whose private address is local', ['10.0.0.251'], 'prod', 'install-v3'],
    ['the row whose public address is local', ['203.0.113.251'], 'prod', 'install-v3'],
    ['the local row, which also decides the environment', ['10.0.0.251'], 'old', 'install-v3'],
    ['the first row if none is local', ['127.0.0.1'], 'prod', 'install-01'],
  ])('takes as the orchestrator %s', (_, addresses, firstEnv, expected) => {
    const current = { name: 'install-v3', privateIp: '10.0.0.251', publicIp: '203.0.113.251', fqdn: 'v3.keybuzz.io' };
    const rows = [
      row({ env: firstEnv, name: 'install-01', role: 'orchestrator' }),
      row({ ...current, role: 'orchestrator' }),
    ];
    const inventory = parseInventory([HEADER, ...rows].join('\n'), 'servers.tsv', DEFAULT_PLATFORM, () => addresses);
    expect(findOrchestrator(inventory)?.name).toBe(expected);
  });

  it('refuses a file without hosts', () => {
    expect(listErrors(HEADER)[0]).toContain('no host follows');
  });
});

const label = fc.stringMatching(/^[a-z0-9]([a-z0-9-]{0,10}[a-z0-9])?$/);
const cell = fc.string({ unit: 'grapheme', maxLength: 20 }).map((text) =>
  visibleText(text)
    .replace(/[\p{Cc}\p{Zl}\p{Zp}]/gu, '')
    .trim(),
);
const hosts = fc.uniqueArray(label, { minLength: 1, maxLength: 20 }).chain((names) =>
  fc.tuple(
    ...names.map((name, index) =>
      fc
        .record({ pool: cell, subrole: label, stack: label, core: cell, notes: fc.oneof(cell, fc.constant('"a" b')) })
        .map((free): Host => ({
          ...free,
          name,
          publicIp: `203.0.113.${index + 1}`,
          privateIp: `10.1.0.${index + 1}`,
          fqdn: `${name}.example`,
          env: 'prod',
          user: 'root',
          role: 'app',
          line: index + 2,
        })),
    ),
  ),
);

describe('parseInventory, for any text', () => {
  it('parses what formatInventory writes', () => {
    fc.assert(
      fc.property(hosts, (list) => {
        const text = formatInventory({ file: 'x', hosts: list });
        expect(parseInventory(text, 'x').hosts).toEqual(list);
      }),
    );
  });

  it('throws only ConfigError', () => {
    const line = fc.oneof(
      fc.constant(HEADER),
      fc.constant(row()),
      fc.string({ unit: 'binary' }),
      fc.array(fc.string(), { maxLength: 14 }).map((cells) => cells.join('\t')),
    );
    fc.assert(
      fc.property(fc.array(line), fc.constantFrom('\n', '\r\n', '\r'), (lines, end) => {
        try {
          parseInventory([HEADER, ...lines].join(end), 'x');
        } catch (error) {
          expect(error).toBeInstanceOf(ConfigError);
        }
      }),
    );
  });
});
