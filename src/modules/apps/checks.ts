import { count, safeText } from '../../core/text.ts';
import { nameVersion, splitName, type AppSummary, type ManifestImage } from '../contract/apps.ts';
import { testEach, type Check } from '../shared/checks.ts';
import { cause, fail, unknown, warn, type Findings } from '../shared/findings.ts';
import { NAMESPACE } from './constants.ts';
import type { Certificate, State, TroubledPod } from './state.ts';

// The checks of every app in every namespace, whoever deployed it.

/** A pod that is not ready for this long is not just starting. */
const UNREADY_MINUTES_MAX = 5;

/** The end of a log, from the first master that could read it. */
function findLog({ excerpts }: State, title: string, app: string) {
  return { app, text: excerpts.find((one) => one.title === title && one.text !== '')?.text ?? '' };
}

function testPod(state: State, pod: TroubledPod): Findings {
  const { name, app, reason, exit } = pod;
  const minutes = Math.floor(pod.unreadySeconds / 60);
  const isOwn = state.apps.some((own) => app === `${NAMESPACE}/${own.name}`);
  const advice = {
    about: app || name,
    ...(app !== '' && { fix: `Type \`status ${app}\` for its pods and warnings.` }),
  };
  if (pod.isCrashing || reason === 'CrashLoopBackOff') {
    const text = `${name} keeps crashing (${exit})`;
    return pod.isCrashing || isOwn ? cause(text, { ...advice, log: findLog(state, name, app) }) : warn(text);
  }
  const isOverdue = minutes >= UNREADY_MINUTES_MAX;
  if (reason === '') return isOverdue && fail(`${name} has not been ready for ${minutes} min`, advice);
  // The pods of others may well wait for a node, or for an image that is still being pushed.
  const text = `${name} is not running: ${reason}`;
  return isOverdue || isOwn ? fail(text, advice) : warn(text);
}

const isCronJob = ({ kind }: AppSummary): boolean => kind === 'CronJob';

// kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle: Container states. The limits are our own choice.
const pods: Check<State> = {
  id: 'pods',
  title: 'Pods start and stay up',
  failure: 'An app pod does not start or stay up',
  criterion: `in every namespace, pods are created, are ready within ${UNREADY_MINUTES_MAX} min, and none has 3 restarts with the last in the past 10 min`,
  isBeyondDeploy: true,
  assess(state) {
    const { findings } = testEach(state.clusters, ({ facts }) => [
      facts.pods.map((pod) => testPod(state, pod)),
      facts.apps
        .filter((app) => app.failure !== '' && !isCronJob(app))
        .map(({ name, failure, ready, wanted }) => ({
          ...(ready < wanted ? fail : warn)(`${name} lacks pods: ${failure}`),
          about: name,
        })),
    ]);
    const sum = (pick: (app: AppSummary) => number) => (state.all ?? []).reduce((total, app) => total + pick(app), 0);
    return {
      findings,
      value: { ok: sum(({ ready, wanted }) => Math.min(ready, wanted)), of: sum(({ wanted }) => wanted) },
      passText: 'No pod has a problem',
      details: state.all && { apps: state.all },
    };
  },
};

// kubernetes.io/docs/reference/kubernetes-api/workload-resources/cron-job-v1: CronJobStatus.
const jobs: Check<State> = {
  id: 'jobs',
  title: 'CronJobs succeed',
  failure: 'A CronJob has failed',
  criterion: "the last due run of every CronJob that isn't suspended has succeeded",
  isBeyondDeploy: true,
  assess(state) {
    const { findings } = testEach(state.clusters, ({ facts }) =>
      facts.apps
        .filter((app) => isCronJob(app) && app.failure !== '')
        .map(({ name, failure }) =>
          fail(`The last run of ${name} failed (${failure})`, { about: name, log: findLog(state, name, name) }),
        ),
    );
    const all = state.all?.filter(isCronJob) ?? [];
    return {
      findings,
      value: { ok: all.filter(({ failure }) => failure === '').length, of: all.length },
      passText: 'No CronJob has failed',
    };
  },
};

/** cert-manager renews a certificate of 90 days when 30 are left. */
const CERTIFICATE_DAYS = { warn: 21, fail: 7 };

