import type { Risk } from '../../modules/contract/plan.ts';

/** In place of a module's name: every module that can be deployed. */
export const ALL = 'all';

/** The type of a parameter, which decides how its word is parsed. */
export type ParameterKind =
  | 'topic'
  | 'module'
  | 'host'
  | 'app'
  | 'tag'
  | 'filter'
  | 'run'
  | 'lock'
  | 'alert'
  | 'until'
  | 'person'
  | 'choice'
  | 'word'
  | 'text';

export interface Parameter {
  /** As the usage shows it. */
  name: string;
  kind: ParameterKind;
  /** What it is, as in "`logs` needs a run ID". */
  summary: string;
  /** Leaving it out means leaving out all parameters after it. */
  isOptional?: true;
  /** A module or host parameter that also accepts `all`. */
  takesAll?: true;
  /** A parameter of another kind that also accepts a host, by any of its names. */
  takesHost?: true;
  /** A parameter of another kind that also accepts an app. */
  takesApp?: true;
  /** The accepted words of a `choice`; those that a module parameter accepts as well. */
  choices?: readonly string[];
}

export interface Flag {
  /** `text`: a reason, in quotes or to the end of the line; `word`: one word. */
  kind: 'switch' | 'number' | 'word' | 'host' | 'text';
  summary: string;
  /** A flag that it excludes, and why. */
  notWith?: { name: string; why: string };
  /** Never kept in a log. */
  isSecret?: true;
  /** An assistant can't use it: it skips a safeguard, or acts without an approval. */
  isForPeople?: true;
}

/** The syntax of one command as data: parsing, help and the text in the run log follow from it. */
export interface Spec {
  name: string;
  /** What it does, as help shows it. */
  summary: string;
  /** In typing order. */
  parameters: Readonly<Record<string, Parameter>>;
  flags: Readonly<Record<string, Flag>>;
  examples: readonly string[];
  /** The highest risk it can have without flags; a module's steps may be less risky. */
  risk: Risk;
}

/** What was typed, by name of parameter and flag. A parameter that was left out is empty, a flag undefined. */
export type Values = Readonly<Record<string, string | number | true | undefined>>;

type FlagValue<F extends Flag> = F['kind'] extends 'switch' ? true : F['kind'] extends 'number' ? number : string;

/** The values of these parameters and flags. */
export type Args<P extends Spec['parameters'], F extends Spec['flags']> = { readonly [K in keyof P]: string } & {
  readonly [K in keyof F]: FlagValue<F[K]> | undefined;
};

/** How to type it: `logs <run> [<step> [<host>]]`, `runs [<run>] [--open] [--limit <n>]`. */
export function formatUsage({ name, parameters, flags }: Spec): string {
  const words = Object.values(parameters).map((parameter) => {
    const shown = ['filter', 'choice'].includes(parameter.kind) ? parameter.name : `<${parameter.name}>`;
    return `${parameter.isOptional === true ? '[' : ''}${shown}`;
  });
  const open = Object.values(parameters).filter(({ isOptional }) => isOptional === true).length;
  const values = { switch: '', number: ' <n>', word: ' <..>', host: ' <host>', text: ' <reason...>' };
  const after = Object.entries(flags).map(([flag, { kind }]) => `[--${flag}${values[kind]}]`);
  return [`${[name, ...words].join(' ')}${']'.repeat(open)}`, ...after].join(' ');
}
