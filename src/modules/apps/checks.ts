import { testEach, type Check } from '../shared/checks.ts';
import {
  attempt,
  cause,
  fail,
  unknown,
  warn,
  type Assessment,
  type Finding,
  type Findings,
} from '../shared/findings.ts';
import { SECRET_KEYS } from './constants.ts';
import { backEnds, type App } from './manifests.ts';
import { toWayKey, type AppFacts, type Pod, type State } from './state.ts';

/** Tests each app as each master reports it. The value counts, of the apps that any reports, those without findings. */
function testApps<Item>(
  apps: readonly App[],
  { masters, toKey }: AppFacts<Item>,
  test: (app: App, items: readonly Item[]) => Findings,
): Assessment {
  const isFine = new Map<App, boolean>();
  const { findings } = testEach(masters, ({ facts }) =>
    apps.map((app) =>
      attempt(() => {
        const items = facts[toKey(app)] ?? [];
        const found = attempt(() => test(app, items));
        isFine.set(app, isFine.get(app) !== false && found.length === 0);
        return found;
      }),
    ),
  );
  return { findings, value: { ok: [...isFine.values()].filter(Boolean).length, of: isFine.size } };
}

// kubernetes.io/docs/concepts/workloads/controllers/deployment: Complete Deployment.
const rollouts: Check<State> = {
  id: 'rollouts',
  title: 'All rollouts are complete',
  failure: 'The rollout of an app is not complete',
  criterion: 'every app has a Deployment with all of its pods ready, and all of them run its newest revision',
  gates: ['failover'],
  assess: ({ apps, deployments }) => ({
    ...testApps(apps, deployments, ({ name }, [deployment]) => {
      if (deployment === undefined) return fail(`${name} is not deployed`);
      const { whole, ready, wanted } = deployment;
      if (whole) return [];
      if (ready < wanted) return fail(`${ready} of ${wanted} pods of ${name} are ready`);
      return fail(`${name} still has pods of an old revision`);
    }),
    passText: 'All apps have all of their pods',
  }),
};

/** With more restarts than this, something is wrong with a pod, even if it is ready. */
const RESTARTS_MAX = 5;

/** A pod that is not ready for this long is not just starting. */
const UNREADY_MINUTES_MAX = 5;

function testPod({ name, reason, restarts, unready }: Pod): Findings {
  const minutes = Math.floor(unready / 60);
  if (reason !== 'none') return fail(`${name} is not running: ${reason || 'cause unknown'}`);
  if (minutes >= UNREADY_MINUTES_MAX) return fail(`${name} has not been ready for ${minutes} min`);
  return restarts > RESTARTS_MAX && warn(`${name} has restarted ${restarts} times`);
}

// kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle: Container states. The limits are our own choice.
const pods: Check<State> = {
  id: 'pods',
  title: 'Pods start and stay up',
  failure: 'An app pod does not start or stay up',
  criterion: `every pod of an app finds a node, starts without errors and is ready within ${UNREADY_MINUTES_MAX} min; more than ${RESTARTS_MAX} restarts are a warning`,
  gates: ['failover'],
  assess(state) {
    const { apps, deployments } = state;
    // The value counts the pods that are ready, as the first master that responds reports them.
    const master = deployments.masters.find(({ problem }) => problem === undefined);
    const counted = apps.flatMap((app) => master?.known[deployments.toKey(app)] ?? []);
    const sum = (field: 'ready' | 'pods'): number => counted.reduce((total, each) => total + each[field], 0);
    return {
      findings: testApps(apps, state.pods, (_, troubled) => troubled.map(testPod)).findings,
      value: { ok: sum('ready'), of: sum('pods') },
      passText: 'No pod has a problem',
    };
  },
};

// kubernetes.io/docs/concepts/services-networking/endpoint-slices: Conditions.
const endpoints: Check<State> = {
  id: 'endpoints',
  title: 'Every app has a ready endpoint',
  failure: 'An app has no ready endpoint',
  criterion: 'the Service of each app has at least one ready endpoint',
  gates: ['failover'],
  assess: (state) => ({
    ...testApps(
      state.apps,
      state.endpoints,
      ({ name }, [service]) => (service?.ready ?? 0) === 0 && fail(`${name} has no ready endpoint`),
    ),
    passText: 'All apps have ready endpoints',
  }),
};

// kubernetes.io/docs/concepts/containers/images: Image names.
const images: Check<State> = {
  id: 'images',
  title: 'All apps run their pinned image',
  failure: 'An app does not run its pinned image',
  criterion: 'each app runs the image that platform.yaml pins by its digest; otherwise a warning',
  assess: ({ apps, deployments }) =>
    testApps(apps, deployments, ({ name, image }, [deployment]) => {
      if (!image.includes('@sha256:')) return warn(`apps.${name}.image in platform.yaml is not pinned`);
      return deployment?.image !== image && warn(`${name} runs ${deployment?.image ?? 'no image'}, not ${image}`);
    }),
};

