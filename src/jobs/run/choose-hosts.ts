import type { Preview } from './preview.ts';

/** A host's preview; for a step with `onlyChanged`, with the step's ID and the host's fact `rank`. */
export interface Candidate extends Preview {
  step?: string;
  rank?: string | undefined;
}

/**
 * Where hosts report a rank, any one of them will do: keeps only the first with the lowest rank, and unreachable hosts.
 * Hosts that refused without a rank therefore only count when all did.
 */
export function chooseHosts(candidates: readonly Candidate[]): Preview[] {
  const ranked = candidates.filter(({ rank }) => rank !== undefined).sort((a, b) => Number(a.rank) - Number(b.rank));
  return candidates.filter((candidate) => {
    const chosen = ranked.find(({ step }) => step === candidate.step);
    return chosen === undefined || chosen === candidate || candidate.isUnreachable;
  });
}
