import type { ReleaseRequest } from '../../../src/modules/apps/app-steps.ts';
import { nameVersion, Release, splitImage, splitName } from '../../../src/modules/contract/apps.ts';
import { refuse, textInput, type Call, type ScriptResult } from '../world.ts';
import { formatLog, namePod, pinImage, type App } from './cluster.ts';

const CRASHING_TAG = '2.0';

/** Every repository has them. */
const TAGS = ['1.8', '1.9', CRASHING_TAG];

const CRASH = ['Error: column "currency" of relation "orders" does not exist', '    at prepare (/app/orders.js:41:11)'];

const readRelease = (call: Call): Release => Release.parse(JSON.parse(textInput(call, 'RELEASE')));

function findRefusal(app: App, { verb, tag = '', container, from }: ReleaseRequest): ScriptResult | undefined {
  const { name } = splitName(app.name);
  const current = splitImage(app.image);
  if (app.kind === 'CronJob') {
    return verb === 'restart'
      ? refuse(`${name} is a CronJob: each of its runs starts a new pod.`, `Type \`status ${app.name}\`.`)
      : refuse(`${name} is a CronJob, and KeyBuzz only releases Deployments.`, 'Change its manifest instead.');
  }
  if (verb !== 'restart' && app.helmRelease !== undefined) {
    return refuse(`Helm manages ${name} (release ${app.helmRelease}).`, `Run helm upgrade ${app.helmRelease}.`);
  }
  if (container !== undefined && container !== name) {
    return refuse(`${name} has no container ${container}.`, `Add \`--container\` with one of \`${name}\`.`);
  }
  if (from !== undefined && from !== current.tag && !current.digest.startsWith(`sha256:${from}`)) {
    return refuse(`${name} runs ${current.tag} now.`, `Type \`status ${app.name}\` to see its releases.`);
  }
  if (verb === 'rollback' && app.previous === undefined) {
    return refuse(`KeyBuzz has no release of ${name} to go back from.`, `Type \`release ${app.name} <tag>\`.`);
  }
  if (verb !== 'release' || TAGS.includes(tag)) return undefined;
  return refuse(`${name} has no tag ${tag}.`, `The simulated registry has ${TAGS.join(', ')}.`);
}

function formatChange({ app, container, from, to }: Release): string {
  const describe = (image: string) => `${nameVersion(image)} (${splitImage(image).digest})`;
  const detail = `container ${container} from ${describe(from)} to ${describe(to)}`;
  return `::change app ${app} ${from === to ? 'all pods are replaced' : detail}`;
}

function plan({ name, image, previous = image, wanted, urls }: App, { verb, tag = '' }: ReleaseRequest): ScriptResult {
  const to = { release: pinImage(`${splitImage(image).repository}:${tag}`), rollback: previous, restart: image }[verb];
  const release: Release = {
    app: name,
    resource: 'deployments',
    container: splitName(name).name,
    current: image,
    from: image,
    fallback: image,
    to,
    isRunning: verb !== 'restart' && to === image,
    applier: '',
    namesakes: [],
    pods: wanted,
    urls,
    warnings: [
      ...(wanted === 1 ? ['It has only one pod.'] : []),
      ...(Object.keys(urls).length === 0 ? ['No Ingress routes to it, so only its pods are watched.'] : []),
    ],
  };
  const changes = release.isRunning ? [] : [formatChange(release)];
  return { lines: [`::fact release ${JSON.stringify(release)}`, ...changes], exitCode: 0 };
}

function rollOut(app: App, release: Release): ScriptResult {
  const { from, to, fallback, pods, urls } = release;
  // Not in `onEnd`: the new image stays in the cluster when this master is lost.
  app.image = to;
  const awaitPod = (ready: number) => [`::progress ${ready}/${pods} ${ready} of ${pods} new pods ready`, 1_500];
  const requests = Object.keys(urls).map(() => '::check requests pass 0/24 All 24 test requests succeeded');
  if (nameVersion(to) === CRASHING_TAG) {
    const pod = namePod(app, 0);
    const failure = refuse(`${pod} keeps crashing (exit code 1).`, 'Fix that, then try again.');
    const lines = [formatChange(release), ...awaitPod(0), ...formatLog(app, pod, CRASH), ...failure.lines, ...requests];
    return { lines, exitCode: 1, onEnd: () => void (app.image = fallback) };
  }
  const onEnd = () => {
    const since = app.releases.get(to) ?? new Date().toISOString();
    app.releases.delete(to);
    app.releases.set(to, since);
    app.isCrashing = false;
    if (from !== to) app.previous = from;
  };
  const progress = Array.from({ length: pods + 1 }, (_, ready) => awaitPod(ready)).flat();
  return { lines: [formatChange(release), ...progress, ...requests], exitCode: 0, onEnd };
}

export function releaseApp(app: App, call: Call): ScriptResult {
  if (call.mode === 'apply') return rollOut(app, readRelease(call));
  const request = JSON.parse(textInput(call, 'REQUEST')) as ReleaseRequest;
  return findRefusal(app, request) ?? plan(app, request);
}

export function recoverApp(app: App, call: Call): ScriptResult {
  if (call.mode !== 'apply') return { lines: [], exitCode: 0 };
  const { fallback } = readRelease(call);
  const lines = [`::fact version ${nameVersion(fallback)}`, 500, '::fact outcome restored'];
  return { lines, exitCode: 0, onEnd: () => void (app.image = fallback) };
}
