import { BusyError, RefusedError } from '../../core/errors.ts';
import { APPS_MODULE } from '../../modules/contract/apps.ts';
import type { AccessDecision } from '../../presenters/reply.ts';
import { verb, type CommandContext } from '../define/verb.ts';
import { format } from '../grammar/format.ts';
import { optional, PERSON } from '../grammar/parameters.ts';
import { parseWithApps } from '../grammar/parse.ts';
import { authorise } from '../policy/request-context.ts';
import { resolveUser } from '../policy/resolve-user.ts';
import { isStranger } from '../policy/rules.ts';
import { AUDIT_REQUEST } from './audit.ts';
import { listUsable, toUsageLine } from './help.ts';

const parse = ({ grammar, engine }: CommandContext, text: string) =>
  parseWithApps(text, grammar, () => engine.knownNames(APPS_MODULE));

/** Whether the context's actor could run a command now. Throws CommandError for an invalid command. */
export async function explain(context: CommandContext, text: string): Promise<AccessDecision> {
  const { verb: command, values } = await parse(context, text);
  try {
    const permitted = await command.prepare(context, values, format(command, values));
    await permitted.dryRun?.();
    const may = `${context.actor.person.name} can ${permitted.what}: ${permitted.because}.`;
    const { approvals, sentence } = permitted.needs ?? { approvals: 0, sentence: '' };
    const decision = approvals === 0 ? 'allowed' : 'approval';
    return { decision, sentence: `${may} ${sentence}`.trim(), fix: '', code: '' };
  } catch (error) {
    if (!(error instanceof RefusedError || error instanceof BusyError)) throw error;
    return { decision: 'refused', sentence: error.message, fix: error.fix, code: error.code };
  }
}

export const access = verb({
  name: 'access',
  section: 'other',
  summary: 'Check what someone may do',
  risk: 'none',
  grantedBy: 'everyone',
  parameters: {
    person: optional(PERSON),
    command: { name: 'command...', kind: 'text', summary: 'a command such as deploy redis' },
  },
  examples: ['access', 'access olga deploy redis', 'access @U0TOM00001 approve lusab-babad'],
  prepare(context, { person: name, command }) {
    if (name === '') {
      const { person, isMapped: mapped, roles } = context.actor;
      return {
        what: 'see their own access',
        because: 'everyone can',
        run: () => ({ kind: 'access', person, mapped, roles: [...roles], may: listUsable(context).map(toUsageLine) }),
      };
    }
    // The errors below name people, hosts and apps.
    if (isStranger(context.actor)) authorise(context, [AUDIT_REQUEST], 'check a command');
    const actor = resolveUser(context, name);
    const isThemselves = actor.person.id === context.actor.person.id;
    const granted = isThemselves
      ? { what: 'check their own access', because: 'everyone can' }
      : authorise(context, [AUDIT_REQUEST], 'check the access of others');
    return {
      ...granted,
      async run() {
        const { verb: spec, values } = await parse(context, command);
        const explanation = await explain({ ...context, actor }, command);
        // A refusal says "you" to the person whom it refuses.
        if (explanation.decision === 'refused' && !isThemselves) {
          explanation.sentence = `${actor.person.name} would see: ${explanation.sentence}`;
        }
        return { kind: 'permission', person: actor.person, command: format(spec, values), explanation };
      },
    };
  },
});

export const hello = verb({
  name: 'hello',
  section: 'other',
  summary: 'Link your Slack account',
  risk: 'safe',
  grantedBy: 'everyone',
  parameters: {
    code: { name: 'code', kind: 'word', summary: 'the code that `keybuzz setup` or `keybuzz people add` shows' },
  },
  examples: ['hello 4821-7730'],
  prepare({ engine, actor, caller: { identity, channel } }, { code }) {
    if (identity.via !== 'slack' || actor.foreignTeam !== undefined) {
      const fix = 'Type it there, with an account of that workspace.';
      throw new RefusedError('`hello` only works in your Slack workspace.', { code: 'KEYBUZZ_SLACK_ONLY', fix });
    }
    return {
      what: 'link their Slack account',
      because: 'everyone with a code can',
      async run() {
        if (await engine.sendHello(code, { userId: identity.userId, channel })) return { kind: 'hello' };
        const fix = 'For a new one, run `sudo keybuzz people add <login>` on the host of KeyBuzz.';
        throw new RefusedError('This code is wrong, used or expired.', { code: 'KEYBUZZ_HELLO_UNKNOWN', fix });
      },
    };
  },
});
