import type { CheckResult } from '../../modules/contract/checks.ts';
import type { Module } from '../../modules/contract/module.ts';
import type { Action } from '../message/actions.ts';

/** What to do about failed checks of an adopted module. Checks don't know the names of containers; `services` does. */
export function adoptedActions(
  { name, adoption }: Pick<Module, 'name' | 'adoption'>,
  results: readonly CheckResult[],
): Action[] {
  const [stopped] = results.flatMap((result) => result.stopped ?? []);
  const needsRepair = results.some(({ check, answer }) => check === adoption?.repair?.check && answer === 'fail');
  if (needsRepair && stopped === undefined) return [{ id: 'alert_deploy', value: name, label: 'Plan repair' }];
  return [{ id: 'retry', value: `services ${stopped?.host ?? ''}`.trim(), label: 'Logs and restart' }];
}
