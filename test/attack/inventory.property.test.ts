import { readFileSync } from 'node:fs';
import { describe, it } from '@jest/globals';
import fc from 'fast-check';
import { parse as parseYaml } from 'yaml';
import { slackMessage } from '../../src/bot/views/slack-message.ts';
import { parseFilter } from '../../src/commands/grammar/arguments.ts';
import { parse } from '../../src/commands/grammar/parse.ts';
import { buildGrammar, viewRun } from '../../src/commands/verbs/index.ts';
import { ConfigError, KeybuzzError } from '../../src/core/errors.ts';
import { projectFile } from '../../src/core/project-file.ts';
import { parseInventory, parsePlatform, select, type Host, type Inventory } from '../../src/inventory/index.ts';
import { MODULES } from '../../src/modules/index.ts';
import { redis } from '../../src/modules/redis/index.ts';
import { errorMessage, replyMessage } from '../../src/presenters/reply-messages.ts';
import { renderMessage } from '../../src/terminal/render-message.ts';
import { planRequest } from '../commands/plans.ts';
import { PLAIN } from '../terminal/fixtures.ts';
import { hostile, chooseParameters, TIMEOUT_MS } from './inputs.ts';
import { assertMessage, assertTerminal } from './safe.ts';

const HEADER = 'ENV\tIP_PUBLIQUE\tHOSTNAME\tIP_PRIVEE\tFQDN\tUSER_SSH\tPOOL\tROLE\tSUBROLE\tDOCKER_STACK\tCORE\tNOTES';

/** The smallest inventory for the redis module: three servers, two proxies and the bot's own host. */
const CELLS = [
  ...['redis-01', 'redis-02', 'redis-03'].map((name, at) => buildRow(name, `10.0.0.${123 + at}`, 'redis', at)),
  ...['haproxy-01', 'haproxy-02'].map((name, at) => buildRow(name, `10.0.0.${11 + at}`, 'lb', at)),
  buildRow('install-01', '10.0.0.250', 'orchestrator', 0),
];

function buildRow(name: string, address: string, role: string, at: number): string[] {
  const subroles: Record<string, string> = { redis: at === 0 ? 'master' : 'replica', lb: 'internal-haproxy' };
  const stacks: Record<string, string> = { redis: 'redis-sentinel', lb: 'haproxy-internal' };
  const fqdn = `${name}.keybuzz.io`;
  return ['prod', '', name, address, fqdn, 'root', 'p', role, subroles[role] ?? '', stacks[role] ?? '', 'no', ''];
}

const corrupted = fc
  .array(fc.tuple(fc.nat(CELLS.length - 1), fc.nat(11), hostile), { minLength: 1, maxLength: 3 })
  .map((changes) => {
    const rows = CELLS.map((cells) => [...cells]);
    for (const [row, column, text] of changes) {
      const cells = rows[row];
      if (cells !== undefined) cells[column] = text;
    }
    return [HEADER, ...rows.map((cells) => cells.join('\t'))].join('\n');
  });

function assertError(error: unknown): void {
  if (!(error instanceof KeybuzzError)) throw error;
  assertMessage(slackMessage(errorMessage(error)));
  assertTerminal(renderMessage(errorMessage(error), PLAIN));
}

/**
 * The inputs of the scripts in the plans and probes of Redis, which gets every cell that any module gets but the FQDN.
 * `remove` only adds constants, such as paths.
 */
function listInputs(inventory: Inventory): string[] {
  const steps = (['deploy', 'failover', 'drill', 'validate'] as const).flatMap(
    (verb) => planRequest({ verb, module: 'redis' }, { inventory, modules: MODULES }).plan.steps,
  );
  const work = [...steps.flatMap((step) => (step.kind === 'script' ? step.work : [])), ...redis.probes(inventory)];
  return [...work.flatMap(({ inputs }) => Object.values(inputs).flat()), ...inventory.hosts.map(({ fqdn }) => fqdn)];
}

