import type { Module } from '../../modules/contract/module.ts';
import { findModule } from '../../modules/index.ts';
import type { AlertSource } from '../alerts/source.ts';
import { isFromAlertmanager } from '../alerts/state.ts';
import { adoptionSource } from './adoption.ts';
import { alertmanagerSource } from './alertmanager.ts';
import {
  databaseSource,
  freezeSource,
  knownHostsSource,
  pagerSource,
  policySource,
  testSource,
  totpSource,
  type WorkerInput,
} from './conditions.ts';
import { diskSource } from './disk.ts';
import { hetznerSource } from './hetzner.ts';
import { hostsSource } from './hosts.ts';
import { checksSource } from './module-checks.ts';
import type { MonitorSource } from './round.ts';
import { servicesSource } from './services.ts';
import { watchdogSource } from './watchdog.ts';

/** The monitor feeds these sources after each round of a module that they follow, and then the module's own source. */
export const ROUND_SOURCES: readonly MonitorSource[] = [diskSource, adoptionSource, hostsSource];

/** Each worker polls these sources at every sweep. */
export const WORKER_SOURCES: readonly AlertSource<WorkerInput>[] = [policySource, knownHostsSource, databaseSource];

/** Each of these sources is fed by the code that has its input, such as the bot or a command. */
const OTHER_SOURCES = [hetznerSource, watchdogSource, freezeSource, totpSource, pagerSource, testSource];

const SOURCES: readonly AlertSource<never>[] = [...ROUND_SOURCES, ...WORKER_SOURCES, ...OTHER_SOURCES];

/** The subjects that the policy's `pageFor` may name, besides the modules and Alertmanager's subjects. */
export const PAGEABLE_SUBJECTS = SOURCES.filter(({ pages }) => pages !== 'never' && pages !== 'at-once').map(
  ({ subject }) => subject,
);

/** The source of the alerts that have the module's name. */
export function sourceOfModule(module: Module): MonitorSource {
  return module.monitoring?.listsServices ? servicesSource(module) : checksSource(module);
}

/** The source of a subject's alerts. Returns undefined for the subject of a module that no longer exists. */
export function findSource(subject: string): AlertSource<never> | undefined {
  if (isFromAlertmanager(subject)) return alertmanagerSource(subject);
  const module = findModule(subject);
  return module === undefined ? SOURCES.find((source) => source.subject === subject) : sourceOfModule(module);
}
