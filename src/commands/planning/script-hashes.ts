import type { Plan } from '../../modules/contract/plan.ts';

/**
 * Returns the plan with the hash of every script in it, so that an approval covers exactly what will run. A step of any kind
 * names a script by an object with the fields `script` and `scriptHash`.
 */
export function withScriptHashes(plan: Plan, hashScript: (script: string) => string): Plan {
  function withHashes<T>(part: T): T {
    if (Array.isArray(part)) return part.map(withHashes) as T;
    if (typeof part !== 'object' || part === null) return part;
    const copy: Record<string, unknown> = Object.fromEntries(
      Object.entries(part).map(([key, value]) => [key, withHashes(value)]),
    );
    return ('scriptHash' in copy ? { ...copy, scriptHash: hashScript(String(copy.script)) } : copy) as T;
  }
  return { ...plan, steps: withHashes(plan.steps) };
}
