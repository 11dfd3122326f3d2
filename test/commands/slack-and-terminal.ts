import { createExecute, type Caller } from '../../src/commands/index.ts';
import type { Policy } from '../../src/commands/policy/schema.ts';
import { KeybuzzError } from '../../src/core/errors.ts';
import type { Module } from '../../src/modules/contract/module.ts';
import type { Reply } from '../../src/presenters/reply.ts';
import { fakeEngine, hashScript, inventory, modules, policy } from './fakes.ts';

/** Commands from Slack and from the terminal, with an engine in memory. */
export function open(of: readonly Module[] = modules, by: Policy = policy) {
  const engine = fakeEngine();
  const execute = createExecute({ engine, inventory, policy: () => by, modules: of, hashScript });
  let count = 0;
  const caller = (identity: Caller['identity'], interaction: string): Caller => ({
    identity,
    channel: identity.via === 'slack' ? 'C0OPS' : '',
    interaction,
  });
  const slack = (user: string, text: string, interaction = `i${(count += 1)}`) =>
    execute(text, caller({ via: 'slack', userId: user, teamId: 'T0' }, interaction));
  const terminal = (login: string, text: string) =>
    execute(text, caller({ via: 'terminal', login }, `i${(count += 1)}`));
  return { engine, execute, slack, terminal };
}

/** Why a command was not executed. */
export async function catchError(promise: Promise<Reply>): Promise<KeybuzzError> {
  try {
    await promise;
  } catch (error) {
    if (error instanceof KeybuzzError) return error;
    throw error;
  }
  throw new Error('it was carried out');
}
