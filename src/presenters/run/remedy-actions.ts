import type { CheckResult } from '../../modules/contract/checks.ts';
import { findRemedy } from '../../modules/contract/remedy.ts';
import type { Action } from '../message/actions.ts';

/** Returns the button for the remedy of these failed checks, or no button if there is no remedy. */
export function remedyActions(
  module: Parameters<typeof findRemedy>[0],
  results: readonly CheckResult[],
  isAdopted: boolean,
): Action[] {
  const { name } = module;
  const { kind, command = '' } = findRemedy({ ...module, ...(isAdopted && { isAdopted }) }, results);
  switch (kind) {
    case 'named-repair':
      return [{ id: 'retry', value: command, label: 'Plan repair' }];
    case 'configuration':
      return isAdopted
        ? [{ id: 'alert_deploy', value: name, label: 'Plan repair' }]
        : [{ id: 'alert_deploy', value: name, label: 'Plan a fix', typed: `Fix: keybuzz plan ${name}` }];
    case 'service-restart':
      return [{ id: 'retry', value: command, label: 'Logs and restart' }];
    default:
      return [];
  }
}
