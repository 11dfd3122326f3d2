import { describe, expect, it } from '@jest/globals';
import { parse } from '../../../src/commands/grammar/parse.ts';
import { buildGrammar } from '../../../src/commands/index.ts';
import { personOfLogin } from '../../../src/commands/policy/rules.ts';
import { parsePolicy } from '../../../src/commands/policy/schema.ts';
import { known, POLICY } from '../fakes.ts';

const policyWith = (login: string) =>
  parsePolicy(
    POLICY.replace('logins: [olga]', () => `logins: ['${login}']`),
    'policy.yaml',
    known,
  );
const parseValues = (command: string) => Object.values(parse(command, buildGrammar([], [])).values);

describe('a login name', () => {
  it.each(['first.last', 'CORP\\user', 'user@corp.example', 'CORP+User', '10234', 'andré', 'deploy$'])(
    'may be %s, in policy.yaml and in commands',
    (login) => {
      expect(personOfLogin(policyWith(login), login).person.id).toBe('olga');
      expect(parseValues(`access login:${login} help`)).toContain(`login:${login}`);
      expect(parseValues(`audit --person login:${login}`)).toContain(`login:${login}`);
    },
  );

  it('may be one that Slack has turned into a link', () => {
    expect(parseValues('access login:<mailto:user@corp.example|user@corp.example> help')).toContain(
      'login:user@corp.example',
    );
  });

  it.each(['user', 'user@other.example', 'User@corp.example'])('gives no rights to %s, another account', (login) => {
    expect(personOfLogin(policyWith('user@corp.example'), login).isMapped).toBe(false);
  });

  it.each(['', '*', 'olga andre', '-x'])('may not be "%s"', (login) => {
    expect(() => policyWith(login)).toThrow('should be a login user');
  });
});
