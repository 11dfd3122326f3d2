import type { Spec, Values } from './spec.ts';
import { joinWords } from './tokenizer.ts';

/** A flag's reason, quoted if it would be parsed differently without quotes. */
const quoteReason = (reason: string): string => (/^["']|(?:^|\s)--/.test(reason) ? joinWords([reason]) : reason);

/**
 * The command in its normal form, as the run log keeps it. Secret flags are replaced by their placeholder in `secrets`,
 * or left out.
 */
export function format(spec: Spec, values: Values, secrets: Readonly<Record<string, string>> = {}): string {
  const words = Object.keys(spec.parameters).map((name) => String(values[name] ?? ''));
  const flags = Object.entries(spec.flags).flatMap(([name, { kind, isSecret }]) => {
    const value = isSecret === true ? secrets[name] : values[name];
    if (value === undefined) return [];
    if (kind === 'switch') return [`--${name}`];
    return [`--${name} ${kind === 'text' ? quoteReason(String(value)) : value}`];
  });
  return [spec.name, ...words.filter((word) => word !== ''), ...flags].join(' ');
}
