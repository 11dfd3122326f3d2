import { simulateRemoval } from './failover.ts';
import { contentHash, deployment, facts } from './world.ts';
import type { Call, ChangeLine, ScriptResult } from './world.ts';

const DEPLOY = 'apps/deploy-apps.sh';
const MASTER = 'k3s/deploy-server.sh';

/** The values of a script's `kind=value` arguments, each split at its commas. */
function wordsOf({ args }: Call, kind: string): string[][] {
  return args.filter((word) => word.startsWith(`${kind}=`)).map((word) => word.slice(kind.length + 1).split(','));
}

/** The applications' `name=image` arguments; the script's third argument is their count. */
function imagesOf({ args }: Call): [name: string, image: string][] {
  return args.slice(3, 3 + Number(args[2])).map((word) => {
    const at = word.indexOf('=');
    return [word.slice(0, at), word.slice(at + 1)];
  });
}

const deployed = new WeakMap<Call['world'], ReturnType<typeof imagesOf>>();

/** The manifests are in the cluster, whichever host applied them. */
const isApplied = ({ world }: Call): boolean => [...world.values()].some((host) => host.deployed.has(DEPLOY));

function deployApps(call: Call): ScriptResult {
  const images = imagesOf(call);
  const manifest = (name: string): ChangeLine => ['manifest', name, contentHash(call.host, name)];
  const performance = deployment(call, [
    { text: 'writing the configuration', changes: [manifest('back-ends'), manifest('credentials')] },
    ...images.map(([name]) => ({ text: `rolling out ${name}`, changes: [manifest(name)] })),
  ]);
  const { then } = performance;
  if (then === undefined) return performance;
  return {
    ...performance,
    then: () => {
      then();
      deployed.set(call.world, images);
    },
  };
}

function statusApps(call: Call): ScriptResult {
  const apps = wordsOf(call, 'app').map(([name = '']) => name);
  const isUp = isApplied(call);
  const ways = wordsOf(call, 'way').flatMap(([way = '']) =>
    apps.map((app): [string, string] => [`way.${way}.${app}`, isUp ? '200' : 'absent']),
  );
  if (!call.host.deployed.has(MASTER) || call.host.isKilled) return facts([['api', 'stopped'], ...ways]);
  if (!isUp) {
    const keys = apps.flatMap((app) => [`deployment.${app}`, `pods.${app}`, `endpoints.${app}`]);
    const none = [...keys, 'apps.configuration', 'apps.secret'].map((key): [string, string] => [key, 'none']);
    return facts([['api', 'answers'], ...none, ...ways]);
  }
  const images = new Map(deployed.get(call.world));
  return facts([
    ['api', 'answers'],
    ...apps.flatMap((app): [string, string][] => [
      [`deployment.${app}`, `wanted=2,ready=2,pods=2,nodes=2,whole=yes,image=${images.get(app) ?? ''}`],
      [`pods.${app}`, 'none'],
      [`endpoints.${app}`, 'ready=2'],
    ]),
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
    `::change node ${call.args[1] ?? ''} cordoned and drained, then uncordoned`,
  ];
  if (call.mode === 'check') return { lines: changes, exitCode: 0 };
  const check = '::check outage pass 0.00s longest time without a successful response: 0.00 s; target 5 s (simulated)';
  return { lines: [...changes, 1_500, check], exitCode: 0 };
}

const REMOVED = [
  ...['ingress', 'poddisruptionbudget', 'deployment', 'service'].flatMap((kind) => [
    `${kind}/platform`,
    `${kind}/platform-api`,
  ]),
  'configmap/back-ends',
  'secret/credentials',
];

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
  'apps/remove-apps.sh': simulateRemoval(
    DEPLOY,
    REMOVED.map((name) => `object ${name} deleted`),
  ),
};
