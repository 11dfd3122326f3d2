import { RefusedError, usageError } from '../../core/errors.ts';
import { readCode } from '../define/start-run.ts';
import { verb, type Verb } from '../define/verb.ts';
import { CODE, usageOf } from '../grammar/parameters.ts';
import { requireCode, takeCode } from '../policy/one-time-codes.ts';
import { authorise, authoriseTotpReset } from '../policy/request-context.ts';
import { onAnyModule } from '../policy/rules.ts';
import { resolveUser } from '../policy/resolve-user.ts';

export const totp: Verb = verb({
  name: 'totp',
  section: 'other',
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
  examples: ['totp enroll', 'totp confirm 123456', 'totp enroll --code 123456', 'totp forget tom --code 123456'],
  prepare(context, args, text) {
    const { what, word, code = '' } = args;
    const { engine, actor, caller } = context;
    const { person, via } = actor;
    const { interaction } = caller;
    // Whoever controls the bot or a Slack session could otherwise replace the secret.
    if (via === 'slack' && what !== 'confirm') {
      const fix = `On the host of KeyBuzz, run \`sudo keybuzz ${text}\`.`;
      throw new RefusedError(`\`totp ${what}\` only works in the terminal.`, { code: 'KEYBUZZ_TERMINAL_ONLY', fix });
    }
    if (what !== 'enroll' && word === '') {
      throw usageError(`\`totp ${what}\` needs a ${what === 'forget' ? 'person' : 'code'}.`, usageOf(totp));
    }
    if (what === 'forget') {
      const whose = resolveUser(context, word);
      return {
        ...authoriseTotpReset(context, whose),
        dryRun: () => requireCode(readCode(totp, args)),
        async run() {
          await takeCode(context, readCode(totp, args));
          await engine.totp.forget(whose.person, person, interaction);
          return { kind: 'totp', did: 'forget', person: whose.person };
        },
      };
    }
    const granted = authorise(context, [onAnyModule('totp')], 'use one-time codes');
    return {
      ...granted,
      async run() {
        if (what === 'enroll') {
          return { kind: 'totp-enroll', person, ...(await engine.totp.enroll({ person, via, interaction, code })) };
        }
        await engine.totp.confirm({ person, via, interaction, code: word });
        return { kind: 'totp', did: 'confirm', person };
      },
    };
  },
});
