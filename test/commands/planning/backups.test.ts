import { describe, expect, it } from '@jest/globals';
import { readPastTime } from '../../../src/commands/grammar/durations.ts';
import { planRestore } from '../../../src/commands/planning/backups.ts';
import { planChecklist } from '../../../src/commands/planning/stages.ts';
import { parsePolicy } from '../../../src/commands/policy/schema.ts';
import { listStages } from '../../../src/modules/contract/plan.ts';
import { MODULES } from '../../../src/modules/index.ts';
import { inventory, known } from '../fakes.ts';
import { catchError, open } from '../slack-and-terminal.ts';

const POLICY = `
people:
  olga: { name: Olga Petit, slack: [U0OLGA] }
  andre: { name: André Roy, slack: [U0ANDRE] }
  ada: { name: Ada Blanc, slack: [U0ADA] }
  rob: { name: Rob Noir, slack: [U0ROB] }
rules:
  - { who: [olga, andre, ada], verbs: ['*'] }
  - { who: [rob], verbs: ['*'], modules: [backup] }
approvals:
  disruptive: { approvals: 1, by: [everyone] }
  destructive: { approvals: 2, by: [everyone] }
  overrides:
    - { risk: destructive, modules: [postgresql], approvals: 3, by: [everyone] }
`;

const policy = parsePolicy(POLICY, 'policy.yaml', { ...known, modules: MODULES.map(({ name }) => name) });
const type = (text: string, user = 'U0OLGA') => open(MODULES, policy).slack(user, text);

describe('planning backups and restores', () => {
  it.each([
    ['restore postgresql', ['backup', 'postgresql'], 3],
    ['restore temporal-db-01', ['backup'], 3],
    ['restore postgresql --copy', [], 0],
    ['backup all', [], 0],
    ['validate backup postgresql', [], 0],
  ])('%s locks %j and needs %d approvals', async (text, locks, approvals) => {
    expect(await type(text)).toMatchObject({ state: { plan: { locks }, gate: { approvals } } });
  });

  it.each([
    ['backup postgersql', /is not backed up.*postgresql/],
    ['status backup vault-01', /`vault-01` is not backed up/],
    ['backup key', /only works in a terminal/],
    ['restore keybuzz', /only works in a terminal/],
    ['restore off-site', /There is no off-site copy. Set backup.offSite/],
    ['restore k3s', /by hand. Type `restore k3s --copy`/],
    ['restore all', /`all` is not backed up/],
    ['restore db-slave-01', /a part of its cluster. Use `postgresql`/],
    ['validate redis sessions', /Unexpected argument `sessions`/],
    ['validate redis postgresql', /Which do you mean/],
    ['restore postgresql --at yesterday', /not a valid time/],
    ['restore postgresql --at 2025-02-30T10:00:00Z', /not a valid time/],
    ['restore postgresql --at 2025-02-20T10:00:00', /not a valid time.*with its zone/],
    ['restore postgresql --at 2999-01-01T10:00:00Z', /in the future/],
  ])('refuses %s', async (text, expected) => {
    const { message, fix } = await catchError(type(text));
    expect(`${message} ${fix}`).toMatch(expected);
  });

  it("gives no copy to someone without rights to the source's module", async () => {
    expect((await catchError(type('restore postgresql --copy', 'U0ROB'))).message).toContain("You can't restore");
  });

  it('names backup.exclude for a source that it leaves out', () => {
    const platform = { ...inventory.platform, backup: { exclude: ['analytics-db-01'] } };
    const sources = { modules: MODULES, inventory: { ...inventory, platform } };
    expect(() => planRestore('analytics-db-01', { at: undefined, isCopy: true }, sources)).toThrow(
      expect.objectContaining({ fix: expect.stringContaining('backup.exclude') }),
    );
  });

  it('leaves backups out of the checklist on a platform without a backup host', () => {
    const hosts = inventory.hosts.filter(({ name }) => name !== 'backup-01');
    const { plan } = planChecklist({ modules: MODULES, inventory: { ...inventory, hosts } });
    expect(listStages(plan).map(({ module }) => module)).not.toContain('backup');
  });

  it.each(['10m', '2025-11-28T18:00:30+01:00', '2025-11-28t17:00:30z'])('reads --at %s in whole seconds', (word) => {
    expect(readPastTime(word, Date.parse('2025-11-28T17:10:30.900Z'))).toBe(Date.parse('2025-11-28T17:00:30Z') / 1000);
  });
});
