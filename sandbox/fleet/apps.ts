import { simulateRemoval } from './failover.ts';
import { contentHash, deployment, facts, listInput, textInput } from './world.ts';
import type { Call, ChangeLine, ScriptResult } from './world.ts';

const DEPLOY = 'apps/deploy-apps.sh';
const MASTER = 'k3s/deploy-server.sh';

/** The Deployment of each application that was applied, by its name. */
const deployed = new WeakMap<Call['world'], Map<string, { image: string; replicas: number }>>();

function readDeployments(call: Call) {
  const [images, manifests] = [listInput(call, 'IMAGES'), listInput(call, 'MANIFESTS')];
  return listInput(call, 'APPS').map((name, index) => {
    const replicas = Number(/"replicas":(\d+)/.exec(manifests[index] ?? '')?.[1]);
    return [name, { image: images[index] ?? '', replicas }] as const;
  });
}

/** The manifests are in the cluster, whichever host applied them. */
const isApplied = ({ world }: Call): boolean => [...world.values()].some((host) => host.deployed.has(DEPLOY));

function deployApps(call: Call): ScriptResult {
  const apps = readDeployments(call);
  const manifest = (name: string): ChangeLine => ['manifest', name, contentHash(call.host, name)];
  const performance = deployment(call, [
    { text: 'writing the configuration', changes: [manifest('back-ends'), manifest('credentials')] },
    ...apps.map(([name]) => ({ text: `rolling out ${name}`, changes: [manifest(name)] })),
  ]);
  const { then } = performance;
  if (then === undefined) return performance;
  return {
    ...performance,
    then: () => {
      then();
      deployed.set(call.world, new Map(apps));
    },
  };
}

function describeApp({ world }: Call, name: string): [string, string][] {
  const app = deployed.get(world)?.get(name);
  const pods = app?.replicas ?? 0;
  const state = `wanted=${pods},ready=${pods},pods=${pods},nodes=${Math.min(pods, 2)},whole=yes`;
  return [
    [`deployment.${name}`, app === undefined ? 'none' : `${state},image=${app.image}`],
    [`pods.${name}`, 'none'],
    [`endpoints.${name}`, `ready=${pods}`],
  ];
}

function statusApps(call: Call): ScriptResult {
  const apps = listInput(call, 'APPS');
  const isUp = isApplied(call);
  const names = [...listInput(call, 'WORKERS'), ...listInput(call, 'BALANCERS')].map((way) => way.replace(/=.*/, ''));
  const ways = names.flatMap((way) =>
    apps.map((app): [string, string] => [`way.${way}.${app}`, isUp ? '200' : 'absent']),
  );
  if (!call.host.deployed.has(MASTER) || call.host.isKilled) return facts([['api', 'stopped'], ...ways]);
  if (!isUp) {
    const keys = apps.flatMap((app) => [`deployment.${app}`, `pods.${app}`, `endpoints.${app}`]);
    const none = [...keys, 'apps.configuration', 'apps.secret'].map((key): [string, string] => [key, 'none']);
    return facts([['api', 'answers'], ...none, ...ways]);
  }
  return facts([
    ['api', 'answers'],
    ...apps.flatMap((app) => describeApp(call, app)),
    [
      'apps.configuration',
      [
        'POSTGRES_HOST',
        'POSTGRES_PORT',
        'POSTGRES_READ_PORT',
        'PGBOUNCER_PORT',
        'REDIS_HOST',
        'REDIS_PORT',
        'RABBITMQ_HOST',
        'RABBITMQ_PORT',
        'MARIADB_HOST',
        'MARIADB_PORT',
        'S3_ENDPOINT',
      ].join(','),
    ],
    ['apps.secret', 'APP_PASSWORD,REDIS_PASSWORD,SESSION_KEY'],
    ...ways,
  ]);
}

function testApps(call: Call): ScriptResult {
  if (isApplied(call)) {
    const text = 'all apps returned 200 through every worker (simulated)';
    return { lines: [200, `::check probe pass 0.20s ${text}`], exitCode: 0 };
  }
  const lines = ['::fact reason No app is responding (simulated fleet).', '::fact fix Deploy apps first.'];
  return { lines, exitCode: 1 };
}

function drillApps(call: Call): ScriptResult {
  const changes = [
    '::change pods keybuzz one pod of each app deleted',
    `::change node ${textInput(call, 'DRAINED_WORKER')} cordoned and drained, then uncordoned`,
  ];
  if (call.mode === 'check') return { lines: changes, exitCode: 0 };
  const check = '::check outage pass 0.00s longest time without a successful response: 0.00 s; target 5 s (simulated)';
  return { lines: [...changes, 1_500, check], exitCode: 0 };
}

function removeApps(call: Call): ScriptResult {
  const apps = [...(deployed.get(call.world)?.keys() ?? [])].sort();
  const kinds = ['ingress', 'poddisruptionbudget', 'deployment', 'service'];
  const objects = kinds.flatMap((kind) => apps.map((app) => `${kind}/${app}`));
  const changes = [...objects, 'configmap/back-ends', 'secret/credentials'].map((name) => `object ${name} deleted`);
  return simulateRemoval(DEPLOY, changes)(call);
}

/** Simulates the scripts of the apps module. */
export const APPS_SCRIPTS: Readonly<Record<string, (call: Call) => ScriptResult>> = {
  [DEPLOY]: deployApps,
  'apps/status-apps.sh': statusApps,
  'apps/test-apps.sh': testApps,
  'apps/drill-apps.sh': drillApps,
  'apps/uncordon-worker.sh': ({ mode }) => ({
    lines: mode === 'check' ? ['::change node worker uncordoned if it is drained; pods move back to it'] : [],
    exitCode: 0,
  }),
  'apps/remove-apps.sh': removeApps,
};
