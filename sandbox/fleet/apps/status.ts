import type { AppDetails } from '../../../src/modules/contract/apps.ts';
import type { ScriptResult, World } from '../world.ts';
import { formatLog, getApps, listPods, namePod, summarize, type App } from './cluster.ts';

const CRASH = ["Error: EEXIST: file already exists, open '/tmp/spool.lock'", '    at openSpool (/app/spool.js:27:9)'];

/** As `report_list` in app_status.py prints it. */
function formatList(key: string, items: readonly object[]): string[] {
  return [...items.map((item, at) => `::fact ${key}.${at} ${JSON.stringify(item)}`), `::fact ${key} ${items.length}`];
}

/** What status-apps.sh prints about all namespaces. */
export function describeCluster(world: World): string[] {
  const apps = [...getApps(world).values()];
  const crashes = apps.flatMap((app) => listPods(app).flatMap((pod) => (pod.isCrashing ? { app, pod } : [])));
  const pods = crashes.map(({ app, pod }) => ({ ...pod, app: app.name }));
  const certificates = apps.flatMap(({ urls }) =>
    Object.keys(urls).map((url) => ({ host: new URL(url).host, state: 'covered', days: 64 })),
  );
  return [
    ...formatList('apps', apps.map(summarize)),
    ...formatList('pods', pods),
    ...formatList('certificates', certificates),
    ...crashes.flatMap(({ app, pod }, index) => formatLog(app, pod.name, CRASH, index)),
  ];
}

export function statusApp(app: App): ScriptResult {
  const { wanted, urls } = app;
  const releases = [...app.releases].reverse().map(([image, at]) => ({ image, at }));
  const details: AppDetails = { ...summarize(app), pods: listPods(app), podCount: wanted, urls, releases };
  if (app.kind === 'CronJob') {
    return {
      lines: [`::fact app ${JSON.stringify({ ...details, releases: [] })}`, '::check app pass 0/0'],
      exitCode: 0,
    };
  }
  const check = app.isCrashing
    ? `fail ${details.ready}/${wanted} ${namePod(app, 0)} keeps crashing (exit code 1)`
    : `pass ${wanted}/${wanted} ${wanted} of ${wanted} pods ready`;
  return { lines: [`::fact app ${JSON.stringify(details)}`, `::check app ${check}`], exitCode: 0 };
}

export function statusLogs(app: App): ScriptResult {
  const logs =
    app.kind === 'CronJob'
      ? [['Done in 41 s']]
      : listPods(app).map(({ isCrashing }) => (isCrashing ? CRASH : ['Ready on port 8080']));
  const lines = logs.flatMap((log, index) => formatLog(app, namePod(app, index), log, index));
  return { lines: [...lines, '::fact more-pods 0'], exitCode: 0 };
}
