import type { CheckRound } from '../../jobs/steps/checks.ts';
import type { WorkerContext } from '../../jobs/steps/worker-context.ts';
import type { Module } from '../../modules/contract/module.ts';
import type { AlertSource } from '../alerts/source.ts';
import type { AlertStore } from '../alerts/store.ts';
import type { Suppressions } from './suppressions.ts';

/** After a new failure, rounds start this share of the module's interval apart: 2.5 s of 30 s. */
export const RECHECK_PACE = 1 / 12;

/** One run of a module's checks by the monitor. */
export interface Round {
  context: WorkerContext;
  /** Lets a source read the alerts of other subjects. */
  alerts: Pick<AlertStore, 'subject' | 'subjects'>;
  module: Module;
  probes: CheckRound;
  /** No host has the module's service installed, and none should have it. */
  isAbsent: boolean;
  suppressions: Suppressions;
  /** The module's interval, ms. */
  everyMs: number;
  /** The round comes ahead of the schedule, to confirm a new failure. */
  isRecheck: boolean;
}

/** A source that the monitor feeds whenever it checks certain modules. */
export interface MonitorSource<Input = Round> extends AlertSource<Input> {
  /** Whether the source is fed when this module is checked. */
  follows: (module: Module, context: WorkerContext) => boolean;
  /** The keys that the source can report for a module. If omitted, it can report any key. */
  listKeys?: (module: Module, context: WorkerContext) => string[];
  /** The subject of the sentence "… is no longer monitored", which closes an alert that no module feeds any more. */
  noun: string;
}
