import { capitalise } from '../core/text.ts';
import { findModule } from '../modules/index.ts';
import { hostServices } from '../modules/services/index.ts';
import { findOverview, withBackups } from './backups-message.ts';
import type { Message } from './message/message.ts';
import { bold, command, say } from './message/rich-text.ts';
import { runMessage } from './run/messages.ts';
import type { RunView } from './run/view.ts';
import { servicesMessage } from './services-message.ts';
import { checksMessage, statusMessage } from './status-message.ts';

/** The message of an ended run that has no changes in its plan. `withChecks` asks for every check result. */
export function answerMessage(run: RunView, withChecks = false): Message {
  const { answer = runMessage, allChecks, failure = runMessage } = run.presenter;
  if (run.ending?.ending !== 'ok') return failure(run);
  const unknown: Message = {
    mark: 'unknown',
    title: [bold(`${capitalise(run.words.noun)} gave no result`)],
    lines: [say`Type ${command(`logs ${run.runId}`)} to see the output.`],
  };
  return (withChecks ? allChecks?.(run) : undefined) ?? answer(run) ?? unknown;
}

/** The answer to `status <module>`. */
export function moduleAnswer({ plan, steps, runId }: RunView): Message | undefined {
  const [module, step] = [findModule(plan.module), steps.at(-1)];
  if (module === undefined || step === undefined) return undefined;
  if (module === hostServices) return servicesMessage(step);
  const status = statusMessage(module, { ...step, runId });
  const backups = step.isAbsent === true ? undefined : findOverview(step.checks);
  return backups === undefined ? status : withBackups(status, backups, plan.subject);
}

/** Lists every check of `status <module>`. Returns undefined if the normal answer is more useful, as for an absent service. */
export function moduleChecks({ plan, steps }: RunView): Message | undefined {
  const [module, step] = [findModule(plan.module), steps.at(-1)];
  if (module === undefined || module === hostServices || step === undefined || step.isAbsent === true) return undefined;
  return checksMessage(module, step.checks);
}
