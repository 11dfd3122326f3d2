import { describe, expect, it } from '@jest/globals';
import { parse } from '../../../src/commands/grammar/parse.ts';
import { formatUsage } from '../../../src/commands/grammar/spec.ts';
import { buildGrammar, VERBS } from '../../../src/commands/verbs/index.ts';
import { CommandError } from '../../../src/core/errors.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { inventory, modules } from '../fakes.ts';

const grammar = buildGrammar(inventory.hosts, modules);
const NAMES = VERBS.map(({ name }) => name);

/** The command's name, and what was given with it. */
function read(text: string): Record<string, unknown> {
  const { verb, values } = parse(text, grammar);
  const given = Object.entries(values).filter(([, value]) => value !== '' && value !== undefined);
  return { verb: verb.name, ...Object.fromEntries(given) };
}

function catchError(text: string): CommandError {
  try {
    read(text);
  } catch (error) {
    if (error instanceof CommandError) return error;
    throw error;
  }
  throw new Error(`${text} was understood`);
}

describe('the descriptors', () => {
  it('name every command once, each with valid examples', () => {
    expect(new Set(NAMES).size).toBe(NAMES.length);
    const whole = buildGrammar(inventory.hosts, MODULES);
    for (const { name, examples } of VERBS) {
      expect(examples.length).toBeGreaterThan(0);
      for (const example of examples) expect(parse(example, whole).verb.name).toBe(name);
    }
  });

  it.each([
    ['logs', 'logs <run|host|app> [<step|service> [<host>]]'],
    ['runs', 'runs [<run>] [--open] [--limit <n>]'],
    ['plan', 'plan <module|all|update> [<module|host|all>] [--prune] [--all-packages]'],
    ['deploy', 'deploy <module|all> [--prune] [--override <reason...>] [--code <..>] [--break-glass <reason...>]'],
    ['lock', 'lock [<lock> <reason...>]'],
    ['unlock', 'unlock <lock> [--force <reason...>]'],
    ['reject', 'reject <run> <reason...>'],
    ['inventory', 'inventory [role=..|subrole=..|stack=..|host]'],
  ])('show how to type %s', (name, usage) => {
    expect(VERBS.filter((verb) => verb.name === name).map(formatUsage)).toEqual([usage]);
  });
});

