import { listNames } from '../../core/text.ts';
import { findOrchestrator, select, type Inventory } from '../../inventory/index.ts';
import type { HostAnswer } from '../../modules/contract/checks.ts';
import type { Module } from '../../modules/contract/module.ts';
import { portsIn, SERVICES_MODULE } from '../../modules/contract/services.ts';
import { CHECK_RULE, REPORTED_RULE, type Observation } from '../alerts/alarm-rules.ts';
import { ADOPTION_SUBJECT, DISK_SUBJECT } from '../alerts/state.ts';
import type { AlertStore } from '../alerts/store.ts';
import type { WorkerContext } from '../../jobs/steps/worker-context.ts';
import { readAdopted } from '../../jobs/store/adopted.ts';

/** The module whose reports each of these subjects follows from. */
export const SOURCE_MODULES: Readonly<Record<string, string>> = {
  [DISK_SUBJECT]: 'base',
  [ADOPTION_SUBJECT]: SERVICES_MODULE,
};

/** One check of a module by the monitor. */
interface Round {
  module: Module;
  reports: readonly HostAnswer[];
  at: string;
}

/** The hosts on which `adopt` has recorded a service of the module. */
function listRecords({ roles = {}, adoption }: Module, inventory: Inventory, reports: Round['reports']): string[] {
  return Object.entries(roles).flatMap(([role, { hosts }]) => {
    const ports = portsIn(adoption?.ports[role]?.join());
    const names = select(inventory, hosts).map(({ name }) => name);
    return reports
      .filter(({ host, facts }) => names.includes(host) && portsIn(facts.adopted).some((port) => ports.includes(port)))
      .map(({ host }) => host);
  });
}

const OBSERVED = { type: 'observed', unreachable: [], suppressedBy: '' } as const;

/** Alerts for the modules that are adopted according to their hosts, but not according to Redis. */
async function observeAdoptions(
  { store, modules, inventory }: WorkerContext,
  alerts: AlertStore,
  { reports, at }: Round,
): Promise<void> {
  const adopted = await readAdopted(store);
  const observations = modules.flatMap((module): Observation[] => {
    const { name, title } = module;
    const hosts = adopted.includes(name) ? [] : listRecords(module, inventory, reports);
    if (hosts.length === 0) return [];
    const text = `${title} was adopted on ${listNames(hosts)}, but raises no alerts now. Type \`adopt ${name}\`.`;
    return [{ key: name, answer: 'fail', value: '', text, severity: 'critical' }];
  });
  // A host that could not be checked may still have its record.
  const isWhole = reports.every(({ outcome }) => outcome === 'ok');
  if (!isWhole) await alerts.apply(ADOPTION_SUBJECT, { type: 'forget', at, keys: adopted, why: '' });
  // Not at once: `adopt` writes to the hosts before it writes to Redis.
  await alerts.apply(ADOPTION_SUBJECT, { ...OBSERVED, at, isWhole, observations, rule: CHECK_RULE });
}

/** The orchestrator's disks. The alert of `base` is not enough: it may be acknowledged or silenced for another host. */
async function observeDisks(
  { inventory }: WorkerContext,
  alerts: AlertStore,
  { module, reports, at }: Round,
): Promise<void> {
  const orchestrator = findOrchestrator(inventory);
  const results = module
    .assess({ ...inventory, hosts: inventory.hosts.filter((host) => host === orchestrator) }, reports)
    .filter(({ check }) => check === 'disk');
  const observations = results
    .filter(({ answer }) => answer === 'fail')
    .map(({ check, answer, value, text }): Observation => ({ key: check, answer, value, text, severity: 'critical' }));
  const isWhole = results.every(({ answer }) => answer !== 'unknown');
  await alerts.apply(DISK_SUBJECT, { ...OBSERVED, at, isWhole, observations, rule: REPORTED_RULE });
}

/** Updates the alerts about KeyBuzz itself that follow from a module's reports, whether that is deployed or not. */
export async function observeSelf(context: WorkerContext, alerts: AlertStore, round: Round): Promise<void> {
  if (round.module.name === SOURCE_MODULES[DISK_SUBJECT]) await observeDisks(context, alerts, round);
  if (round.module.name === SOURCE_MODULES[ADOPTION_SUBJECT]) await observeAdoptions(context, alerts, round);
}
