import type { Platform } from '../../inventory/index.ts';
import type { CheckResult, HostAnswer } from '../contract/checks.ts';
import {
  assessChecks,
  listErrors,
  parseGroups,
  definePrograms,
  readStatus,
  type Findings,
  type HostStatus,
  type Assessment,
} from '../shared/assess.ts';
import type { Site } from '../shared/roles.ts';
import { CHECKS, RESTARTS_MAX, UNREADY_MINUTES_MAX } from './checks.ts';
import { SECRET_KEYS } from './constants.ts';
import { backEnds, type App } from './manifests.ts';

type Group = ReadonlyMap<string, string>;

/** The masters' answers, and what to compare them with. */
interface Cluster {
  platform: Platform;
  members: Site<'masters' | 'workers'>;
  masters: HostStatus[];
}

/** What is wrong with an app or a pod. */
interface Problem {
  kind: 'faults' | 'warnings';
  text: string;
}

const fault = (text: string): Problem => ({ kind: 'faults', text });
const warning = (text: string): Problem => ({ kind: 'warnings', text });

const { assessEach } = definePrograms({ api: 'Kubernetes' });

const readField = (group: Group | undefined, field: string): string => group?.get(field) ?? '';

/** The groups of a fact; undefined when it is missing. */
function factGroups({ facts }: HostStatus, key: string): Group[] | undefined {
  const text = facts[key];
  if (text === undefined) return undefined;
  return text === 'none' ? [] : parseGroups(text);
}

/** Masters often report the same, as they read the same etcd: each finding is shown only once. */
const distinct = (findings: Findings): Findings => ({
  ...findings,
  faults: [...new Set(findings.faults)],
  unknowns: [...new Set(findings.unknowns)],
  warnings: [...new Set(findings.warnings)],
});

/** Assesses each app by one fact from each master; `value` counts the apps without problems. */
function assessFact(
  { platform, masters }: Cluster,
  toKey: (app: App) => string,
  assess: (app: App, groups: readonly Group[]) => Problem[],
): Findings & { value: string } {
  const isGood = new Map<string, boolean>();
  const findings = assessEach(masters, 'api', (status, found) => {
    for (const app of platform.apps) {
      const groups = factGroups(status, toKey(app));
      if (groups === undefined) {
        found.unknowns.push(`${status.host.name} did not report the state of ${app.name}`);
        continue;
      }
      const problems = assess(app, groups);
      isGood.set(app.name, isGood.get(app.name) !== false && problems.length === 0);
      for (const { kind, text } of problems) found[kind].push(text);
    }
  });
  const good = [...isGood.values()].filter((each) => each).length;
  return { ...distinct(findings), value: `${good}/${isGood.size}` };
}

const deploymentKey = ({ name }: App): string => `deployment.${name}`;

/** NaN when the field is missing or not a number. */
const numberIn = (group: Group | undefined, field: string): number => Number.parseInt(readField(group, field), 10);

function assessRollouts(cluster: Cluster): Assessment {
  const findings = assessFact(cluster, deploymentKey, ({ name }, [deployment]) => {
    if (deployment === undefined) return [fault(`${name} is not deployed`)];
    if (readField(deployment, 'whole') === 'yes') return [];
    const [ready, wanted] = [numberIn(deployment, 'ready'), numberIn(deployment, 'wanted')];
    if (ready < wanted) return [fault(`${ready} of ${wanted} pods of ${name} are ready`)];
    return [fault(`${name} still has pods of an old revision`)];
  });
  return { ...findings, passText: 'All apps have all of their pods' };
}

function problemsOfPod(pod: Group): Problem[] {
  const [name, reason] = [readField(pod, 'name'), readField(pod, 'reason')];
  const [restarts, unreadyMinutes] = [numberIn(pod, 'restarts'), Math.floor(numberIn(pod, 'unready') / 60)];
  if (reason !== 'none') return [fault(`${name} is not running: ${reason || 'cause unknown'}`)];
  if (unreadyMinutes >= UNREADY_MINUTES_MAX) return [fault(`${name} has not been ready for ${unreadyMinutes} min`)];
  return restarts <= RESTARTS_MAX ? [] : [warning(`${name} has restarted ${restarts} times`)];
}

/** `value` counts the pods that are ready, as the first master that responds reports them. */
function assessPods(cluster: Cluster): Assessment {
  const findings = assessFact(
    cluster,
    ({ name }) => `pods.${name}`,
    (_, pods) => pods.flatMap(problemsOfPod),
  );
  const master = cluster.masters.find(({ facts }) => facts.api === 'answers');
  const deployments =
    master === undefined ? [] : cluster.platform.apps.flatMap((app) => factGroups(master, deploymentKey(app)) ?? []);
  const sumField = (field: string) => deployments.reduce((sum, group) => sum + (numberIn(group, field) || 0), 0);
  return { ...findings, value: `${sumField('ready')}/${sumField('pods')}`, passText: 'No pod has a problem' };
}