describe('parse', () => {
  it.each([
    ['', { verb: 'help' }],
    ['  ', { verb: 'help' }],
    ['?', { verb: 'help' }],
    ['help Deploy', { verb: 'help', topic: 'deploy' }],
    ['help redis', { verb: 'help', topic: 'redis' }],
    ['deploy --help', { verb: 'help', topic: 'deploy' }],
    ['reject --help', { verb: 'help', topic: 'reject' }],
    ['<@U0BOT> deploy redis', { verb: 'deploy', module: 'redis' }],
    ['/keybuzz DEPLOY Redis', { verb: 'deploy', module: 'redis' }],
    ['deploy “redis”', { verb: 'deploy', module: 'redis' }],
    ['deploy ALL', { verb: 'deploy', module: 'all' }],
    ['validate', { verb: 'validate' }],
    ['validate redis', { verb: 'validate', module: 'redis' }],
    ['plan all', { verb: 'plan', module: 'all' }],
    [
      "deploy redis —override we don't wait -- the clock's moved --now",
      { verb: 'deploy', module: 'redis', override: "we don't wait -- the clock's moved --now" },
    ],
    ['deploy redis --override “the clock”', { verb: 'deploy', module: 'redis', override: 'the clock' }],
    [
      'deploy redis --override="late tonight" --prune',
      { verb: 'deploy', module: 'redis', override: 'late tonight', prune: true },
    ],
    [
      'deploy redis --override "it --code burns" --prune',
      { verb: 'deploy', module: 'redis', override: 'it --code burns', prune: true },
    ],
    [
      'failover redis --break-glass "it burns" --code 123456',
      { verb: 'failover', module: 'redis', 'break-glass': 'it burns', code: '123456' },
    ],
    ['deploy redis --override "NTP" is moved', { verb: 'deploy', module: 'redis', override: '"NTP" is moved' }],
    ['deploy redis --override=late tonight', { verb: 'deploy', module: 'redis', override: 'late tonight' }],
    ['deploy redis --prune', { verb: 'deploy', module: 'redis', prune: true }],
    ['plan --prune redis', { verb: 'plan', module: 'redis', prune: true }],
    ['Failover redis', { verb: 'failover', module: 'redis' }],
    ['drill redis', { verb: 'drill', module: 'redis' }],
    ['migrate postgresql', { verb: 'migrate', module: 'postgresql' }],
    ['remove redis', { verb: 'remove', module: 'redis' }],
    ['lock', { verb: 'lock' }],
    [
      'lock Known-Hosts new disk --in redis-02',
      { verb: 'lock', lock: 'known-hosts', reason: 'new disk --in redis-02' },
    ],
    ['unlock haproxy', { verb: 'unlock', lock: 'haproxy' }],
    ['unlock redis --force “its worker burnt”', { verb: 'unlock', lock: 'redis', force: 'its worker burnt' }],
    ['inventory', { verb: 'inventory' }],
    ['inventory role=db subrole=postgres', { verb: 'inventory', filter: 'role=db subrole=postgres' }],
    ['inventory ROLE=DB', { verb: 'inventory', filter: 'role=db' }],
    ['inventory host=redis-01', { verb: 'inventory', filter: 'redis-01' }],
    ['inventory 10.0.0.123', { verb: 'inventory', filter: 'redis-01' }],
    ['reboot REDIS-02', { verb: 'reboot', host: 'redis-02' }],
    ['reboot redis-02 --hard', { verb: 'reboot', host: 'redis-02', hard: true }],
    ['failover redis', { verb: 'failover', module: 'redis' }],
    [
      'failover postgresql --emergency db-master-01 --break-glass its host burns',
      { verb: 'failover', module: 'postgresql', emergency: 'db-master-01', 'break-glass': 'its host burns' },
    ],
    ['enroll <http://mx1.keybuzz.email|mx1.keybuzz.email>', { verb: 'enroll', host: 'mail-mx-01' }],
    ['runs', { verb: 'runs' }],
    ['runs --limit=3 —open', { verb: 'runs', open: true, limit: 3 }],
    ['runs --limit 50', { verb: 'runs', limit: 50 }],
    ['runs `LUSAB-babad`,', { verb: 'runs', run: 'lusab-babad' }],
    ['logs redis-01.keybuzz.io redis-server', { verb: 'logs', run: 'redis-01', step: 'redis-server' }],
    ['logs 10.0.0.123 redis-server', { verb: 'logs', run: 'redis-01', step: 'redis-server' }],
    ['logs lusab-babad install 10.0.0.123', { verb: 'logs', run: 'lusab-babad', step: 'install', host: 'redis-01' }],
    [
      'failover postgresql --emergency PG-01.db.keybuzz.io',
      { verb: 'failover', module: 'postgresql', emergency: 'db-master-01' },
    ],
    ['logs lusab-babad', { verb: 'logs', run: 'lusab-babad' }],
    ['logs lusab-babad install redis-02', { verb: 'logs', run: 'lusab-babad', step: 'install', host: 'redis-02' }],
    [
      "reject lusab-babad we don't -- yet --force it",
      { verb: 'reject', run: 'lusab-babad', reason: "we don't -- yet --force it" },
    ],
    ['reject lusab-babad "not now"', { verb: 'reject', run: 'lusab-babad', reason: 'not now' }],
    ['reject lusab-babad "a" and "b', { verb: 'reject', run: 'lusab-babad', reason: '"a" and "b' }],
  ])('understands %j', (text, expected) => {
    expect(read(text)).toEqual(expected);
  });

  it.each([
    ['delpoy redis', 'Did you mean `deploy redis`?'],
    ['deploy rediss', 'Did you mean `deploy redis`?'],
    ['deploy postgres', 'Did you mean `deploy postgresql`?'],
    ['@KeyBuzz enroll redis-1', 'Did you mean `enroll redis-01`?'],
    ['lock hapr0xy why', 'Did you mean `lock haproxy why`?'],
    ['fialover rediss', 'Did you mean `failover`?'],
    ['runs --opn', 'Did you mean `--open`?'],
    ['inventory rol=db', 'Did you mean `role`?'],
    ['inventory role=reddis', 'Did you mean `redis`?'],
    ['help deplyo', 'Did you mean `help deploy`?'],
    // A one-time code is not repeated.
    ['aprove lusab-babad --code 123456', 'Did you mean `approve lusab-babad`?'],
  ])('guesses what was meant by %j', (text, fix) => {
    expect(catchError(text).fix).toContain(fix);
  });

  it.each([
    ['deploy', '`deploy` needs the name of a module', 'Choose from `postgresql`, `redis`.'],
    ['deploy redis now', 'Unexpected argument `now`', 'Usage: deploy <module|all> [--prune] [--override'],
    ['deploy redis --override', '`--override` needs a reason', 'Usage: deploy <module|all>'],
    ['deploy redis --override ""', '`--override` needs a reason', ''],
    ['failover all', 'Unknown module `all`', ''],
    ['validate redis one now', 'Unexpected argument `now`', 'Usage: validate'],
    ['drill', '`drill` needs', '`postgresql`, `redis`'],
    ['approve', '`approve` needs a run ID', 'Usage: approve <run>'],
    ['approve ???', 'is not a run ID', 'Type `runs`'],
    ['reject lusab-babad', '`reject` needs a reason', 'Usage: reject <run> <reason...>'],
    ['reject lusab-babad ""', '`reject` needs a reason', ''],
    ['unlock redis --force', '`--force` needs a reason', 'Usage: unlock <lock>'],
    ['lock redis', '`lock` needs a reason', 'Usage: lock [<lock> <reason...>]'],
    ['access olga', '`access` needs a command', 'Usage: access [<person> <command...>]'],
    ['unlock', '`unlock` needs the name of a lock', '`haproxy`, `known-hosts`, `postgresql`, `redis`'],
    ['unlock redis now', 'Unexpected argument `now`', ''],
    ['runs --limit 0', 'from 1 to 50', ''],
    ['runs --limit', 'from 1 to 50', ''],
    ['runs --open=yes', 'takes no value', ''],
    ['deploy --force redis', 'Unknown flag `--force`', 'Choose from `--prune`, `--override`'],
    ['deploy "redis', 'is not closed', ''],
    ['deploy redis --override it burns --code 123456', '`--code` is inside the reason', 'before `--override`'],
    ['deploy redis --break-glass it burns --code=123456', '`--code=123456` is inside the reason', ''],
    [
      'deploy redis --override "it burns" --break-glass "it burns"',
      "You can't combine `--override` with `--break-glass`",
      'always needs an approval',
    ],
    ['logs redis-01.keybuz.io redis-server', 'Unknown host', ''],
    ['logs lusab-babad " "', 'is not a valid name or code', 'Usage: logs'],
    ['logs lusab-babad servers "--open"', 'is not a valid name or code', 'Usage: logs'],
    ['deploy redis; rm -rf /', 'Unknown module `redis;`', ''],
    ['frobnicate', 'Unknown command `frobnicate`', '`help all`'],
    ['x'.repeat(5000), 'too long: 5000 characters', 'at most 4000'],
  ])('refuses %.40j and says how to type it', (text, message, fix) => {
    const error = catchError(text);
    expect(error.message).toContain(message);
    expect(error.fix).toContain(fix);
  });

  it('does not treat a quoted word as a flag', () => {
    expect(catchError('alerts "--open"').message).toContain('Unexpected argument `--open`');
  });
});

