import { NAMESPACE } from '../../../src/modules/apps/constants.ts';
import { simulateRemoval } from '../failover.ts';
import { contentHash, deployment, facts, listInput, textInput } from '../world.ts';
import type { Call, ChangeLine, ScriptResult } from '../world.ts';
import { addApp, getApps, hasApi, onApp } from './cluster.ts';
import { recoverApp, releaseApp } from './release.ts';
import { describeCluster, statusApp, statusLogs } from './status.ts';

const DEPLOY = 'apps/deploy-apps.sh';

const BACK_ENDS = [
  ...['POSTGRES', 'REDIS', 'RABBITMQ', 'MARIADB'].flatMap((name) => [`${name}_HOST`, `${name}_PORT`]),
  'POSTGRES_READ_PORT',
  'PGBOUNCER_PORT',
  'S3_ENDPOINT',
];

const toFullName = (name: string): string => `${NAMESPACE}/${name}`;

/** An app that exists keeps its image. */
function addOwnApps(call: Call): void {
  for (const [index, name] of listInput(call, 'APPS').map(toFullName).entries()) {
    const read = (input: string) => listInput(call, input)[index] ?? '';
    if (getApps(call.world).has(name)) continue;
    addApp(call.world, name, {
      wanted: Number(/"replicas":(\d+)/.exec(read('MANIFESTS'))?.[1]),
      urls: { [`https://${read('APP_HOSTS')}/`]: '200' },
      ...(read('IMAGES') !== '' && { image: read('IMAGES') }),
    });
  }
}

/** Adds to what a script changes, if it changes anything. */
function andThen(result: ScriptResult, change: () => void): ScriptResult {
  if (result.onEnd === undefined) return result;
  const onEnd = () => {
    result.onEnd?.();
    change();
  };
  return { ...result, onEnd };
}

/** The manifests are in the cluster, whichever host applied them. */
const isApplied = ({ world }: Call): boolean => [...world.values()].some((host) => host.deployed.has(DEPLOY));

function deployApps(call: Call): ScriptResult {
  const apps = listInput(call, 'APPS');
  const manifest = (name: string): ChangeLine => ['manifest', name, contentHash(call.host, name)];
  const performance = deployment(call, [
    { text: 'writing the configuration', changes: [manifest('back-ends'), manifest('credentials')] },
    ...apps.map((name) => ({ text: `rolling out ${name}`, changes: [manifest(name)] })),
  ]);
  return andThen(performance, () => addOwnApps(call));
}

function describeApp({ world }: Call, name: string): [string, string][] {
  const app = getApps(world).get(toFullName(name));
  const pods = app?.wanted ?? 0;
  const state = `wanted=${pods},ready=${pods},nodes=${Math.min(pods, 2)},complete=yes`;
  return [
    [`deployment.${name}`, app === undefined ? 'none' : `${state},image=${app.image}`],
    [`endpoints.${name}`, `ready=${pods}`],
  ];
}

function statusApps(call: Call): ScriptResult {
  const apps = listInput(call, 'APPS');
  const isUp = isApplied(call);
  const names = [...listInput(call, 'WORKERS'), ...listInput(call, 'BALANCERS')].map((via) => via.replace(/=.*/, ''));
  const requests = names.flatMap((via) =>
    apps.map((app): [string, string] => [`request.${via}.${app}`, isUp ? '200' : 'absent']),
  );
  if (!hasApi(call)) return facts([['api', 'stopped'], ...requests]);
  const { lines } = facts([
    ['api', 'answers'],
    ...apps.flatMap((app) => describeApp(call, app)),
    ['own.configuration', isUp ? BACK_ENDS.join(',') : 'none'],
    ['own.secret', isUp ? 'APP_PASSWORD,REDIS_PASSWORD,SESSION_KEY' : 'none'],
    ...requests,
  ]);
  return { lines: [...lines, ...describeCluster(call.world)], exitCode: 0 };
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
  const apps = listInput(call, 'APPS').toSorted();
  const kinds = ['ingress', 'poddisruptionbudget', 'deployment', 'service'];
  const objects = kinds.flatMap((kind) => apps.map((app) => `${kind}/${app}`));
  const changes = [...objects, 'configmap/back-ends', 'secret/credentials'].map((name) => `object ${name} deleted`);
  return andThen(simulateRemoval(DEPLOY, changes)(call), () => {
    for (const name of apps) getApps(call.world).delete(toFullName(name));
  });
}

/** Simulates the scripts of the apps module. */
export const APPS_SCRIPTS: Readonly<Record<string, (call: Call) => ScriptResult>> = {
  [DEPLOY]: deployApps,
  'apps/status-apps.sh': statusApps,
  'apps/status-app.sh': onApp(statusApp),
  'apps/status-logs.sh': onApp(statusLogs),
  'apps/release-app.sh': onApp(releaseApp),
  'apps/recover-app.sh': onApp(recoverApp),
  'apps/test-apps.sh': testApps,
  'apps/drill-apps.sh': drillApps,
  'apps/uncordon-worker.sh': ({ mode }) => ({
    lines: mode === 'check' ? ['::change node worker uncordoned if it is drained; pods move back to it'] : [],
    exitCode: 0,
  }),
  'apps/remove-apps.sh': removeApps,
};
