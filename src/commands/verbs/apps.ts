import { RefusedError } from '../../core/errors.ts';
import type { ReleaseRequest } from '../../modules/apps/app-steps.ts';
import { APPS_MODULE, nameVersion } from '../../modules/contract/apps.ts';
import { appsMessage } from '../../presenters/app-messages.ts';
import { offerRollback, rolloutLayout } from '../../presenters/run/release.ts';
import { changeVerb, readVerb, wordsFor } from '../define/run-verbs.ts';
import { BREAK_GLASS_FLAGS } from '../grammar/parameters.ts';
import type { Flag, Parameter } from '../grammar/spec.ts';
import { locateApp, planAppRead, planRelease } from '../planning/apps.ts';
import { planRequest, type PlannedRun } from '../planning/plan.ts';
import { authorise, type RequestContext } from '../policy/request-context.ts';
import { listRequests } from '../policy/run-rights.ts';

const APP: Parameter = { name: 'app', kind: 'app', summary: 'an app, such as api or shop/api' };

const CONTAINER = {
  kind: 'word',
  summary: 'one of several containers; default: the one that is named like the app',
} as const satisfies Flag;

/** Plans `status <app>` or `logs <app>`. */
export async function planReadOfApp(
  context: RequestContext,
  name: 'status' | 'logs',
  app: string,
): Promise<PlannedRun> {
  const planned = planAppRead(name, locateApp(app, await context.engine.knownNames(APPS_MODULE), false), context);
  return { ...planned, what: `${name === 'status' ? 'check' : 'read the logs of'} ${app}` };
}

/** Plans a release, rollback or restart. Throws RefusedError while the apps are neither deployed nor adopted. */
export async function planAppChange(
  context: RequestContext,
  app: string,
  request: ReleaseRequest,
): Promise<PlannedRun> {
  const { engine, policy } = context;
  const isNamespaceNeeded = policy.approvals.overrides.some(({ namespaces }) => namespaces !== undefined);
  const planned = planRelease(
    request,
    locateApp(app, await engine.knownNames(APPS_MODULE), isNamespaceNeeded),
    context,
  );
  if ((await engine.management(APPS_MODULE)) !== 'unmanaged') return planned;
  authorise(context, listRequests(planned), planned.plan.title);
  throw new RefusedError(`Can't change ${app}: the apps are not adopted yet.`, {
    code: 'KEYBUZZ_VERB_NOT_OFFERED',
    fix: 'Type `adopt apps` first. It changes nothing in the cluster.',
  });
}

export const apps = readVerb({
  name: 'apps',
  section: 'inspect',
  summary: 'List the apps of all namespaces',
  // The command needs no name of its own in the policy, because it shows no more than `status apps`.
  policy: [],
  readsAs: 'status',
  examples: ['apps'],
  plan: (_, sources, command) => ({
    plan: { ...planRequest({ verb: 'status', module: APPS_MODULE }, sources).plan, ...command },
    what: 'list the apps',
  }),
  words: wordsFor('list of the', 'Listing the', 'Listed the', 'List the'),
  answer: ({ steps }) => appsMessage(steps[0]?.checks ?? []),
});

export const release = changeVerb({
  name: 'release',
  section: 'change',
  summary: 'Release a new version of an app',
  risk: 'disruptive',
  parameters: { app: APP, tag: { name: 'tag', kind: 'tag', summary: 'the tag of an image, such as 1.9' } },
  flags: { container: CONTAINER, ...BREAK_GLASS_FLAGS },
  examples: ['release api 1.9', 'release shop/api 1.9 --container web'],
  plan: ({ app, tag, container }, context) => planAppChange(context, app, { verb: 'release', tag, container }),
  words: wordsFor('release of', 'Releasing', 'Released', 'Release'),
  ...rolloutLayout({ changesImage: true, offer: offerRollback }),
});

export const rollback = changeVerb({
  name: 'rollback',
  section: 'fix',
  summary: 'Go back to the previous version of an app',
  risk: 'disruptive',
  parameters: { app: APP },
  flags: {
    container: CONTAINER,
    from: { kind: 'word', summary: 'only while it runs this tag, or a digest that starts with these 12 digits' },
    ...BREAK_GLASS_FLAGS,
  },
  examples: ['rollback api', 'rollback shop/api --from 1.9'],
  plan: ({ app, container, from }, context) => planAppChange(context, app, { verb: 'rollback', container, from }),
  words: wordsFor('rollback of', 'Rolling back', 'Rolled back', 'Roll back'),
  infinitive: 'roll back',
  ...rolloutLayout({ changesImage: true, describeDone: ({ to }, done) => `${done} to ${nameVersion(to)}` }),
});
