import { DEFAULT_PLATFORM, type Inventory } from '../../../src/inventory/index.ts';
import { createApps } from '../../../src/modules/apps/index.ts';
import { SECRET_KEYS } from '../../../src/modules/apps/constants.ts';
import { backEnds } from '../../../src/modules/apps/manifests.ts';
import type { AppSummary, Pod } from '../../../src/modules/contract/apps.ts';
import type { CheckResult, HostReport } from '../../../src/modules/contract/checks.ts';
import { faultyAnswers, silentReports, type Fault } from '../answers.ts';
import { buildInventory as clusterInventory, MASTERS, WORKERS } from '../k3s/cluster.ts';

const DIGEST = 'b'.repeat(64);

/** The inventory of a K3s cluster whose platform.yaml pins the applications' images. */
export function buildInventory(): Inventory {
  const apps = DEFAULT_PLATFORM.apps.map((app) => ({ ...app, image: imageText(app.name) }));
  return { ...clusterInventory(), platform: { ...DEFAULT_PLATFORM, apps } };
}

export const imageText = (name: string): string => `registry.test/${name}:1.4.0@sha256:${DIGEST}`;

const groupText = (fields: Record<string, string>): string =>
  Object.entries(fields)
    .map((pair) => pair.join('='))
    .join(',');

/** The fact of an app's Deployment; `own` has changed fields. */
export function deploymentFact(name: string, own: Record<string, string> = {}): Record<string, string> {
  const fields = { wanted: '2', ready: '2', nodes: '2', complete: 'yes', image: imageText(name), ...own };
  return { [`deployment.${name}`]: groupText(fields) };
}

/** The facts of a list with one item. */
export const listFact = (key: string, item: object) => ({ [key]: '1', [`${key}.0`]: JSON.stringify(item) });

/** The facts of a pod of platform-api that has a problem. */
export function podFact(own: Partial<Pod>): Record<string, string> {
  const state = { isReady: false, isCrashing: false, reason: '', exit: '', restarts: 0, unreadySeconds: 0 };
  return listFact('pods', { name: 'keybuzz/platform-api-0', app: 'keybuzz/platform-api', node: '', ...state, ...own });
}

/** The facts of somebody else's app. */
export function appFact(own: Partial<AppSummary> = {}): Record<string, string> {
  const state = { ready: 2, wanted: 2, restarts: 0, owner: '', schedule: '', failure: '' };
  const images = { web: 'registry.test/api:1.8' };
  return listFact('apps', { name: 'shop/api', kind: 'Deployment', container: 'web', images, ...state, ...own });
}

/** Each master's answer when the applications are healthy. */
export function healthy(platform = DEFAULT_PLATFORM): HostReport[] {
  const balancers = platform.loadBalancers.public.map(({ name }) => name);
  const requests = [...Object.keys(WORKERS), ...balancers].flatMap((via) =>
    platform.apps.map(({ name }): [string, string] => [`request.${via}.${name}`, '200']),
  );
  const apps = platform.apps.flatMap(({ name }) =>
    Object.entries({ ...deploymentFact(name), [`endpoints.${name}`]: 'ready=2' }),
  );
  return Object.keys(MASTERS).map((host) => ({
    host,
    outcome: 'ok',
    checks: [],
    reason: '',
    facts: {
      api: 'answers',
      apps: '0',
      pods: '0',
      certificates: '0',
      ...Object.fromEntries(apps),
      'own.configuration': Object.keys(backEnds(platform)).join(','),
      'own.secret': SECRET_KEYS.join(','),
      ...Object.fromEntries(requests),
    },
  }));
}

/** The healthy answers with the same changed facts from every master. */
export function everywhere(facts: Record<string, string>): HostReport[] {
  return withFaults(...Object.keys(MASTERS).map((host): Fault => [host, facts]));
}

export function withFaults(...faults: Fault[]): HostReport[] {
  return faultyAnswers(healthy(), faults);
}

export function withSilence(...hosts: string[]): HostReport[] {
  return silentReports(healthy(), hosts);
}

export function assessAnswers(answers: HostReport[], inventory = buildInventory()): CheckResult[] {
  return createApps([]).assess(inventory, answers);
}

/** What does not pass, as `check: answer`, in the order of the checks. */
export function notPassing(answers: HostReport[], inventory = buildInventory()): string[] {
  return assessAnswers(answers, inventory)
    .filter((result) => result.answer !== 'pass')
    .map((result) => `${result.check}: ${result.answer}`);
}
