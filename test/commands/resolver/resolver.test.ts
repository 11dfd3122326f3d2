import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { beforeAll, describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { format } from '../../../src/commands/grammar/format.ts';
import { parse } from '../../../src/commands/grammar/parse.ts';
import { buildGrammar } from '../../../src/commands/index.ts';
import { wordsIn } from '../../../src/commands/resolver/intent.ts';
import { CHANGES, PAIRS, READS } from '../../../src/commands/resolver/vocabulary.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { errorMessage } from '../../../src/presenters/reply-messages.ts';
import { jsonOfError } from '../../../src/terminal/json.ts';
import { renderMessage } from '../../../src/terminal/render-message.ts';
import { inventory } from '../fakes.ts';
import { APPS, openIncident } from './incident.ts';

const STYLE = { columns: 40, isColour: false, timeZone: 'UTC' };

let type: Awaited<ReturnType<typeof openIncident>>;

beforeAll(async () => {
  type = await openIncident();
});

/** True if the text has the same effect as the command, which must work. */
async function actsLike(text: string, command: string): Promise<boolean> {
  const [got, wanted] = [await type(text), await type(command)];
  expect(wanted.error).toBeUndefined();
  return wanted.started === undefined ? isDeepStrictEqual(got.reply, wanted.reply) : got.started === wanted.started;
}

describe('what people type', () => {
  it('leads to what they meant in at least 55 of 60 cases, at once or with one click', async () => {
    const [, ...rows] = readFileSync(new URL('phrases.tsv', import.meta.url), 'utf8')
      .trim()
      .split('\n');
    const possible = rows.map((row) => row.split('\t')).filter(([, , command]) => command !== '-');
    const missed = [];
    for (const [text = '', , command = ''] of possible) {
      if (!(await actsLike(text, command)) && !(await type(text)).offered.includes(command)) missed.push(text);
    }
    expect(missed).toEqual([]);
    expect(rows).toHaveLength(60);
    expect(possible.length).toBeGreaterThanOrEqual(55);
  });

  it.each([
    ['status all', 'status'],
    ['why', 'alerts'],
    ['<@U0KEYBUZZ> why is redis down?', 'status redis'],
    ['help, redis is down', 'status redis'],
    ['df', 'disk'],
    ['df redis-01', 'status redis-01'],
    ['rabbit 2', 'status queue-02'],
    ['status lusab-babad', 'runs lusab-babad'],
    ['logs redis', 'logs redis-03 cache-redis-1'],
    ['logs mysql', 'logs maria-02 mariadb'],
    ['logs redis-01 redis', 'logs redis-01 cache-redis-1'],
    ['deploy redis --dry-run', 'plan redis'],
    ['freeze status', 'lock'],
    ['deploy postgres', 'deploy postgresql'],
    ['backup pg', 'backup postgresql'],
    ['restart rabbit', 'restart rabbitmq'],
  ])('answers "%s" like "%s"', async (text, command) => {
    expect(await actsLike(text, command)).toBe(true);
  });

  it.each([
    ['resume', ['resume gutih-tugad']],
    ['stop redis', ['status redis', 'restart redis', 'failover redis', 'help redis']],
    ['rollback', APPS.map((app) => `rollback ${app}`)],
    ['rollback api', ['rollback keybuzz/keybuzz-api']],
    ['rollback redis', ['status backup redis', 'plan redis']],
    ['restart redis-01 redis', ['restart redis-01 cache-redis-1']],
    ['reboot the redis master', ['reboot redis-03']],
    ['reboot redis-07', ['reboot redis-01', 'reboot redis-02', 'reboot redis-03']],
    ['status db', ['status postgresql', 'status mariadb']],
    ['bring mariadb on maria-02 back', ['restart maria-02 mariadb']],
    ['flush redis', ['status redis']],
    ['remove redis keys', ['status redis']],
    ['remove redis-02', ['status redis-02']],
    ['restore pg now --copy', []],
    ['reboot toaster', []],
    ['make coffee', []],
    ["don't restart redis", ['status redis']],
    ['do not failover pg', ['status postgresql']],
    ['dont approve', ['runs lusab-babad']],
    ['update all but redis', ['status redis']],
    ['reboot redis not redis-01', ['status redis-01']],
    ['n8n is not responding, restart it', ['restart n8n/n8n']],
    ['failover redis --dry-run', ['status redis']],
    ['remove old redis logs', ['status redis']],
    ['remove the alert', []],
    ['start failover redis', ['failover redis']],
    ['recover redis-02', ['repair redis redis-02', 'status backup redis']],
    ['restore redis replication', ['repair redis', 'status redis']],
    ['reboot redis-01 in 10m', ['status redis-01']],
    ['restore pg to 02:30 UTC', ['status backup postgresql']],
    ['freeze help', ['help freeze']],
    ['help bounce', ['help restart', 'help reboot', 'help services']],
    ['freeze is over', ['unfreeze']],
    ['grep WSREP maria-01', ['logs maria-01 mariadb', 'services maria-01']],
  ])('does nothing for "%s", and offers %j', async (text, offered) => {
    expect(await type(text)).toMatchObject({ error: expect.anything(), changes: [], offered });
  });

  it.each([
    'freeze ?',
    'freeze -h',
    'freeze status please',
    'lock redis off',
    'lock redis status',
    'release n8n status',
    'release n8n now',
    'restart redis-01 redis-02',
  ])('takes no reason, tag or service from "%s"', async (text) => {
    expect((await type(text)).changes).toEqual([]);
  });

  it.each(['no restart redis', 'drill down redis'])('offers no change for "%s"', async (text) => {
    expect(await type(text)).toMatchObject({ changes: [], offered: [] });
  });

  it('offers one host at a time, and explains why', async () => {
    const { error, offered } = await type('reboot redis-01 and redis-02');
    expect(error?.message).toContain('takes one host');
    expect(offered).toEqual(['reboot redis-01', 'reboot redis-02']);
  });

  it('does not search a pasted list for names', async () => {
    expect((await type(`redis ${'abcde,'.repeat(300)}`)).offered).toEqual([]);
  });

  it('never changes anything unless it is a whole command, and then runs exactly that', async () => {
    const plain = buildGrammar(inventory.hosts, MODULES);
    const grammar = { ...plain, names: { ...plain.names, apps: APPS } };
    const oneOf = (list = '') => fc.constantFrom(...wordsIn(list));
    const wish = fc.oneof(
      oneOf(grammar.verbs.map(({ name }) => name).join(' ')),
      fc.constantFrom(...CHANGES, ...READS).chain(({ words }) => oneOf(words)),
      fc
        .constantFrom(...PAIRS)
        .chain((pair) => fc.tuple(oneOf(pair.words), oneOf(pair.with)))
        .map((both) => both.join(' ')),
    );
    const word = oneOf('redis pg db reids redis-01 maria2 sentinel api n8n lusab gutih-tugad mariadb-3 1h v1.2 now');
    await fc.assert(
      fc.asyncProperty(wish, fc.array(word, { maxLength: 2 }), fc.boolean(), async (first, rest, isLast) => {
        const text = (isLast ? [...rest, first] : [first, ...rest]).join(' ');
        const { changes, started } = await type(text);
        if (changes.length === 0) return;
        const { verb, values } = parse(text, grammar);
        expect([undefined, format(verb, values)]).toContain(started);
      }),
      {
        numRuns: 150,
        examples: [
          ['test alert', [], false],
          ['stop deploys', [], false],
        ],
      },
    );
  });
});

describe('choices', () => {
  it('are only what the person may do, and reveal nothing else', async () => {
    expect((await type('failover', 'rob')).offered).toEqual(['failover postgresql']);
    for (const text of ['resume', 'ack', 'rollback', 'logs redis', 'why is redis down?']) {
      const { error, offered } = await type(text, 'rob');
      expect(offered).toEqual([]);
      expect(error?.message.concat(error.fix)).not.toMatch(/gutih|mariadb|keybuzz-api|redis-0/);
    }
  });

  it.each(['front', 'status front', 'pgbouncer'])('don\'t reveal that the hidden name in "%s" exists', async (text) => {
    const madeUp = text.replace(/\w+$/, 'toaster');
    const [real, other] = [await type(text, 'rob'), await type(madeUp, 'rob')];
    expect(real.error?.message.replace(/front|pgbouncer/, 'toaster')).toBe(other.error?.message);
  });

  it("in `help` name the person's own module", async () => {
    const usages = ['status', 'status <host>', 'failover postgresql'];
    expect((await type('help', 'rob')).reply).toMatchObject({ lines: usages.map((usage) => ({ usage })) });
    expect((await type('status db-master-01', 'rob')).started).toBe('status db-master-01');
  });

  it('take no flag from a name that a host reports', async () => {
    expect((await type('restart vault-01')).offered).toEqual([
      'restart vault-01 vault',
      'reboot vault-01',
      'services vault-01',
    ]);
  });

  it("don't repeat what their verb does", async () => {
    const { error } = await type('status db');
    expect(renderMessage(errorMessage(error), STYLE).slice(-2)).toEqual([
      '  keybuzz status postgresql',
      '  keybuzz status mariadb',
    ]);
  });

  it('can be copied from a terminal, and are in its JSON', async () => {
    const { error } = await type('restart sentinel');
    expect(renderMessage(errorMessage(error), STYLE)).toEqual([
      '? Which do you mean?',
      'Nothing was done yet.',
      '',
      '  keybuzz restart redis-01 cache-sentinel-1  # replica',
      '  keybuzz restart redis-02 cache-sentinel-1  # replica',
      '  keybuzz restart redis-03 cache-sentinel-1  # primary',
    ]);
    expect(jsonOfError(error, 2).error.choices).toHaveLength(3);
  });
});
