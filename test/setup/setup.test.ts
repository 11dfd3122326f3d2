import { describe, expect, it } from '@jest/globals';
import { listPolicyNames } from '../../src/commands/open.ts';
import { parsePolicy } from '../../src/commands/policy/schema.ts';
import { projectFile } from '../../src/core/project-file.ts';
import { formatInventory, loadInventory, parseInventory, type Inventory } from '../../src/inventory/index.ts';
import { hostsOfModule } from '../../src/modules/contract/module.ts';
import { MODULES } from '../../src/modules/index.ts';
import { parseOptions } from '../../src/setup/options.ts';
import { createPolicy, withPerson } from '../../src/setup/policy.ts';
import { proposeHosts } from '../../src/setup/propose-hosts.ts';

const inventory = loadInventory(projectFile('inventory/servers.tsv'));
const parse = (text: string) => parsePolicy(text, 'policy.yaml', listPolicyNames(inventory));

describe('the first policy', () => {
  const olga = { login: 'olga', name: 'Olga Petit' };
  const anne = { login: 'Anne.Roux', name: 'Anne: "R" #1' };

  it.each([
    ['one person', [olga], true],
    ['two people', [olga, anne], false],
  ])('needs no more approvals than %s can give', (_who, people, approveOwnRuns) => {
    expect(parse(createPolicy(people, approveOwnRuns)).approvals).toMatchObject({
      self: approveOwnRuns ? 'confirm' : 'never',
      disruptive: { approvals: 1 },
      destructive: { approvals: 1 },
    });
  });

  it('keeps its comments and names when somebody gets a Slack ID', () => {
    const edited = `# Ours\n${createPolicy([olga, anne], false)}`;
    const text = withPerson(edited, 'anne-roux', { ...anne, name: '', slackId: 'U0ANNE' });
    expect(text).toMatch(/^# Ours\n/);
    expect(parse(text).people['anne-roux']).toMatchObject({ name: anne.name, logins: [anne.login], slack: ['U0ANNE'] });
  });
});

describe("an inventory from Hetzner's servers", () => {
  const server = (name: string, ip: string) => ({ name, private_net: [{ network: 1, ip, alias_ips: [] }] });

  it('gives each service the same hosts as the one that people wrote', () => {
    const hosts = proposeHosts(inventory.hosts.map(({ name, privateIp }) => server(name, privateIp)));
    const proposed = parseInventory(formatInventory({ file: '', hosts }), '');
    // A name doesn't tell which other hosts have a database to back up.
    const services = MODULES.filter(({ name }) => name !== 'backup');
    const listHosts = (of: Inventory) => services.map((module) => [module.name, hostsOfModule(module, of).toSorted()]);
    expect(listHosts(proposed)).toEqual(listHosts(inventory));
  });

  it('prefers labels to names, and leaves out a server without a private address', () => {
    const labelled = { ...server('redis-9', '10.0.0.9'), labels: { role: 'minio' } };
    expect(proposeHosts([labelled, { name: 'web', private_net: [] }])).toMatchObject([{ subrole: 'minio' }]);
  });
});

it.each([
  ['--approvals other --person olga', 'for a colleague'],
  ['--person olga:olga', 'is not a login'],
  ['--token=xoxb-secret', /^Unknown option '--token'\.$/],
])('setup refuses %s', (args, reason) => {
  expect(() => parseOptions(args.split(' '))).toThrow(reason);
});
