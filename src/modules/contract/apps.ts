import * as z from 'zod';

// What the scripts of the module `apps` report. The full name of an app or pod is `namespace/name`.

export const APPS_MODULE = 'apps';

/** Where the apps of platform.yaml run. */
export const OWN_NAMESPACE = 'keybuzz';

/** A Deployment, StatefulSet, DaemonSet or CronJob. */
export const AppSummary = z.object({
  name: z.string(),
  kind: z.string(),
  /** Numbers of pods. */
  ready: z.number(),
  wanted: z.number(),
  /** The one that is named like the app, or else the first. */
  container: z.string(),
  /** By container. */
  images: z.record(z.string(), z.string()),
  restarts: z.number(),
  /** "Helm (release shop)"; empty without one. */
  owner: z.string(),
  /** Of a CronJob, or `suspended`; empty for other kinds. */
  schedule: z.string(),
  /** Why a CronJob's last run failed, or why pods can't be created; else empty. */
  failure: z.string(),
});
export type AppSummary = z.infer<typeof AppSummary>;

export const Pod = z.object({
  name: z.string(),
  /** Empty until it is scheduled. */
  node: z.string(),
  isReady: z.boolean(),
  /** It has 3 restarts, the last in the past 10 min. */
  isCrashing: z.boolean(),
  /** Why it doesn't run; empty if it does. */
  reason: z.string(),
  /** How a container last ended: "exit code 3"; empty if none has. */
  exit: z.string(),
  restarts: z.number(),
  unreadySeconds: z.number(),
});
export type Pod = z.infer<typeof Pod>;

/** By URL: its HTTP status, `none` without a response, or `absent` when no ingress accepts connections. */
const Statuses = z.record(z.string(), z.string());

export const AppDetails = AppSummary.extend({
  /** The first of `podCount`, the worst first. */
  pods: z.array(Pod),
  podCount: z.number(),
  urls: Statuses,
  /** The newest first, with the time at which each first ran. */
  releases: z.array(z.object({ image: z.string(), at: z.iso.datetime() })),
});
export type AppDetails = z.infer<typeof AppDetails>;

/** The name of an image. It is safe to write into YAML and commit messages. */
export const Image = z.string().regex(/^\w[\w.:/@-]{0,511}$/);
const Name = z.string().regex(/^[a-z0-9][a-z0-9./-]*$/);

/** What the preview of a release, rollback or restart has found. In a restart, all images are the same. */
export const Release = z.object({
  app: Name,
  /** The API's name for its kind. */
  resource: z.string(),
  container: Name,
  /** The image in its template. */
  current: Image,
  /** The version that is replaced, with its digest if that is known. */
  from: Image,
  to: Image,
  /** What to go back to: during a failing rollout, the image of the pods that still serve. */
  fallback: Image,
  /** It has the digest of `to` already. */
  isRunning: z.boolean(),
  /** Argo CD or Flux, if one of them applies its commits; else empty. */
  applier: z.string(),
  /** The other namespaces that have an app of its name. */
  namesakes: z.array(z.string()),
  pods: z.number(),
  urls: Statuses,
  /** Sentences. */
  warnings: z.array(z.string()),
  /** Its line in Git: the hash of the rest of its file, what it names now, and what it names after a failure. */
  git: z.object({ file: z.string(), hash: z.string(), current: z.string(), fallback: z.string() }).optional(),
});
export type Release = z.infer<typeof Release>;

/**
 * What a failed release has left. `restored`: the previous version runs. `unhealthy`: it is back, but lacks pods or fails requests.
 * `kept`: the new image is still there. `replaced`: somebody else has changed the app.
 */
export const Outcome = z.enum(['restored', 'unhealthy', 'kept', 'replaced']);
export type Outcome = z.infer<typeof Outcome>;

/** An image that a manifest in Git names. `namespace` is empty if it names none. */
export const ManifestImage = z.object({
  file: z.string(),
  kind: z.string(),
  namespace: z.string(),
  name: z.string(),
  container: z.string(),
  image: z.string(),
});
export type ManifestImage = z.infer<typeof ManifestImage>;

/** The parts of an image; `tag` and `digest` may be empty. */
export function splitImage(image: string): { repository: string; tag: string; digest: string } {
  const [, repository = '', tag = '', digest = ''] = /^([^@]*?)(?::([^:/@]+))?(?:@(.*))?$/s.exec(image) ?? [];
  return { repository, tag, digest };
}

/** What people call an image's version: its tag, or else the start of its digest. */
export function nameVersion(image: string): string {
  const { tag, digest } = splitImage(image);
  return tag || digest.slice(0, 19) || 'latest';
}

/** The parts of an app's name; `namespace` is undefined unless it is a full name. */
export function splitName(app: string): { namespace: string | undefined; name: string } {
  const [name = '', namespace] = app.split('/').reverse();
  return { namespace, name };
}

/** The logs among a script's facts: see `report_excerpts` in logs.py. */
export function readExcerpts(facts: Readonly<Record<string, string>>): { title: string; text: string }[] {
  const listBelow = (key: string): string[] => {
    const values: string[] = [];
    while (`${key}.${values.length}` in facts) values.push(facts[`${key}.${values.length}`] ?? '');
    return values;
  };
  return listBelow('log').map((title, index) => ({
    title,
    text: listBelow(`log.${index}`)
      .map((line) => line.slice(1))
      .join('\n'),
  }));
}
