import type { RunState } from '../../jobs/run/state.ts';
import type { Spec } from '../grammar/spec.ts';

/** The narrowest thing that a sentence names. */
export type Kind = 'alone' | 'module' | 'host' | 'service' | 'app' | 'run' | 'any';

/**
 * Something that people want, and the commands for it by what they name. A command's `{host}` is the host that they
 * name, or else each host that fits; the other fields of a target work alike. `{time}` and `{tag}` must have been typed.
 */
export interface Intent {
  /** Any of these asks for it. White space separates them, and a hyphen also matches a space. */
  words: string;
  /** One of these must be there too. */
  with?: string;
  /** Nothing is named. */
  alone?: readonly string[];
  module?: readonly string[];
  host?: readonly string[];
  /** Default: as for its host. */
  service?: readonly string[];
  app?: readonly string[];
  run?: readonly string[];
  /** For whatever has no commands above. */
  any?: readonly string[];
  /** `{run}` is a run in one of these states; default: any. */
  states?: readonly RunState['status'][];
  /** Of a module's nodes, the most telling one is shown at once. */
  showsFirstNode?: true;
  /** What KeyBuzz doesn't do, as a sentence. The commands are the next best. */
  limit?: string;
  /** Where the limit is worth saying; default: everywhere. */
  limitFor?: readonly Kind[];
  /** The answer when nothing fits. */
  ifNone?: string;
}

/** The words of a list such as `Intent.words`. */
export const wordsIn = (list = ''): string[] => list.match(/\S+/g) ?? [];

/** What a verb's descriptor says about it, for verbs without an intent of their own. */
export function intentOfVerb({ name, parameters }: Spec): Intent {
  const [first] = Object.values(parameters);
  if (first === undefined) return { words: name, any: [name] };
  const commands = [`${name} {${first.kind}}`];
  return {
    words: name,
    alone: first.isOptional === true ? [name] : [...(first.takesAll === true ? [`${name} all`] : []), ...commands],
    ...(first.kind === 'module' && { module: commands }),
    ...(first.kind === 'host' && { module: commands, host: commands }),
    ...(first.kind === 'run' && { run: commands }),
  };
}
