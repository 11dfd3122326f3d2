import type { RunState } from '../jobs/run/state.ts';
import { findModule } from '../modules/index.ts';
import { hostServices } from '../modules/services/index.ts';
import { appMessage, appsMessage } from './app-messages.ts';
import { findOverview, withBackups } from './backups-message.ts';
import { diskMessage } from './disk-message.ts';
import { hostMessage } from './host-message.ts';
import type { Message } from './message/message.ts';
import { checklistMessage } from './run/checklist-message.ts';
import { runMessage } from './run/messages.ts';
import { serviceLogMessage, servicesMessage } from './services-message.ts';
import { checksMessage, statusMessage } from './status-message.ts';

/** What a run that only reads has found: the state of a module, `withChecks` all of them, or the platform's checklist. */
export function answerMessage(state: RunState, withChecks = false): Message {
  const { plan, steps, ending, runId } = state;
  if (plan.app !== undefined && ['status', 'logs'].includes(plan.verb)) return appMessage(state);
  if (plan.verb === 'logs') return serviceLogMessage(state);
  if (ending?.ending !== 'ok') return runMessage(state);
  if (plan.membership !== undefined) return hostMessage(state);
  if (plan.verb === 'disk') return diskMessage(state);
  const checklist = checklistMessage(state);
  if (checklist !== undefined) return checklist;
  const module = findModule(plan.module);
  const step = steps.findLast(({ checks }) => checks.length > 0);
  if (module === hostServices && step !== undefined) return servicesMessage(step);
  if (plan.verb === 'apps' && step !== undefined) return appsMessage(step.checks);
  if (plan.verb !== 'status' || module === undefined || step === undefined) return runMessage(state);
  if (withChecks && step.isAbsent !== true) return checksMessage(module, step.checks);
  const status = statusMessage(module, { ...step, runId });
  const backups = step.isAbsent === true ? undefined : findOverview(step.checks);
  return backups === undefined ? status : withBackups(status, backups, plan.subject);
}
