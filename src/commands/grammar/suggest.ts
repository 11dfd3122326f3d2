import { closest, distance } from 'fastest-levenshtein';
import { andMore } from '../../core/text.ts';

/** True if they differ only in the order of two neighbouring letters. */
function isSwapped(typed: string, candidate: string): boolean {
  const at = typed.split('').findIndex((letter, index) => letter !== candidate[index]);
  return typed.slice(0, at) + typed.charAt(at + 1) + typed.charAt(at) + typed.slice(at + 2) === candidate;
}

/** Allows one wrong letter in four, and at most two. */
function isNear(typed: string, candidate: string): boolean {
  const allowed = Math.min(2, Math.floor(Math.max(typed.length, candidate.length) / 4));
  return distance(typed, candidate) <= allowed || isSwapped(typed, candidate);
}

/** The candidate that was probably meant, or undefined when none is near. */
export function nearest(typed: string, candidates: readonly string[]): string | undefined {
  const wanted = typed.toLowerCase();
  const near = candidates.filter((candidate) => isNear(wanted, candidate));
  if (near.length > 0) return closest(wanted, near);
  const longer = candidates.filter((candidate) => wanted.length >= 3 && candidate.startsWith(wanted));
  return longer.length === 1 ? longer[0] : undefined;
}

/** "Did you mean `redis`?", or what there is to choose from. */
export function suggestion(typed: string, candidates: readonly string[]): string {
  const near = nearest(typed, candidates);
  if (near !== undefined) return `Did you mean \`${near}\`?`;
  if (candidates.length === 0) return 'There are none.';
  const shown = candidates.slice(0, 12).map((candidate) => `\`${candidate}\``);
  return `Choose from ${andMore(shown.join(', '), candidates.length - shown.length)}.`;
}