function testCertificate(certificate: Certificate): Findings {
  const { host, state } = certificate;
  if (state === 'absent') return unknown('No worker or load balancer accepts connections on port 443');
  if (!('days' in certificate)) return fail(`The ingress serves no certificate for ${host}`, { about: host });
  if (state === 'uncovered') {
    const fix = 'Put a certificate for that name into the Secret that its Ingress names.';
    return fail(`The certificate that the ingress serves doesn't cover ${host}`, { about: host, fix });
  }
  const { days } = certificate;
  const text = `The certificate of ${host} ${days < 0 ? 'has expired' : `expires in ${count(days, 'day')}`}`;
  if (days < CERTIFICATE_DAYS.fail)
    return fail(text, { about: host, fix: 'Renew it, or find out why its renewal fails.' });
  return days < CERTIFICATE_DAYS.warn && warn(text);
}

// kubernetes.io/docs/concepts/services-networking/ingress: TLS. The limits are our own choice.
const tls: Check<State> = {
  id: 'tls',
  title: 'No ingress certificate expires soon',
  failure: 'An ingress certificate is wrong or expires soon',
  criterion: `the certificate that the ingress serves for each host name covers it, and has ${CERTIFICATE_DAYS.warn} days left (fails below ${CERTIFICATE_DAYS.fail})`,
  isBeyondDeploy: true,
  upkeep: 'certificates',
  assess({ clusters }) {
    const { findings } = testEach(clusters, ({ facts }) => facts.certificates.map(testCertificate));
    const served = clusters.flatMap(({ known }) => known.certificates ?? []);
    const fewest = Math.min(...served.flatMap((one) => ('days' in one ? one.days : [])));
    return Number.isFinite(fewest)
      ? { findings, value: `${fewest}d`, passText: `The next one expires in ${count(fewest, 'day')}` }
      : { findings, value: '-', passText: 'No Ingress uses TLS' };
  },
};

/** The lines for an app. Those without a namespace count unless others name its own, or another app has its name. */
function listLines(app: AppSummary, all: readonly AppSummary[], images: readonly ManifestImage[]): ManifestImage[] {
  const { namespace, name } = splitName(app.name);
  const named = images.filter(
    (one) => one.kind === app.kind && one.name === name && Object.hasOwn(app.images, one.container),
  );
  const own = named.filter((one) => one.namespace === namespace);
  const hasNamesake = all.some((other) => other !== app && other.kind === app.kind && other.name.endsWith(`/${name}`));
  return own.length > 0 || hasNamesake ? own : named.filter((one) => one.namespace === '');
}

function testDrift({ name, images }: AppSummary, lines: readonly ManifestImage[]): Findings {
  // One warning for each container, however often the repository repeats its manifest.
  return Object.entries(images).map(([container, live]) => {
    const own = lines.filter((one) => one.container === container);
    if (own[0] === undefined || own.some((one) => one.image === live)) return [];
    const { file, image } = own[0];
    const show = nameVersion(live) === nameVersion(image) ? String : nameVersion;
    return warn(`${name} runs ${show(live)}, but ${safeText(file)} in Git names ${show(image)}`);
  });
}

// docs/apps.md: Through Git.
const drift: Check<State> = {
  id: 'drift',
  title: 'Apps run the image that Git names',
  failure: 'An app runs another image than Git names',
  criterion: 'with apps.git in platform.yaml, each app runs the image of its manifest there; otherwise a warning',
  isBeyondDeploy: true,
  assess({ platform, clusters, git, all = [] }) {
    const { images } = git;
    const { findings } = testEach(clusters, ({ facts: { apps } }) =>
      apps.map((app) => testDrift(app, listLines(app, apps, images ?? []))),
    );
    if (platform.git === undefined) {
      return { findings, value: '-', passText: 'Does not apply: platform.yaml has no apps.git' };
    }
    if (images === undefined) return { findings: [findings, unknown(git.problem)], value: 'unknown' };
    const compared = all.filter((app) => listLines(app, all, images).length > 0).length;
    return { findings, value: String(compared), passText: `Compared ${count(compared, 'app')} with Git` };
  },
};

export const CHECKS: Check<State>[] = [pods, jobs, tls, drift];
