import { describe, expect, it } from '@jest/globals';
import { findOnCall } from '../../src/commands/on-call.ts';
import { parsePolicy } from '../../src/commands/policy/schema.ts';
import { POLICY_VERBS } from '../../src/commands/verbs/index.ts';
import { MODULES } from '../../src/modules/index.ts';
import { inventory } from './fakes.ts';

const POLICY = `
roles: { dba: {} }
people:
  olga: { name: Olga, slack: [U0OLGA] }
  dora: { name: Dora, slack: [U0DORA], roles: [dba] }
  victor: { name: Victor, slack: [U0VICTOR] }
rules: [{ who: [olga], verbs: [ack] }, { who: [dba], verbs: [ack], modules: [postgresql] }]
approvals: { disruptive: { by: [everyone] }, destructive: { by: [everyone] } }
`;
const known = { modules: MODULES.map(({ name }) => name), hosts: [], verbs: POLICY_VERBS };
const parse = (alerts: string) => parsePolicy(`${POLICY}alerts: { ${alerts} }`, 'policy.yaml', known);

describe('`alerts` in the policy', () => {
  it.each([
    ['', 'redis', ['U0OLGA']],
    ['', 'postgresql', ['U0OLGA', 'U0DORA']],
    ['onCall: S0GROUP', 'redis', ['S0GROUP']],
    ['onCall: [victor, dba, S0GROUP]', 'redis', ['S0GROUP', 'U0DORA', 'U0VICTOR']],
  ])('with "%s", an alert of %s mentions %j', (alerts, subject, ids) => {
    const mention = findOnCall(parse(alerts), subject, { modules: MODULES, inventory });
    expect(JSON.stringify(mention).match(/[SU]0[A-Z]+/g)).toEqual(ids);
  });

  it('refuses names that would call nobody', () => {
    expect(() => parse('onCall: olgo')).toThrow('Did you mean olga?');
    expect(() => parse('pageFor: [service]')).toThrow('Did you mean services?');
    expect(parse('pageFor: [services, hosts, am-node]').alerts.pageAfter).toBe(300);
  });
});