describe('pasted formatting', () => {
  it.each([
    '`status redis`',
    'status `redis`',
    '```status redis```',
    '```\nstatus redis\n```',
    '*status redis*',
    '_status redis_',
    '**status redis**',
    '*_status_ `redis`*',
    '`status` *_redis_*',
    '“status redis”',
    '&gt; status redis',
    '`/keybuzz status redis`',
    '<@U0BOT> `status redis`',
    'status ```redis```',
    '\u200E`sta\u00ADtus\u00A0redis`\u200B',
  ])('is dropped from %j', (text) => {
    expect(read(text)).toEqual({ verb: 'status', module: 'redis' });
  });

  it.each([
    ['`deploy redis` `--code 123456`', 'deploy redis --code 123456'],
    ['enroll *<http://redis-01.keybuzz.io|redis-01.keybuzz.io>*', 'enroll redis-01'],
    ['_reject lusab-babad max_memory is wrong_', 'reject lusab-babad max_memory is wrong'],
  ])('makes no difference in %j', (text, plain) => {
    expect(read(text)).toEqual(read(plain));
  });

  it.each(['*not* now', '`maxmemory`', 'see `redis-*` and `x`', 'needs `--prune` first'])(
    'stays in the reason %j',
    (reason) => {
      expect(read(`\`reject\` lusab-babad ${reason}`)).toMatchObject({ reason });
      expect(read(`*deploy redis* --override ${reason}`)).toMatchObject({ override: reason });
    },
  );

  it('neither revives a struck-out command or flag nor hides a one-time code in a reason', () => {
    expect(catchError('~approve lusab-babad~').message).toContain('Unknown command');
    expect(catchError('deploy redis ~--prune~').message).toContain('Unexpected argument');
    expect(catchError('deploy redis --override urgent `--code 123456`').message).toContain('is inside the reason');
  });

  it('still gets a suggestion for a typo', () => {
    expect(catchError('status `rediss`').choices).toMatchObject([{ command: 'status redis' }]);
  });
});
