import type { Choice } from '../../core/errors.ts';
import type { Risk } from '../../modules/contract/plan.ts';
import type { Reply } from '../../presenters/reply.ts';
import type { Grammar } from '../grammar/parse.ts';
import type { Args, Flag, Parameter, Spec, Values } from '../grammar/spec.ts';
import { refuseUnlisted, type Granted, type RequestContext } from '../policy/request-context.ts';
import type { PolicyVerb } from '../policy/schema.ts';

/** A command that this person may run now. */
export interface Permitted extends Granted {
  /** The approvals it needs before it changes anything; left out: none. */
  needs?: { approvals: number; sentence: string };
  /** Throws what `run` would throw in the current state. For `access` and the resolver. */
  dryRun?(): void | Promise<void>;
  run(): Reply | Promise<Reply>;
}

/** What `prepare` gets: also all commands, for `help` and `access`. */
export interface CommandContext extends RequestContext {
  grammar: Grammar<Verb>;
  /** What else the words could have meant, if the resolver chose this command. */
  alternatives?: Choice[];
}

/** The descriptor of one command: its syntax, help, names in the policy and behaviour. */
export interface Verb extends Spec {
  /** Its names in policy.yaml. */
  policy: readonly PolicyVerb[];
  /** It acts on a run, and whoever may start such a run may use it. */
  steers?: true;
  /** Without arguments it only reads, and then needs the right to this verb instead. */
  readsAs?: string;
  /** Does all checks, without side effects. Throws RefusedError or CommandError. `text`: the command's normal form. */
  prepare(context: CommandContext, values: Values, text: string): Permitted | Promise<Permitted>;
}

type Parameters = Readonly<Record<string, Parameter>>;
type Flags = Readonly<Record<string, Flag>>;

/** What a command defines; `verb` adds the defaults. */
export interface Definition<P extends Parameters, F extends Flags> {
  name: string;
  summary: string;
  risk: Risk;
  parameters?: P;
  flags?: F;
  examples: readonly string[];
  /** Left out: rules grant it by its name. */
  policy?: readonly PolicyVerb[];
  steers?: true;
  readsAs?: string;
  prepare: (context: CommandContext, args: Args<P, F>, text: string) => Permitted | Promise<Permitted>;
}

const NONE = {};

/** The descriptor of a command. */
export function verb<P extends Parameters = typeof NONE, F extends Flags = typeof NONE>(
  definition: Definition<P, F>,
): Verb {
  const { name, parameters = NONE, flags = NONE, prepare, ...rest } = definition;
  const descriptor: Verb = {
    policy: [{ name, grantedBy: 'rules', approval: 'never' }],
    ...rest,
    name,
    parameters,
    flags,
    prepare(context, values, text) {
      refuseUnlisted(context, descriptor, `use \`${name}\``);
      // The parser gives each parameter and flag the value of its kind.
      return prepare(context, values as Args<P, F>, text);
    },
  };
  return descriptor;
}
