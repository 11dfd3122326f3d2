import type { Preview } from './preview.ts';
import type { HostState, StepState } from './state.ts';

// Some steps need only one of their hosts. With the order `any`, the hosts are tried in turn. With the fact `rank`, all hosts
// are previewed and the best one is chosen.

/** The exit code by which a script says that another host may do better. */
const TRY_ANOTHER = 75;

/** True if a host's result is also the result of its step with the order `any`, so that no other host needs to try. */
export function isConclusive({ exitCode }: Pick<HostState, 'exitCode'>): boolean {
  return exitCode !== null && exitCode !== TRY_ANOTHER;
}

/** Returns the facts of the host that has done a step with the order `any`. */
export function readFacts(step: StepState | undefined): HostState['facts'] {
  return step?.hosts.find(isConclusive)?.facts ?? {};
}

/**
 * Keeps one preview of each step whose hosts report a rank: the first one with the lowest rank. The previews of unreachable
 * hosts are kept, too. A host that has refused without a rank therefore only counts when all hosts have refused.
 */
export function chooseHosts<P extends Pick<Preview, 'step' | 'facts' | 'isUnreachable'>>(previews: readonly P[]): P[] {
  const ranked = previews
    .filter(({ facts }) => facts.rank !== undefined)
    .sort((a, b) => Number(a.facts.rank) - Number(b.facts.rank));
  return previews.filter((preview) => {
    const chosen = ranked.find(({ step }) => step === preview.step);
    return chosen === undefined || chosen === preview || preview.isUnreachable;
  });
}
