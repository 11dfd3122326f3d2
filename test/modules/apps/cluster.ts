import { DEFAULT_PLATFORM, type Inventory } from '../../../src/inventory/index.ts';
import { createApps } from '../../../src/modules/apps/index.ts';
import { SECRET_KEYS } from '../../../src/modules/apps/constants.ts';
import { backEnds } from '../../../src/modules/apps/manifests.ts';
import type { CheckResult, HostAnswer } from '../../../src/modules/contract/checks.ts';
import { faultyAnswers, silentAnswers, type Fault } from '../answers.ts';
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
  const fields = { wanted: '2', ready: '2', pods: '2', nodes: '2', whole: 'yes', image: imageText(name), ...own };
  return { [`deployment.${name}`]: groupText(fields) };
}

/** The fact of a pod of platform-api that has a problem. */
export function podFact(own: Record<string, string>): Record<string, string> {
  const fields = { name: 'platform-api-0', reason: 'none', restarts: '0', unready: '0', ...own };
  return { 'pods.platform-api': groupText(fields) };
}

/** Each master's answer when the applications are healthy. */
export function healthy(platform = DEFAULT_PLATFORM): HostAnswer[] {
  const balancers = platform.loadBalancers.public.map(({ name }) => name);
  const ways = [...Object.keys(WORKERS), ...balancers].flatMap((way) =>
    platform.apps.map(({ name }): [string, string] => [`way.${way}.${name}`, '200']),
  );
  const apps = platform.apps.flatMap(({ name }) =>
    Object.entries({ ...deploymentFact(name), [`pods.${name}`]: 'none', [`endpoints.${name}`]: 'ready=2' }),
  );
  return Object.keys(MASTERS).map((host) => ({
    host,
    outcome: 'ok',
    checks: [],
    reason: '',
    facts: {
      api: 'answers',
      ...Object.fromEntries(apps),
      'apps.configuration': Object.keys(backEnds(platform)).join(','),
      'apps.secret': SECRET_KEYS.join(','),
      ...Object.fromEntries(ways),
    },
  }));
}

/** The healthy answers with the same changed facts from every master. */
export function everywhere(facts: Record<string, string>): HostAnswer[] {
  return withFaults(...Object.keys(MASTERS).map((host): Fault => [host, facts]));
}

export function withFaults(...faults: Fault[]): HostAnswer[] {
  return faultyAnswers(healthy(), faults);
}

export function withSilence(...hosts: string[]): HostAnswer[] {
  return silentAnswers(healthy(), hosts);
}

export function assessAnswers(answers: HostAnswer[], inventory = buildInventory()): CheckResult[] {
  return createApps([]).assess(inventory, answers);
}

/** What does not pass, as `check: answer`, in the order of the checks. */
export function notPassing(answers: HostAnswer[], inventory = buildInventory()): string[] {
  return assessAnswers(answers, inventory)
    .filter((result) => result.answer !== 'pass')
    .map((result) => `${result.check}: ${result.answer}`);
}
