import { APPS_MODULE, splitName } from '../../modules/contract/apps.ts';
import { appliesChanges } from '../../modules/contract/plan.ts';
import { APP_VERBS, mayRun } from '../policy/rules.ts';
import { maySeeAlert } from '../verbs/alerts.ts';
import { listVisible } from '../verbs/runs.ts';
import { listVisibleModules } from '../verbs/status.ts';
import type { CommandContext } from '../define/verb.ts';
import type { Known } from './known.ts';

const RUNS_SEARCHED = 30;
const ENDED_RUNS_MAX = 3;
const SERVICE_VERBS = ['services', 'logs', 'restart'];

function mayKnowApp({ policy, actor }: CommandContext, app: string): boolean {
  const request = { module: APPS_MODULE, namespace: splitName(app).namespace, targets: [] };
  return APP_VERBS.some((verb) => mayRun(policy, actor, { ...request, verb }).isAllowed);
}

function mayKnowServices({ policy, actor, modules }: CommandContext, host: string): boolean {
  const mayUse = (module: string) =>
    SERVICE_VERBS.some((verb) => mayRun(policy, actor, { verb, module, targets: [host] }).isAllowed);
  return modules.some(({ name }) => name !== APPS_MODULE && mayUse(name));
}

/** Loads the names that the person may see, except those of runs, alerts and locks. It contacts no host. */
export async function loadNames(context: CommandContext): Promise<Known> {
  const { engine, grammar, modules, inventory } = context;
  const [apps, latest] = await Promise.all([engine.knownNames(APPS_MODULE), engine.alerts.latestResults()]);
  const visible = listVisibleModules(context).map(({ name }) => name);
  const servicesByHost = latest
    .flatMap(({ results }) => results)
    .flatMap(({ services = {} }) => Object.entries(services));
  return {
    verbs: grammar.verbs,
    modules,
    hosts: inventory.hosts,
    services: servicesByHost.flatMap(([host, services]) => (mayKnowServices(context, host) ? services : [])),
    apps: apps.filter((app) => mayKnowApp(context, app)),
    results: latest.filter(({ module }) => visible.includes(module)),
    runs: [],
    alerts: [],
    locks: [],
  };
}

/** Loads all names that the person may see, including those of runs, alerts and locks. */
export async function loadKnown(context: CommandContext): Promise<Known> {
  const { engine } = context;
  const listChanges = async (openOnly: boolean) => {
    const runs = listVisible(context, await engine.runs({ limit: RUNS_SEARCHED, openOnly, changesOnly: true }));
    return runs.filter(appliesChanges);
  };
  const [names, open, recent, alerts, locks] = await Promise.all([
    loadNames(context),
    listChanges(true),
    listChanges(false),
    engine.alerts.open(),
    engine.locks(),
  ]);
  return {
    ...names,
    runs: [...open, ...recent.filter(({ status }) => status === 'ended').slice(0, ENDED_RUNS_MAX)],
    alerts: alerts.filter(({ subject }) => maySeeAlert(context, subject)),
    locks: locks.map(({ lock }) => lock),
  };
}
