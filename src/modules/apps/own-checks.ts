import { listProblems, listResponding, testEach, type Check } from '../shared/checks.ts';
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
import { toRequestKey, type AppFacts, type State } from './state.ts';

// The checks of the apps in platform.yaml.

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
      const { complete, ready, wanted } = deployment;
      if (complete) return [];
      if (ready < wanted) return fail(`${ready} of ${wanted} pods of ${name} are ready`);
      return fail(`${name} still has pods of an old revision`);
    }),
    passText: 'All apps have all of their pods',
  }),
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
  title: 'All images are pinned by their digest',
  failure: 'The image of an app is not pinned by its digest',
  criterion: 'each app runs an image that is named with its digest; otherwise a warning',
  assess: ({ apps, deployments }) =>
    testApps(apps, deployments, ({ name }, [deployment]) => {
      if (deployment === undefined) return warn(`${name} is not deployed`);
      const { image } = deployment;
      return !image.includes('@sha256:') && warn(`${name} runs ${image} without a digest`);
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
      { fact: 'own.configuration', what: 'ConfigMap back-ends', keys: Object.keys(backEnds(platform)) },
      { fact: 'own.secret', what: 'Secret credentials', keys: SECRET_KEYS },
    ] as const;
    const { findings } = testEach(configurations, ({ facts }) =>
      wanted.map(({ fact, what, keys }) =>
        attempt(() => {
          const missing = keys.filter((key) => !facts[fact].includes(key));
          return missing.length > 0 && fail(`Missing from the ${what}: ${missing.join(', ')}`);
        }),
      ),
    );
    const responding = listResponding(configurations);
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

/** An app that fails every request through these entry points. */
function findOutage(state: State, entryPoints: readonly string[], app: App): Findings {
  const answers = state.requests.flatMap(({ known }) =>
    entryPoints.flatMap((via) => known[toRequestKey(via, app)] ?? []),
  );
  const failure = answers.find((answer) => answer !== 'absent');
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

/** Assesses each master's HTTPS requests to every app, through these workers or load balancers. */
function assessRequests(
  state: State,
  entryPoints: readonly string[],
  whenClosed: (text: string) => Finding,
): Assessment {
  const { apps, requests } = state;
  const testAnswer = (via: string, app: App, answer = 'none'): Findings => {
    const request = `https://${app.host} through ${via}`;
    if (answer === 'absent') return whenClosed(`${via} accepts no connections on port 443`);
    if (answer === 'none') return fail(`${request} is not responding`);
    return answer !== '200' && fail(`${request} returns ${answer}, not 200`);
  };
  const reachable = listResponding(requests);
  const routes = entryPoints.flatMap((via) =>
    apps.map((app) => testEach(reachable, ({ facts }) => testAnswer(via, app, facts[toRequestKey(via, app)]))),
  );
  const working = routes.filter(({ findings }) => reachable.length > 0 && findings.length === 0);
  return {
    findings: [
      listProblems(requests),
      routes.map(({ findings }) => findings),
      apps.map((app) => findOutage(state, entryPoints, app)),
    ],
    value: { ok: working.length, of: routes.length },
    passText: `All apps respond through ${entryPoints.join(', ')}`,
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
  assess: (state) => assessRequests(state, state.workers, fail),
};

// Ports 80 and 443 of the public load balancers route to the workers.
const entry: Check<State> = {
  id: 'entry',
  title: 'Apps respond through every load balancer',
  failure: 'An app does not respond through a load balancer',
  criterion:
    'every app returns 200 through each public load balancer; if port 443 is closed there, it is a warning, and lb fails',
  isBeyondDeploy: true,
  assess: (state) => assessRequests(state, state.balancers, warn),
};

/** The namespaces of a cluster that `deploy k3s` has just made. */
const SYSTEM_APP = /^(?:kube-system|ingress-nginx|keybuzz-probe)\//;

/** For a platform that has no apps of its own: the check doesn't apply, as long as the cluster has others. */
function assessWithoutApps({ clusters, all }: State): Assessment {
  const problems = listProblems(clusters).map(({ text }) => unknown(text));
  if (all?.some(({ name }) => !SYSTEM_APP.test(name)) === true) {
    return { findings: problems, value: '-', passText: 'Does not apply: platform.yaml pins no app' };
  }
  const unlisted = problems.length > 0 ? problems : unknown('No master reported the apps');
  return { findings: all === undefined ? unlisted : cause('No app is deployed'), value: { ok: 0, of: 0 } };
}

export const OWN_CHECKS = [rollouts, endpoints, images, spread, configuration, ingress, entry].map(
  (check): Check<State> => ({
    ...check,
    assess: (state) => (state.apps.length > 0 ? check.assess(state) : assessWithoutApps(state)),
  }),
);
