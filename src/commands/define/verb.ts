import type { Choice } from '../../core/errors.ts';
import type { Plan } from '../../modules/contract/plan.ts';
import type { Reply } from '../../presenters/reply.ts';
import type { Presenter } from '../../presenters/run/view.ts';
import type { Grammar } from '../grammar/parse.ts';
import type { Args, Flag, Parameter, Spec, Values } from '../grammar/spec.ts';
import type { Traits } from '../planning/plan.ts';
import { refuseUnlisted, type Granted, type RequestContext } from '../policy/request-context.ts';
import type { PolicyVerb } from '../policy/schema.ts';

/** The sections of `help all`, in their order. */
export const SECTIONS = {
  inspect: "See what's wrong",
  alerts: 'Handle alerts',
  fix: 'Fix it',
  change: 'Make a change',
  runs: 'Approve and follow runs',
  test: 'Back up and test',
  hold: 'Hold changes back',
  setup: 'Set up hosts and modules',
  other: 'Other',
} as const;

/** A command that the person may run now. */
export interface Permitted extends Granted {
  /** The approvals that the command needs before it changes anything. Undefined if it can't change anything. */
  needs?: { approvals: number; sentence: string };
  /** Throws what `run` would throw in the current state. `access` and the resolver call it. */
  dryRun?(): void | Promise<void>;
  run(): Reply | Promise<Reply>;
}

/** The context of a request, together with all commands, which `help` and `access` need. */
export interface CommandContext extends RequestContext {
  grammar: Grammar<Verb>;
  /** What else the words could have meant, if the resolver chose this command. */
  alternatives?: Choice[];
}

/** The descriptor of one command: its syntax, help, names in the policy and behaviour. */
export interface Verb extends Spec {
  /** Where `help all` lists the command. */
  section: keyof typeof SECTIONS;
  /** The names by which policy.yaml grants the command. */
  policy: readonly PolicyVerb[];
  /** The command acts on a run, and whoever may start such a run may use it. */
  steers?: true;
  /** Without arguments the command only reads, and then needs the right to the command of this name instead. */
  readsAs?: string;
  /** For a command that runs an operation of a module: see `planOperation`. */
  traits?: Traits;
  /** Chooses the presenter for a run of the command. Only `readVerb` and `changeVerb` set it. */
  presenterOf?: (plan: Plan) => Presenter;
  /**
   * Checks the request without side effects. `text` is the command in its normal form. Throws RefusedError or
   * CommandError.
   */
  prepare(context: CommandContext, values: Values, text: string): Permitted | Promise<Permitted>;
}

export type Parameters = Readonly<Record<string, Parameter>>;
export type Flags = Readonly<Record<string, Flag>>;

/** What the author of a command writes. `verb` adds the defaults. */
export interface Definition<P extends Parameters, F extends Flags> extends Omit<
  Verb,
  'parameters' | 'flags' | 'policy' | 'prepare'
> {
  parameters?: P;
  flags?: F;
  /** What grants the command. Default: the rules of policy.yaml. */
  grantedBy?: PolicyVerb['grantedBy'];
  /** By default, the command has one name in the policy, which is its own. */
  policy?: Verb['policy'];
  prepare: (context: CommandContext, args: Args<P, F>, text: string) => Permitted | Promise<Permitted>;
}

/** The parameters or flags of a command that has none. */
export const NONE = {};

/** Defines a command that answers at once, without a run. `readVerb` and `changeVerb` define the others. */
export function verb<P extends Parameters = typeof NONE, F extends Flags = typeof NONE>(
  definition: Definition<P, F>,
): Verb {
  const { name, grantedBy = 'rules', prepare } = definition;
  const descriptor: Verb = {
    parameters: NONE,
    flags: NONE,
    policy: [{ name, grantedBy, approval: 'never' }],
    ...definition,
    prepare(context, values, text) {
      refuseUnlisted(context, descriptor, `use \`${name}\``);
      // The parser gives each parameter and flag the value of its kind.
      return prepare(context, values as Args<P, F>, text);
    },
  };
  return descriptor;
}
