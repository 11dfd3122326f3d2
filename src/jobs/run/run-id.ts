import { createHash } from 'node:crypto';
import { CommandError } from '../../core/errors.ts';
import type { Plan } from '../../modules/contract/plan.ts';
import type { BreakGlass, Gate, Origin, Person, Proposal } from './events.ts';

/** What `execute` hands over once a command is parsed, authorised and planned. */
export interface StartRequest {
  command: string;
  plan: Plan;
  planHash: string;
  gate: Gate;
  person: Person;
  origin: Origin;
  /** Unique per interaction (trigger id, or a random id in the terminal): the same one never starts a second run. */
  interaction: string;
  previewOnly: boolean;
  /** Why the run needs no approval and ignores change freezes. */
  breakGlass?: BreakGlass | undefined;
  /** Only for an assistant's run that does more than read. */
  proposal?: Proposal | undefined;
}

const CONSONANTS = 'bdfghjklmnprstvz';
const VOWELS = 'aiou';

/** 16 bits as five pronounceable letters, consonant-vowel-consonant-vowel-consonant (proquint, arXiv:0901.4016). */
function quint(bits: number): string {
  const letter = (alphabet: string, shift: number) => alphabet.charAt((bits >> shift) & (alphabet.length - 1));
  return (
    letter(CONSONANTS, 12) + letter(VOWELS, 10) + letter(CONSONANTS, 6) + letter(VOWELS, 4) + letter(CONSONANTS, 0)
  );
}

/**
 * The run id of an interaction, 32 bits of its hash: the same click always means the same run. `round` (from 0) gives
 * another one when an unrelated run already has it.
 */
export function deriveRunId(interaction: string, round: number): string {
  const digest = createHash('sha256').update(`${round}:${interaction}`).digest();
  return `${quint(digest.readUInt16BE(0))}-${quint(digest.readUInt16BE(2))}`;
}

/** Run ids come from people: only a well-formed one may become part of a Redis key. */
export function checkRunId(runId: string): string {
  if (/^[a-z]{5}-[a-z]{5}$/.test(runId)) return runId;
  throw new CommandError(`\`${runId.slice(0, 40)}\` is not a run ID.`, {
    code: 'KEYBUZZ_RUN_UNKNOWN',
    fix: 'Type `runs` to list them.',
  });
}
