import { CODE } from '../grammar/parameters.ts';
import { authorise, authoriseTotpReset } from '../policy/request-context.ts';
import { resolveUser } from '../policy/resolve-user.ts';
import { verb } from './verb.ts';

export const totp = verb({
  name: 'totp',
  summary: 'Set up one-time codes, or reset lost ones',
  risk: 'safe',
  parameters: {
    what: {
      name: 'enroll|confirm|forget',
      kind: 'choice',
      choices: ['enroll', 'confirm', 'forget'],
      summary: '`enroll` (set up your app), `confirm` (with its first code) or `forget` (reset lost codes)',
    },
    word: {
      name: 'code|person',
      kind: 'word',
      isOptional: true,
      summary: 'the first code, or whose codes to reset',
    },
  },
  flags: { code: CODE },
  examples: ['totp enroll', 'totp confirm 123456', 'totp enroll --code 123456', 'totp forget tom'],
  prepare(context, { what, word, code = '' }) {
    const { engine, actor, caller } = context;
    const { person } = actor;
    const { interaction } = caller;
    if (what === 'forget') {
      const whose = resolveUser(context, word);
      return {
        ...authoriseTotpReset(context, whose),
        async run() {
          await engine.totp.forget(whose.person, person, interaction);
          return { kind: 'totp', did: 'forget', person: whose.person };
        },
      };
    }
    const granted = authorise(context, [{ verb: 'totp', module: undefined, targets: [] }], 'use one-time codes');
    return {
      ...granted,
      async run() {
        if (what === 'enroll') {
          return { kind: 'totp-enroll', person, ...(await engine.totp.enroll({ person, interaction, code })) };
        }
        await engine.totp.confirm({ person, interaction, code: word });
        return { kind: 'totp', did: 'confirm', person };
      },
    };
  },
});