// kubernetes.io/docs/concepts/scheduling-eviction/topology-spread-constraints.
const spread: Check<State> = {
  id: 'spread',
  title: 'Pods are spread over several nodes',
  failure: 'The pods of an app are not spread over several nodes',
  criterion: 'the pods of each app run on at least two nodes; otherwise a warning',
  assess: ({ apps, deployments }) => ({
    ...testApps(apps, deployments, ({ name, replicas }, [deployment]) => {
      const nodes = deployment?.nodes ?? 0;
      if (replicas === 1 || nodes > 1) return [];
      return warn(nodes === 1 ? `All pods of ${name} are on the same node` : `${name} has no pods`);
    }),
    passText: 'The pods of each app are on several nodes',
  }),
};

// README.md: what all applications get.
const configuration: Check<State> = {
  id: 'configuration',
  title: 'The configuration is complete',
  failure: 'The configuration of the apps is incomplete',
  criterion: 'the ConfigMap back-ends and the Secret credentials have every key that apps get',
  assess({ configurations, platform }) {
    const wanted = [
      { fact: 'apps.configuration', what: 'ConfigMap back-ends', keys: Object.keys(backEnds(platform)) },
      { fact: 'apps.secret', what: 'Secret credentials', keys: SECRET_KEYS },
    ] as const;
    const { findings } = testEach(configurations, ({ facts }) =>
      wanted.map(({ fact, what, keys }) =>
        attempt(() => {
          const missing = keys.filter((key) => !facts[fact].includes(key));
          return missing.length > 0 && fail(`Missing from the ${what}: ${missing.join(', ')}`);
        }),
      ),
    );
    const responding = configurations.filter(({ problem }) => problem === undefined);
    const arePresent = wanted.flatMap(({ fact, keys }) =>
      keys.map((key) => responding.some(({ known }) => known[fact]?.includes(key))),
    );
    return {
      findings,
      value: { ok: arePresent.filter(Boolean).length, of: arePresent.length },
      passText: 'The ConfigMap and the Secret have every key',
    };
  },
};

/** An app that fails every request through these ways. */
function findOutage(state: State, ways: readonly string[], app: App): Findings {
  const answers = state.requests.flatMap(({ known }) => ways.flatMap((way) => known[toWayKey(way, app)] ?? []));
  const failure = answers.find((answer) => answer !== 'absent' && answer !== 'no-client');
  if (failure === undefined || answers.includes('200')) return undefined;
  const isOwnError =
    failure.startsWith('5') &&
    attempt(() => [rollouts, endpoints].map((check) => check.assess(state).findings)).length === 0;
  return cause(
    `${app.name} ${failure === 'none' ? 'is not responding' : `returns ${failure}`} at https://${app.host}`,
    {
      isOutage: true,
      ...(isOwnError && { fix: 'Its pods are ready: look for the error in their logs.' }),
    },
  );
}

/** Assesses each master's HTTPS requests to every app, through these workers or load balancers (ways). */
function assessWays(state: State, ways: readonly string[], whenClosed: (text: string) => Finding): Assessment {
  const { apps, requests } = state;
  const testAnswer = (way: string, app: App, answer = 'none'): Findings => {
    const request = `https://${app.host} through ${way}`;
    if (answer === 'no-client') return unknown('A master has no curl: deploy base to install it');
    if (answer === 'absent') return whenClosed(`${way} accepts no connections on port 443`);
    if (answer === 'none') return fail(`${request} is not responding`);
    return answer !== '200' && fail(`${request} returns ${answer}, not 200`);
  };
  const reachable = requests.filter(({ problem }) => problem === undefined);
  const routes = ways.flatMap((way) =>
    apps.map((app) => testEach(reachable, ({ facts }) => testAnswer(way, app, facts[toWayKey(way, app)]))),
  );
  const working = routes.filter(({ findings }) => reachable.length > 0 && findings.length === 0);
  return {
    findings: [
      requests.map(({ problem }) => problem),
      routes.map(({ findings }) => findings),
      apps.map((app) => findOutage(state, ways, app)),
    ],
    value: { ok: working.length, of: routes.length },
    passText: `All apps respond through ${ways.join(', ')}`,
  };
}

// kubernetes.io/docs/concepts/services-networking/ingress: Name based virtual hosting.
const ingress: Check<State> = {
  id: 'ingress',
  title: 'Apps respond through every worker',
  failure: 'An app does not respond through a worker',
  criterion: 'every app returns 200 for its host name over HTTPS, through the ingress of each worker',
  isVital: true,
  gates: ['failover'],
  assess: (state) => assessWays(state, state.workers, fail),
};

// The platform's document: ports 80 and 443 of the public load balancers route to the workers.
const entry: Check<State> = {
  id: 'entry',
  title: 'Apps respond through every load balancer',
  failure: 'An app does not respond through a load balancer',
  criterion:
    'every app returns 200 through each public load balancer; if port 443 is closed there, it is a warning, and lb fails',
  isBeyondDeploy: true,
  assess: (state) => assessWays(state, state.balancers, warn),
};

export const CHECKS: Check<State>[] = [rollouts, pods, endpoints, images, spread, configuration, ingress, entry];
