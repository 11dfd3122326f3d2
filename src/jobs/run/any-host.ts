import type { HostState, StepState } from './state.ts';

// A step with the order `any` needs only one of its hosts, so the hosts are tried in turn.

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