function assertInventory(inventory: Inventory): void {
  const { hosts } = inventory;
  const message = replyMessage({ kind: 'inventory', title: 'inventory', hosts }, viewRun);
  assertMessage(slackMessage(message));
  assertTerminal(renderMessage(message, PLAIN));
  const odd = hosts.filter(
    ({ name, privateIp, user }) =>
      !/^[a-z0-9-]+$/.test(name) || !/^[0-9.]+$/.test(privateIp) || !/^[a-z0-9_-]+$/.test(user),
  );
  if (odd.length > 0) throw new Error(`a host that no shell should meet: ${JSON.stringify(odd)}`);
  for (const input of listInputs(inventory)) {
    if (!/^[\w.,=:-]+$/.test(input)) throw new Error(`an input that needs quoting: ${JSON.stringify(input)}`);
  }
}

/** Using a cell's value as a filter either works or is refused with one of our errors. */
function assertFilter(inventory: Inventory, host: Host): void {
  const typed = `inventory stack="${host.stack.replace(/["\\]/g, '\\$&')}" role=${host.role}`;
  const { values } = parse(typed, buildGrammar(inventory.hosts, MODULES));
  select(inventory, parseFilter(String(values.filter)));
}

function attempt(work: () => void): void {
  try {
    work();
  } catch (error) {
    assertError(error);
  }
}

describe('any content of servers.tsv', () => {
  it(
    'is refused with ConfigError, or is harmless in shells, Slack and the terminal',
    () => {
      fc.assert(
        fc.property(corrupted, (text) => {
          let inventory: Inventory;
          try {
            inventory = parseInventory(text, 'servers.tsv');
          } catch (error) {
            if (!(error instanceof ConfigError)) throw error;
            assertError(error);
            return;
          }
          attempt(() => assertInventory(inventory));
          for (const host of inventory.hosts) attempt(() => assertFilter(inventory, host));
        }),
        chooseParameters('inventory cells'),
      );
    },
    TIMEOUT_MS,
  );
});

/** The example in inventory/platform.yaml, and the settings that it leaves empty. */
const SETTINGS = {
  ...(parseYaml(readFileSync(projectFile('inventory/platform.yaml'), 'utf8').replace(/^#(?=\w| {2})/gm, '')) as object),
  hosts: {
    timeZone: 'UTC',
    resolvers: ['10.0.0.2'],
    sshFrom: ['10.1.0.0/16'],
    sysctl: { 'a.b': '1' },
    sshd: { Ab: 'no' },
  },
  apps: { api: { image: 'registry.example.org/api:1', port: 80, health: '/healthz', host: 'api.example.org' } },
  downloads: { base: 'https://example.org/a', pins: { minio: { version: '1', sha256: '0'.repeat(64), path: 'a' } } },
};

/** Its keys and values, and the punctuation between them. JSON is YAML, too. */
const TOKENS = JSON.stringify(SETTINGS).split(/("[^"]*")/);

const corruptedSettings = fc
  .tuple(fc.nat((TOKENS.length - 3) / 2), hostile, fc.boolean())
  .map(([nth, text, isAppended]) => {
    const at = 2 * nth + 1;
    const before = isAppended ? (JSON.parse(TOKENS[at] ?? '') as string) : '';
    return TOKENS.with(at, JSON.stringify(before + text)).join('');
  });

describe('any content of platform.yaml', () => {
  it(
    'is refused with ConfigError, or has nothing that is special in SQL or a configuration file',
    () => {
      parsePlatform(TOKENS.join(''), 'platform.yaml');
      fc.assert(
        fc.property(corruptedSettings, (text) => {
          attempt(() => {
            const texts = JSON.stringify(parsePlatform(text, 'platform.yaml')).match(/"(?:[^"\\]|\\.)*"/g) ?? [];
            const odd = texts.filter((one) => !/^"[\w @.,:/+%~-]*"$/.test(one));
            if (odd.length > 0) throw new Error(`settings that no script should get: ${odd.join(' ')}`);
          });
        }),
        chooseParameters('inventory cells'),
      );
    },
    TIMEOUT_MS,
  );
});
