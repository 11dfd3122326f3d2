import { viewRun, type Reply } from '../commands/index.ts';
import { KeybuzzError, explainError, type Choice } from '../core/errors.ts';
import { printableJson } from '../core/text.ts';
import type { Diagnosis } from './doctor.ts';

/** What `--json` prints; docs/json.md describes it. `format` changes when a field changes its meaning. */
export interface JsonReply {
  format: 1;
  /** The exit code, for scripts that lose it in a pipe. */
  exit: number;
  reply:
    | Reply
    | Diagnosis
    | (Omit<Diagnosis, 'kind'> & { kind: 'setup'; changes: string[] })
    | { kind: 'assistant'; changes: string[]; client: object }
    | { kind: 'people'; changes: string[] }
    | { kind: 'recovery'; lines: string[] };
}

/** What `--json` prints for a command that was refused or failed before it had an answer. */
export interface JsonFailure {
  format: 1;
  exit: number;
  error: { code: string; message: string; fix: string; choices?: readonly Choice[] };
}

/** The document for a reply. It includes the checklist of a run that has one. */
export function jsonOfReply(reply: JsonReply['reply'], exit: number): JsonReply {
  const run = reply.kind === 'started' || reply.kind === 'run' ? viewRun(reply.state) : undefined;
  const checklist = run?.presenter.checklist?.(run);
  return { format: 1, exit, reply: checklist === undefined ? reply : ({ ...reply, checklist } as Reply) };
}

/** Errors that are not ours get the code KEYBUZZ_DEFECT. */
export function jsonOfError(error: unknown, exit: number): JsonFailure {
  const known = error instanceof KeybuzzError;
  return {
    format: 1,
    exit,
    error: {
      code: known ? error.code : 'KEYBUZZ_DEFECT',
      message: known ? error.message : explainError(error),
      fix: known ? error.fix : '',
      ...(known && error.choices.length > 0 && { choices: error.choices }),
    },
  };
}

/** The document as text that is safe to print. */
export function formatJson(document: JsonReply | JsonFailure): string {
  return printableJson(JSON.stringify(document, undefined, 2));
}
