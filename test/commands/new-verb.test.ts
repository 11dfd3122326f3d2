import { describe, expect, it } from '@jest/globals';
import { format } from '../../src/commands/grammar/format.ts';
import { HOST } from '../../src/commands/grammar/parameters.ts';
import { parse } from '../../src/commands/grammar/parse.ts';
import { authorise } from '../../src/commands/policy/request-context.ts';
import { personOfSlack } from '../../src/commands/policy/rules.ts';
import { parsePolicy } from '../../src/commands/policy/schema.ts';
import { explain } from '../../src/commands/verbs/access.ts';
import { buildGrammar, VERBS } from '../../src/commands/verbs/index.ts';
import { verb, type CommandContext } from '../../src/commands/define/verb.ts';
import { buildTools } from '../../src/mcp/tools.ts';
import { connectInProcess } from '../mcp/client.ts';
import { fakeEngine, hashScript, inventory, known, modules, POLICY } from './fakes.ts';

/** All that there is of it. */
const uptime = verb({
  name: 'uptime',
  section: 'inspect',
  summary: 'Show since when a host runs',
  risk: 'none',
  parameters: { host: HOST },
  examples: ['uptime redis-01'],
  prepare: (context, { host }, text) => ({
    ...authorise(context, [{ verb: 'uptime', module: '', targets: [host] }], text),
    run: () => ({ kind: 'inventory', title: text, hosts: [] }),
  }),
});

describe('a command that is added to the list', () => {
  const grammar = { ...buildGrammar(inventory.hosts, modules), verbs: [...VERBS, uptime] };
  const named = { ...known, verbs: [...known.verbs, ...uptime.policy] };
  const policy = parsePolicy(POLICY.replace('verbs: [status,', 'verbs: [uptime, status,'), 'policy.yaml', named);
  const context = (userId: string): CommandContext => ({
    engine: fakeEngine(),
    inventory,
    modules,
    hashScript,
    policy,
    grammar,
    actor: personOfSlack(policy, userId),
    caller: { identity: { via: 'slack', userId, teamId: 'T0' }, channel: 'C0OPS', interaction: 'i' },
  });

  it('is parsed and formatted by its descriptor', () => {
    const { verb: found, values } = parse('Uptime REDIS-01', grammar);
    expect([found.name, format(found, values)]).toEqual(['uptime', 'uptime redis-01']);
  });

  it('is a tool for assistants', async () => {
    const { client } = await connectInProcess({
      tools: buildTools(grammar.verbs, known.modules),
      connect: () => Promise.reject(new Error('Without settings, all tools are listed.')),
    });
    const { tools } = await client.listTools().finally(() => client.close());
    expect(tools.at(-1)).toMatchObject({
      name: 'uptime',
      description: 'Show since when a host runs. Examples: `uptime redis-01`.',
      inputSchema: { required: ['host'], additionalProperties: false },
      annotations: { readOnlyHint: true },
    });
  });

  it('is in the help of those whom the policy lets use it, and access explains why', async () => {
    const helpFor = async (userId: string) =>
      JSON.stringify(await (await grammar.help.prepare(context(userId), { topic: 'all' }, 'help all')).run());
    expect(await helpFor('U0RITA')).toContain('uptime <host>');
    expect(await helpFor('U0NOBODY')).not.toContain('uptime <host>');
    expect(await explain(context('U0RITA'), 'uptime redis-01')).toMatchObject({ decision: 'allowed' });
    expect(await explain(context('U0NOBODY'), 'uptime redis-01')).toMatchObject({ code: 'KEYBUZZ_NOT_ALLOWED' });
  });
});
