import { codeMissing } from '../../jobs/approvals/totp.ts';
import type { RequestContext } from './request-context.ts';

/** The code that somebody typed, and how to type the command with one. */
export interface GivenCode {
  code: string | undefined;
  usage: string;
}

/** Throws RefusedError for a command without a code. */
export function requireCode({ code, usage }: GivenCode): void {
  if (code === undefined) throw codeMissing(usage);
}

/** Uses up the code. Throws RefusedError when it is missing or wrong. */
export async function takeCode({ engine, actor, caller }: RequestContext, given: GivenCode): Promise<void> {
  requireCode(given);
  // The bot chooses the interaction, and could otherwise use one code for many commands.
  const interaction = `${caller.interaction} ${given.usage}`;
  await engine.totp.check({ person: actor.person, via: actor.via, code: given.code ?? '', interaction });
}
