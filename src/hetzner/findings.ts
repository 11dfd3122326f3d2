import { toValue, type Count, type HostReport } from '../modules/contract/checks.ts';

/** A check result, as part of the answer of the host `hetzner`. */
export type CloudCheck = HostReport['checks'][number];

/** What was found for one check; the worst kind decides its result. */
export interface Findings {
  faults: string[];
  warnings: string[];
  unknowns: string[];
}

/** The result of a check. `pass.text` is its text without findings. */
export function buildResult(
  id: string,
  { faults, warnings, unknowns }: Findings,
  pass: { value: string | Count; text: string },
): CloudCheck {
  const all = [...faults, ...unknowns, ...warnings];
  const answer = faults.length > 0 ? 'fail' : unknowns.length > 0 ? 'unknown' : warnings.length > 0 ? 'warn' : 'pass';
  return { id, answer, ...toValue(pass.value), text: all.length > 0 ? all.join('; ') : pass.text };
}

/** Empty lists to add to. */
export const noFindings = (): Findings => ({ faults: [], warnings: [], unknowns: [] });
