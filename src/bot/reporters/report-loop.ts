import { ExternalError } from '../../core/errors.ts';

/** How often a waiting report reloads its run or alert, so that it always posts the newest state. */
export const RELOAD_MS = 1000;

/** What a report does next: continue at once, wait, or stop, since everything is up to date. */
export type Next = { kind: 'continue' } | { kind: 'wait'; waitMs: number } | { kind: 'done' };
export const CONTINUE: Next = { kind: 'continue' };

/** Edits a report's first message. If that is up to date or has to wait, works on its thread. */
export async function editOrReply(editRoot: () => Promise<Next>, putNextNote: () => Promise<Next>): Promise<Next> {
  const edit = await editRoot();
  if (edit.kind === 'continue') return edit;
  const note = await putNextNote();
  if (note.kind === 'continue' || edit.kind === 'done') return note;
  return note.kind === 'done' ? edit : { kind: 'wait', waitMs: Math.min(edit.waitMs, note.waitMs) };
}

/** Throws ExternalError once the bot is stopping, which leaves `what` to the next one. */
export function throwIfStopping(signal: AbortSignal, what: string): void {
  if (!signal.aborted) return;
  throw new ExternalError(`${what} has to wait: the bot is stopping.`, {
    code: 'KEYBUZZ_BOT_STOPPING',
    fix: 'The next bot continues it.',
  });
}
