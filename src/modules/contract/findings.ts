import { RefusedError } from '../../core/errors.ts';
import { joinReasons } from '../../core/text.ts';
import { findCausal, listGating, type CheckReport, type CheckResult } from './checks.ts';
import type { Module } from './module.ts';
import { adviseOn } from './remedy.ts';

/** The code of a refusal to stop a node that its cluster needs. */
export const RESTART_UNSAFE = 'KEYBUZZ_RESTART_UNSAFE';

/** The code of a refusal that ends the run instead of pausing it, because another command has to come first. */
export const FUTILE = 'KEYBUZZ_RUN_FUTILE';

/** Returns the IDs of the checks that passed without a warning. These checks must pass again after a change. */
export function listPassing(results: readonly CheckResult[]): string[] {
  return results.filter(({ answer }) => answer === 'pass').map(({ check }) => check);
}

/** Returns the results of the checks in `must` that did not pass. A warning passes, but an unknown or missing result doesn't. */
export function notPassing(results: readonly CheckResult[], must: readonly string[]): CheckResult[] {
  return must.flatMap((check) => {
    const result = results.find((one) => one.check === check);
    if (result === undefined) {
      return [{ check, answer: 'unknown' as const, value: '', text: `${check} was not checked` }];
    }
    return result.answer === 'fail' || result.answer === 'unknown' ? [result] : [];
  });
}

/** True if the checks fail because a service on this host is stopped or hangs. They must not keep it from being restarted. */
export function areCausedBy(failing: readonly CheckResult[], host: string): boolean {
  return failing.some(({ stopped = [] }) => stopped.some((one) => one.host === host));
}

/** Says why checks failed, and gives each reason once: "redis-02 is 12 MB behind; redis-03 is unreachable (timeout)." */
export function sentenceOfChecks(failing: readonly CheckResult[]): string {
  const found = failing.map(({ check, text, findings }) => findings ?? [text === '' ? `${check} failed` : text]);
  const reasons = found.map((findings, at) => {
    const earlier = found.slice(0, at).flat();
    return { reason: findings.filter((finding) => !earlier.includes(finding)).join('; ') };
  });
  return joinReasons(reasons);
}

/**
 * Returns the refusal to stop a node because of the `failing` checks. If one of the module's `results` names a cause, the
 * refusal names that cause, and the advice for the cause replaces `fix`.
 */
export function explainRefusal(
  module: Module,
  results: readonly CheckResult[],
  failing: readonly CheckResult[],
  fix: string,
): RefusedError {
  const code = RESTART_UNSAFE;
  const causal = findCausal(results);
  if (causal === undefined)
    return new RefusedError(sentenceOfChecks(failing), { code, fix: adviseOn(module, failing) ?? fix });
  // The cause may have nothing to do with the check that is in the way.
  const obstacle = failing.some(({ cause }) => cause === causal.cause)
    ? ''
    : `${sentenceOfChecks(failing.slice(0, 1))} `;
  return new RefusedError(`${obstacle}${causal.cause}.`, { code, fix: adviseOn(module, [causal]) ?? fix });
}

/**
 * Throws RefusedError when a cluster is degraded. The restart of one node may be a repair, but a rolling run never is. So a
 * rolling run touches no host of a degraded cluster.
 */
export function requireHealthy(module: Module, { results }: CheckReport): void {
  const gates = notPassing(results, [
    ...listGating(module.checks, 'restart'),
    ...listGating(module.checks, 'failover'),
  ]);
  const stopped = results.filter((result) => result.stopped !== undefined);
  const failing = [...new Set([...stopped, ...gates])];
  if (failing.length === 0) return;
  throw explainRefusal(module, results, failing.slice(0, 1), `Type \`status ${module.name}\` to see what is wrong.`);
}
