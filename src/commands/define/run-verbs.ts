import * as z from 'zod';
import type { RunState } from '../../jobs/run/state.ts';
import { withAdopted } from '../../modules/contract/adopted.ts';
import type { CheckResult } from '../../modules/contract/checks.ts';
import type { Plan } from '../../modules/contract/plan.ts';
import type { Message } from '../../presenters/message/message.ts';
import type { Presenter, RunView } from '../../presenters/run/view.ts';
import { format } from '../grammar/format.ts';
import type { Args } from '../grammar/spec.ts';
import type { Command, PlannedRun, Traits } from '../planning/plan.ts';
import { prepareRun } from './start-run.ts';
import { verb, type CommandContext, type Definition, type Flags, type NONE } from './verb.ts';
import type { Parameters, Permitted, Verb } from './verb.ts';

/** A form of a command that needs no run, such as `status` without arguments, returns `Permitted`. */
type Planned = PlannedRun | Permitted;

interface RunDefinition<P extends Parameters, F extends Flags, Shown> extends Omit<Definition<P, F>, 'prepare'> {
  /**
   * Builds the plan, without side effects. Throws CommandError for an invalid request, and ConfigError when the
   * inventory lacks hosts.
   */
  plan: (args: Args<P, F>, context: CommandContext, command: Command, traits?: Traits) => Planned | Promise<Planned>;
  /**
   * Chooses another presenter for some forms of the command, such as `status <app>`. It must decide by the plan alone,
   * because it is also called for stored runs, even for those of older versions.
   */
  variant?: (plan: Plan) => Shown | undefined;
}

function runVerb<P extends Parameters, F extends Flags>(
  { plan, variant, ...definition }: RunDefinition<P, F, Presenter>,
  presenter: Presenter,
): Verb {
  const { name, risk, traits } = definition;
  const descriptor: Verb = verb<P, F>({
    policy: [{ name, grantedBy: 'rules', approval: risk === 'none' ? 'never' : 'by risk' }],
    ...definition,
    async prepare(context, args) {
      const title = format({ ...descriptor, flags: {} }, args);
      const planned = await plan(args, context, { verb: name, title }, traits);
      return 'plan' in planned ? prepareRun(context, planned, descriptor, args) : planned;
    },
  });
  return { ...descriptor, presenterOf: (planned) => variant?.(planned) ?? presenter };
}

/** Defines a command that may change something. Its locks, scopes, approval and result follow from its steps. */
export function changeVerb<P extends Parameters = typeof NONE, F extends Flags = typeof NONE>(
  definition: RunDefinition<P, F, Presenter> & Presenter,
): Verb {
  const plan: typeof definition.plan = async (args, context, ...rest) => {
    const modules = withAdopted(context.modules, await context.engine.adopted());
    return definition.plan(args, { ...context, modules }, ...rest);
  };
  return runVerb({ ...definition, plan }, definition);
}

/** Words that all end with the run's subject: `wordsFor('deploy of', 'Deploying', 'Deployed', 'Deploy')`. */
export function wordsFor(noun: string, doing: string, done: string, start: string): Presenter['words'] {
  return (what) => ({
    noun: `${noun} ${what}`,
    doing: `${doing} ${what}`,
    done: `${done} ${what}`,
    start: `${start} ${what}`,
  });
}

/** The words that fit any read. */
export const CHECK_WORDS = wordsFor('check of', 'Checking', 'Checked', 'Check');

/** The presenter of a read must have an answer. */
export type ReadPresenter = Presenter & Required<Pick<Presenter, 'answer'>>;

interface Reading<Facts> extends Partial<Omit<Presenter, 'answer'>> {
  /** The `::fact` lines that each script prints, by name. If the facts of any host don't match, the answer is "unknown". */
  facts?: z.ZodType<Facts>;
  /**
   * What the run has found. It is only called after a success. `found` has an entry for each host on which a script
   * has run, and is empty for a command without `facts`.
   */
  answer: (run: RunView, found: { host: string; facts: Facts }[]) => Message | undefined;
}

const NO_FACTS: CheckResult = { check: 'facts', answer: 'unknown', value: '', text: 'The facts are incomplete' };

/** Defines a command that reads something from hosts and shows it. */
export function readVerb<P extends Parameters = typeof NONE, F extends Flags = typeof NONE, Facts = undefined>(
  definition: Omit<RunDefinition<P, F, ReadPresenter>, 'risk'> & Reading<Facts>,
): Verb {
  const { facts, answer, results } = definition;
  const schema = facts && z.array(z.object({ host: z.string(), facts })).nonempty();
  const parseFacts = ({ steps }: RunState) =>
    schema?.safeParse(steps.flatMap(({ hosts }) => hosts).filter(({ status }) => status === 'ok'));
  return runVerb(
    { ...definition, risk: 'none' },
    {
      words: CHECK_WORDS,
      ...definition,
      results: (run) => (parseFacts(run)?.success === false ? [NO_FACTS] : results?.(run)),
      answer(run) {
        const parsed = parseFacts(run);
        return parsed?.success === false ? undefined : answer(run, parsed?.data ?? []);
      },
    },
  );
}
