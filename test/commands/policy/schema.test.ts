import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from '@jest/globals';
import fc from 'fast-check';
import { parsePolicy } from '../../../src/commands/policy/schema.ts';
import { ConfigError } from '../../../src/core/errors.ts';
import { known, POLICY, policy } from '../fakes.ts';

const PEOPLE = 'people: { olga: { name: Olga, slack: [U0OLGA] }, ada: { name: Ada } }';
const APPROVALS =
  'approvals: { disruptive: { approvals: 1, by: [olga] }, destructive: { approvals: 2, by: [everyone] } }';

function parseParts(...parts: string[]) {
  return parsePolicy(parts.join('\n'), 'policy.yaml', known);
}

function listErrors(...parts: string[]): string[] {
  try {
    parseParts(...parts);
  } catch (error) {
    if (error instanceof ConfigError) return error.message.split('\n').slice(1);
    throw error;
  }
  return [];
}

describe('parsePolicy', () => {
  it('reads the policy that ships', () => {
    const file = join(import.meta.dirname, '../..', '..', 'inventory', 'policy.yaml');
    expect(Object.keys(parsePolicy(readFileSync(file, 'utf8'), file, known).people)).toContain('olga');
  });

  it('fills in what was left out', () => {
    const { rules, approvals, people, roles } = parseParts(
      PEOPLE,
      APPROVALS,
      'rules: [{ who: [olga], verbs: [status] }]',
    );
    expect(rules[0]).toEqual({ who: ['olga'], verbs: ['status'], modules: ['*'], hosts: ['*'] });
    expect(approvals.none.approvals + approvals.safe.approvals).toBe(0);
    expect(approvals.disruptive.expiresAfter).toBe(3600);
    expect([people.ada?.logins, roles]).toEqual([[], {}]);
  });

  it('needs 1 approval for disruptive and 2 for destructive work by default', () => {
    const faults = listErrors(PEOPLE, 'rules: []');
    expect(faults).toHaveLength(2);
    expect(faults[0]).toContain('approvals/disruptive/by: should list who can approve');
  });

  it('reads durations in minutes, hours and days', () => {
    expect(policy.approvals.disruptive.expiresAfter).toBe(1800);
    const days = APPROVALS.replace('by: [olga]', 'by: [olga], expiresAfter: 2d');
    expect(parseParts(PEOPLE, days, 'rules: []').approvals.disruptive.expiresAfter).toBe(172_800);
  });

  it.each([
    ['people: { olga: { name: Olga, slack: U0OLGA } }', 'people/olga/slack'],
    ['people: { olga: { name: Olga, slack: [olga] } }', 'people/olga/slack/0: should be a Slack user ID'],
    ['people: { olga: { name: Olga, slak: [U0OLGA] } }', 'people/olga: Unrecognized key: "slak"'],
    ['people: { Olga: { name: Olga } }', 'people/Olga'],
    [`${PEOPLE}\nusers: {}`, 'the file: Unrecognized key: "users"'],
    [`${PEOPLE}\nrules: [{ who: [olga], verbs: [deplyo] }]`, 'rules/0/verbs/0'],
    [`${PEOPLE}\nrules: [{ who: [], verbs: [deploy] }]`, 'rules/0/who: should name at least one'],
    [`${PEOPLE}\napprovals: { disruptive: { approvals: -1 } }`, 'approvals/disruptive/approvals'],
    [
      `${PEOPLE}\napprovals: { disruptive: { approvals: 1, expiresAfter: 1 week } }`,
      'approvals/disruptive/expiresAfter',
    ],
    [`${PEOPLE}\napprovals: { risky: { approvals: 1 } }`, 'approvals: Unrecognized key: "risky"'],
    ['', 'the file'],
    ['[]', 'the file'],
    ['people: {\nrules: [', 'line 2'],
    ['people: {}\npeople: {}', 'line 2'],
  ])('refuses %j with its path', (text, expected) => {
    expect(listErrors(text).join('\n')).toContain(expected);
  });

  it.each([
    ['rules: [{ who: [olag], verbs: [deploy] }]', 'rules/0/who/0: there is no person or role "olag". Did you mean'],
    ['rules: [{ who: [olga], verbs: [deploy], modules: [reddis] }]', 'rules/0/modules/0: there is no module "reddis"'],
    ['rules: [{ who: [olga], verbs: [deploy], hosts: [redis-9] }]', 'rules/0/hosts/0: there is no host "redis-9"'],
    ['rules: []\nroles: { olga: {} }', 'roles/olga: "olga" is a person and a role'],
    ['rules: []\nroles: { everyone: {} }', 'roles/everyone: "everyone" is reserved for all people'],
  ])('refuses %j, which would silently grant nothing', (rest, expected) => {
    expect(listErrors(PEOPLE, APPROVALS, rest).join('\n')).toContain(expected);
  });

  it('refuses one Slack user or login for two people', () => {
    const people =
      'people: { olga: { name: O, slack: [U0A], logins: [x] }, ada: { name: A, slack: [U0A], logins: [x] } }';
    const faults = listErrors(people, APPROVALS, 'rules: []');
    expect(faults[0]).toContain('people/ada/slack: "U0A" already belongs to olga');
    expect(faults[1]).toContain('people/ada/logins: "x" already belongs to olga');
  });

  it('refuses more approvals than there are approvers', () => {
    const approvals =
      'approvals: { disruptive: { approvals: 2, by: [olga] }, destructive: { approvals: 2, by: [everyone] } }';
    expect(listErrors(PEOPLE, approvals, 'rules: []')).toEqual([
      expect.stringContaining('approvals/disruptive: needs 2 approvals, but only 1 person can approve'),
    ]);
  });

  it("doesn't allow destructive work without approval", () => {
    const approvals = 'approvals: { disruptive: { approvals: 0 }, destructive: { approvals: 0 } }';
    expect(listErrors(PEOPLE, approvals, 'rules: []')).toEqual([
      expect.stringContaining('approvals/destructive/approvals: should be at least 1'),
    ]);
  });

  it.each([
    ['approve', 'rules/0/verbs/0: "approve" is granted under approvals'],
    ['reject', 'rules/0/verbs/0: "reject" is granted under approvals'],
    ['help', 'rules/0/verbs/0: "help" is allowed for everyone'],
    ['access', 'rules/0/verbs/0: "access" is allowed for everyone'],
    ['constructor', 'rules/0/verbs/0: there is no command "constructor". Use one of:'],
    ["'deploy*'", 'rules/0/verbs/0: should be a command, or * for all of them'],
  ])('refuses a rule about %s, which would do nothing', (verb, expected) => {
    expect(listErrors(PEOPLE, APPROVALS, `rules: [{ who: [olga], verbs: [${verb}] }]`).join()).toContain(expected);
  });

  it('accepts rules about cancel, resume and abandon', () => {
    const rules = 'rules: [{ who: [olga], verbs: [cancel, resume, abandon] }]';
    expect(parseParts(PEOPLE, APPROVALS, rules).rules).toHaveLength(1);
  });

  it.each(['cancel', 'lock', 'plan', 'approve', 'deplyo'])(
    'refuses an override for %s, which would never apply',
    (verb) => {
      const override = `  overrides: [{ risk: disruptive, verbs: [${verb}], approvals: 1, by: [olga] }]`;
      const block =
        'approvals:\n  disruptive: { approvals: 1, by: [olga] }\n  destructive: { approvals: 2, by: [everyone] }';
      expect(listErrors(PEOPLE, 'rules: []', block, override).join()).toContain(
        'approvals/overrides/0/verbs/0: there is no command that needs approval "',
      );
    },
  );

  it.each([
    [
      'approvals: { disruptive: { approvals: 0 }, destructive: { approvals: 2, by: [everyone] } }',
      'approvals/disruptive/by',
    ],
    [
      `approvals:
  disruptive: { approvals: 1, by: [olga] }
  destructive: { approvals: 2, by: [everyone] }
  overrides: [{ risk: disruptive, verbs: [unlock --force], approvals: 0 }]`,
      'approvals/overrides/0/by',
    ],
  ])('needs approvers for `unlock --force` when a rule grants it', (approvals, where) => {
    expect(listErrors(PEOPLE, approvals, 'rules: []')).toEqual([]);
    const faults = listErrors(PEOPLE, approvals, 'rules: [{ who: [olga], verbs: [unlock --force] }]');
    expect(faults).toEqual([expect.stringContaining(`${where}: should list who can approve \`unlock --force\``)]);
  });

  it('throws nothing but ConfigError, whatever the file holds', () => {
    const lines = POLICY.split('\n');
    const spoiled = fc
      .tuple(fc.nat(lines.length - 1), fc.string({ unit: 'binary', maxLength: 20 }))
      .map(([at, text]) => lines.with(at, text).join('\n'));
    const anything = fc.oneof(spoiled, fc.string({ unit: 'binary' }), fc.json());
    fc.assert(
      fc.property(anything, (text) => {
        try {
          parsePolicy(text, 'policy.yaml', known);
        } catch (error) {
          expect(error).toBeInstanceOf(ConfigError);
        }
      }),
      { numRuns: 300 },
    );
  });
});
