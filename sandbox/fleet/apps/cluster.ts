import { sha256 } from '../../../src/core/hash.ts';
import { nameVersion, splitName, type AppSummary, type Pod } from '../../../src/modules/contract/apps.ts';
import { refuse, textInput, type Call, type ScriptResult, type World } from '../world.ts';

/** An app in the simulated cluster. Its one container has its name. */
export interface App {
  /** `namespace/name`. */
  name: string;
  kind: string;
  wanted: number;
  image: string;
  /** When each of its images first ran, the newest last. */
  releases: Map<string, string>;
  /** The image that the last release replaced. */
  previous?: string;
  urls: Record<string, string>;
  helmRelease?: string;
  schedule?: string;
  /** Its first pod crashes until it is replaced. */
  isCrashing?: boolean;
}

const DAY_MS = 86_400_000;

const clusters = new WeakMap<World, Map<string, App>>();

/** By full name. */
export function getApps(world: World): Map<string, App> {
  const apps = clusters.get(world) ?? new Map<string, App>();
  clusters.set(world, apps);
  return apps;
}

export const pinImage = (image: string): string => `${image}@sha256:${sha256(image)}`;

/** By default, a Deployment of 1.8 with two pods. */
export function addApp(world: World, name: string, rest: Partial<App> = {}): void {
  const image = rest.image ?? pinImage(`registry.example.com/${splitName(name).name}:1.8`);
  const releases = new Map([[image, new Date(Date.now() - DAY_MS).toISOString()]]);
  getApps(world).set(name, { name, kind: 'Deployment', wanted: 2, image, releases, urls: {}, ...rest });
}

/** Apps that someone else has deployed. */
export function addShop(world: World): void {
  addApp(world, 'shop/api', { wanted: 3, urls: { 'https://api.example.com/': '200' } });
  addApp(world, 'shop/mailer');
  addApp(world, 'shop/invoices', { kind: 'CronJob', wanted: 0, schedule: '0 3 * * *' });
  addApp(world, 'dev/api', { wanted: 1, urls: { 'https://api.dev.example.com/': '200' } });
  addApp(world, 'tools/metabase', { wanted: 1, image: 'metabase/metabase:v0.56.3', helmRelease: 'metabase' });
}

export function namePod({ name, image }: App, index: number): string {
  return `${splitName(name).name}-${sha256(name + image).slice(0, 9)}-${sha256(name + image + String(index)).slice(0, 5)}`;
}

const RUNNING = { isReady: true, isCrashing: false, reason: '', exit: '', restarts: 0, unreadySeconds: 0 };
const CRASHING = { isReady: false, isCrashing: true, reason: 'CrashLoopBackOff', exit: 'exit code 1', restarts: 4 };

export function listPods(app: App): Pod[] {
  return Array.from({ length: app.wanted }, (_, index) => ({
    name: app.name.replace(/[^/]+$/, namePod(app, index)),
    node: `k8s-worker-0${(index % 5) + 1}`,
    ...RUNNING,
    ...(app.isCrashing === true && index === 0 && CRASHING),
  }));
}

export function summarize(app: App): AppSummary {
  const { name, kind, wanted, image, helmRelease, schedule = '' } = app;
  const [container, pods] = [splitName(name).name, listPods(app)];
  return {
    name,
    kind,
    wanted,
    ready: pods.filter(({ isReady }) => isReady).length,
    container,
    images: { [container]: image },
    restarts: pods[0]?.restarts ?? 0,
    owner: helmRelease === undefined ? '' : `Helm (release ${helmRelease})`,
    schedule,
    failure: '',
  };
}

/** The log of an app's pod, as `report_excerpts` in logs.py prints it. */
export function formatLog(app: App, title: string, lastLines: string[], index = 0): string[] {
  const start = `Starting ${splitName(app.name).name} ${nameVersion(app.image)} (simulated fleet)`;
  const lines = [start, 'Connected to PostgreSQL', ...lastLines];
  return [`::fact log.${index} ${title}`, ...lines.map((line, number) => `::fact log.${index}.${number} |${line}`)];
}

export const hasApi = ({ host }: Call): boolean => host.deployed.has('k3s/deploy-server.sh') && !host.isKilled;

/** Plays a script on the app that was typed, or refuses like `find_app` in workloads.py. */
export function onApp(play: (app: App, call: Call) => ScriptResult): (call: Call) => ScriptResult {
  return (call) => {
    if (!hasApi(call)) return refuse('Kubernetes is not running.', 'Type `status k3s` to find the cause.', 75);
    const typed = textInput(call, 'APP');
    const found = [...getApps(call.world).values()].filter(({ name }) => [name, splitName(name).name].includes(typed));
    const [app] = found;
    if (app === undefined) return refuse(`Unknown app \`${typed}\`.`, 'Type `apps` to list them.');
    const names = found.map(({ name }) => `\`${name}\``).join(' or ');
    if (found.length > 1) return refuse(`Several namespaces have an app named ${typed}.`, `Use ${names}.`);
    const { namespace = '' } = splitName(app.name);
    if (['*', namespace].includes(textInput(call, 'APP_NAMESPACE'))) return play(app, call);
    return refuse(`${typed} is new in the namespace ${namespace}.`, `Use its full name, ${names}.`);
  };
}
