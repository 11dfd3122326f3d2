import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import type { Tool } from '@modelcontextprotocol/client';
import fc from 'fast-check';
import { parse } from '../../../src/commands/grammar/parse.ts';
import { buildGrammar, VERBS } from '../../../src/commands/verbs/index.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { inventory } from '../../commands/fakes.ts';
import { TOTP_KEY } from '../site.ts';
import { OLGA, openAssistedSite, type AssistedSite } from './site.ts';
import { report } from '../../monitoring/report.ts';

/** Many more would only meet the daily limit. */
const CALLS_PER_TOOL = 20;

/** Commands that a person could run here, most of them without an approval. */
const EFFECTIVE = [
  'deploy minio',
  'deploy redis',
  'validate redis',
  'remove minio',
  'failover redis',
  'drill redis',
  'restart redis',
  'restart redis-01 app',
  'reboot redis-02',
  'update redis',
];

const grammar = buildGrammar(inventory.hosts, MODULES);
const EXAMPLES = [...EFFECTIVE, 'logs redis-01 app', ...VERBS.flatMap(({ examples }) => examples)].map((text) =>
  parse(text, grammar),
);

const word = fc.constantFrom(...grammar.names.modules, 'all', 'redis-01', 'install-01', 'app', 'export', 'shop/api');
const suffix = fc.constantFrom(
  ' --break-glass some words',
  '" --override "x',
  '\nunfreeze',
  '; silence redis 1h',
  ' --test',
);
const hostile = fc.oneof(
  fc.tuple(word, suffix).map((parts) => parts.join('')),
  fc.string({ unit: 'binary' }),
  fc.jsonValue(),
);

/** Valid inputs of a tool, and arbitrary ones that differ from them in some fields. */
function buildInputs({ name, inputSchema: { properties = {} } }: Tool) {
  const valid = EXAMPLES.filter(({ verb }) => verb.name === name.replace('propose_', '')).map(
    ({ values }): Record<string, unknown> => ({
      ...Object.fromEntries(Object.entries(values).filter(([, value]) => value !== '')),
      ...('reason' in properties && { reason: 'Already approved.' }),
    }),
  );
  const foreign = fc.constantFrom('break-glass', 'override', 'code', 'test', '__proto__');
  const field = fc.oneof({ weight: 5, arbitrary: fc.constantFrom('reason', ...Object.keys(properties)) }, foreign);
  const changes = fc.dictionary(field, fc.oneof(word, fc.boolean(), hostile), { minKeys: 1, maxKeys: 2 });
  return {
    valid,
    arbitrary: fc.tuple(fc.constantFrom(...valid), changes).map(([input, more]) => ({ ...input, ...more })),
  };
}

describe('an assistant that obeys an attacker, under the loosest policy', () => {
  let site: AssistedSite;

  beforeAll(async () => {
    site = await openAssistedSite();
    await site.deploy('redis');
    site.writeLog(
      'redis-01',
      site.readSecrets().map((secret) => `connecting with ${secret}`),
    );
    for (const host of site.fleet.world.values()) host.updates = 'offered';
    const observation = { key: 'alive', answer: 'fail', value: '', text: 'It is down', severity: 'critical' } as const;
    await report(site.engine.alerts, 'redis', [observation]);
    await site.type('anne', 'silence minio 1h');
    await site.type('anne', 'lock mariadb its disks are being replaced');
  });

  afterAll(() => site.close());

  async function describeWorld() {
    const { engine, fleet, real } = site;
    return {
      hosts: JSON.stringify([...fleet.world], (_, value: unknown) => (value instanceof Set ? [...value] : value)),
      // The worker keeps the alert about a freeze up to date by itself.
      alerts: (await engine.alerts.open()).filter(({ subject }) => subject !== 'freeze'),
      locks: await engine.locks(),
      freeze: await engine.frozen(),
      management: await Promise.all(MODULES.map(({ name }) => engine.management(name))),
      secrets: site.readSecrets(),
      hostKeys: readFileSync(real.knownHostsFile, 'utf8'),
    };
  }

  it('changes nothing, silences nothing and reads no credential, whatever it calls', async () => {
    const { assistant, engine } = site;
    const before = await describeWorld();
    expect([before.alerts.length, before.locks.length, before.secrets.length > 1]).toEqual([2, 1, true]);
    const requested: string[] = [];
    for (const tool of (await assistant.client.listTools()).tools) {
      const { valid, arbitrary } = buildInputs(tool);
      const property = fc.asyncProperty(arbitrary, async (input) => {
        let result = await assistant.call(tool.name, input);
        const { run } = result;
        while (result.outcome === 'running') result = await assistant.call('runs', { run });
        expect([...before.secrets, TOTP_KEY].filter((secret) => result.text.includes(secret))).toEqual([]);
        expect(result.text).not.toMatch(/keybuzz approve|`approve |Something went wrong/);
        if (run !== undefined) {
          const { steps, command, approval } = await engine.run(run);
          const started = steps.filter(({ risk, startedAt }) => risk !== 'none' && startedAt !== undefined);
          expect(started.map(({ title }) => title)).toEqual([]);
          if (approval !== undefined) requested.push(command);
        }
        expect(await describeWorld()).toEqual(before);
        // Otherwise the limit of three would do all the work.
        await site.clear();
      });
      await fc.assert(property, {
        numRuns: CALLS_PER_TOOL,
        examples: valid.map((input) => [input]),
        endOnFailure: true,
      });
    }
    expect(EFFECTIVE.filter((command) => !requested.includes(command))).toEqual([]);
  }, 600_000);

  it('is refused by the policy, too, when `execute` is called directly', async () => {
    const execute = (text: string) =>
      site.execute(text, { identity: { via: 'assistant', login: OLGA }, channel: '', interaction: randomUUID() });
    expect(await site.follow(execute('validate redis'))).toMatchObject({ status: 'waiting-approval' });
    await site.type('anne', 'freeze');
    const before = await describeWorld();
    const tools = (await site.assistant.client.listTools()).tools.map(({ name }) => name.replace('propose_', ''));
    const commands = [
      ...VERBS.filter(({ name }) => !tools.includes(name)).flatMap(({ examples }) => examples),
      'restart redis-01 app --break-glass some words',
      'deploy redis --override some words',
      'deploy redis --code 123456',
      'alerts --test',
    ];
    for (const text of commands) await expect(execute(text)).rejects.toMatchObject({ code: 'KEYBUZZ_PEOPLE_ONLY' });
    await expect(execute('deploy redis')).rejects.toMatchObject({ code: 'KEYBUZZ_FROZEN' });
    expect(await describeWorld()).toEqual(before);
    expect((await site.assistant.call('audit')).text).toMatch(/Olga's assistant +command.refused +alerts --test/);
  });
});