function assessEndpoints(cluster: Cluster): Assessment {
  const findings = assessFact(
    cluster,
    ({ name }) => `endpoints.${name}`,
    ({ name }, [endpoints]) => (numberIn(endpoints, 'ready') > 0 ? [] : [fault(`${name} has no ready endpoint`)]),
  );
  return { ...findings, passText: 'All apps have ready endpoints' };
}

function assessImages(cluster: Cluster): Assessment {
  const findings = assessFact(cluster, deploymentKey, (app, [deployment]) => {
    const image = readField(deployment, 'image');
    if (!app.image.includes('@sha256:')) return [warning(`apps.${app.name}.image in platform.yaml is not pinned`)];
    return image === app.image ? [] : [warning(`${app.name} runs ${image || 'no image'}, not ${app.image}`)];
  });
  return { ...findings, passText: 'All apps run their pinned image' };
}

function assessSpread(cluster: Cluster): Assessment {
  const findings = assessFact(cluster, deploymentKey, ({ name, replicas }, [deployment]) => {
    const nodes = numberIn(deployment, 'nodes');
    if (replicas === 1 || nodes > 1) return [];
    return [warning(nodes === 1 ? `All pods of ${name} are on the same node` : `${name} has no pods`)];
  });
  return { ...findings, passText: 'The pods of each app are on several nodes' };
}

/** `value` counts the keys that are there. */
function assessConfiguration(cluster: Cluster): Assessment {
  const configurationKeys = Object.keys(backEnds(cluster.platform));
  const wanted = [
    ['apps.configuration', 'ConfigMap back-ends', configurationKeys],
    ['apps.secret', 'Secret credentials', [...SECRET_KEYS]],
  ] as const;
  const present = new Set<string>();
  const findings = assessEach(cluster.masters, 'api', ({ host, facts }, found) => {
    for (const [key, what, names] of wanted) {
      const text = facts[key];
      if (text === undefined) {
        found.unknowns.push(`${host.name} did not report the ${what}`);
        continue;
      }
      const keys = text.split(',');
      const missing = names.filter((name) => !keys.includes(name));
      for (const name of names) if (keys.includes(name)) present.add(name);
      if (missing.length > 0) found.faults.push(`Missing from the ${what}: ${missing.join(', ')}`);
    }
  });
  const value = `${present.size}/${configurationKeys.length + SECRET_KEYS.length}`;
  return { ...distinct(findings), value, passText: 'The ConfigMap and the Secret have every key' };
}

/** Assesses each master's HTTPS requests to every app, through these workers or load balancers (ways). */
function assessWays(cluster: Cluster, ways: readonly string[], absent: 'faults' | 'warnings'): Assessment {
  const findings: Findings = { faults: [], unknowns: listErrors(cluster.masters), warnings: [] };
  const reachable = cluster.masters.filter(({ error }) => error === '');
  let good = 0;
  for (const way of ways) {
    for (const app of cluster.platform.apps) {
      const answers = [...new Set(reachable.map(({ facts }) => facts[`way.${way}.${app.name}`] ?? 'missing'))];
      const bad = answers.filter((answer) => answer !== '200');
      if (answers.length > 0 && bad.length === 0) good += 1;
      for (const answer of bad) {
        const request = `https://${app.host} through ${way}`;
        if (answer === 'missing') findings.unknowns.push(`Not every master tested ${request}`);
        else if (answer === 'no-client') findings.unknowns.push('A master has no curl: deploy base to install it');
        else if (answer === 'absent') findings[absent].push(`${way} accepts no connections on port 443`);
        else if (answer === 'none') findings.faults.push(`${request} is not responding`);
        else findings.faults.push(`${request} returns ${answer}, not 200`);
      }
    }
  }
  const value = `${good}/${ways.length * cluster.platform.apps.length}`;
  return { ...distinct(findings), value, passText: `All apps respond through ${ways.join(', ')}` };
}

const ASSESSMENTS: Record<string, (cluster: Cluster) => Assessment> = {
  rollouts: assessRollouts,
  pods: assessPods,
  endpoints: assessEndpoints,
  images: assessImages,
  spread: assessSpread,
  configuration: assessConfiguration,
  ingress: (cluster) =>
    assessWays(
      cluster,
      cluster.members.workers.map(({ name }) => name),
      'faults',
    ),
  entry: (cluster) =>
    assessWays(
      cluster,
      cluster.platform.loadBalancers.public.map(({ name }) => name),
      'warnings',
    ),
};

/** One result per check, in the order of CHECKS. */
export function assessApps(site: Site<'masters' | 'workers'>, answers: readonly HostAnswer[]): CheckResult[] {
  const masters = site.masters.map((host) => readStatus(host, answers));
  return assessChecks(CHECKS, ASSESSMENTS, { platform: site.platform, members: site, masters });
}
