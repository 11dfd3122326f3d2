import { hostNamed, type Inventory } from '../../inventory/index.ts';
import { listCheckedHosts, hostsOfModule, type Module } from '../../modules/contract/module.ts';
import { moduleAnswer, moduleChecks } from '../../presenters/answer-message.ts';
import { appMessage } from '../../presenters/app-messages.ts';
import { diskMessage } from '../../presenters/disk-message.ts';
import { hostMessage } from '../../presenters/host-message.ts';
import { summarizePlatform } from '../../presenters/platform.ts';
import { findDiskResult, listHostResults } from '../../presenters/run/host-checks.ts';
import { scriptResults } from '../../presenters/run/results.ts';
import { CHECK_WORDS, readVerb, type ReadPresenter } from '../define/run-verbs.ts';
import { mayStart } from '../define/start-run.ts';
import type { Permitted } from '../define/verb.ts';
import { HOST, MODULE, optional, SOURCE } from '../grammar/parameters.ts';
import { planWithSource } from '../planning/backups.ts';
import { planDisk, planHostStatus } from '../planning/host-status.ts';
import { authorise, type RequestContext, type Viewer } from '../policy/request-context.ts';
import { mayRun, onPlatform, type AccessRequest } from '../policy/rules.ts';
import { planReadOfApp } from './apps.ts';

function requestOnStatus(module: Module, inventory: Inventory): AccessRequest {
  return { verb: 'status', module: module.name, targets: hostsOfModule(module, inventory) };
}

/** The modules whose state the person may see. */
export function listVisibleModules({ policy, actor, modules, inventory }: Viewer): Module[] {
  return modules.filter((module) => mayRun(policy, actor, requestOnStatus(module, inventory)).isAllowed);
}

/** The modules that the person may see, with the monitor's latest results. Contacts no host. */
function preparePlatform(context: RequestContext): Permitted {
  const { engine, inventory } = context;
  const visible = listVisibleModules(context);
  const requests = visible.map((module) => requestOnStatus(module, inventory));
  const granted = authorise(
    context,
    visible.length > 0 ? requests : [onPlatform('status')],
    'see the status of the platform',
  );
  return {
    ...granted,
    async run() {
      const [latestResults, monitored] = await Promise.all([engine.alerts.latestResults(), engine.alerts.monitored()]);
      const modules = visible.map((module) => ({ ...module, hosts: listCheckedHosts(module, inventory) }));
      const now = new Date(engine.nowMs()).toISOString();
      return { kind: 'platform', platform: summarizePlatform({ now, modules, latestResults, monitored }) };
    },
  };
}

const HOST_STATUS: ReadPresenter = { words: CHECK_WORDS, answer: hostMessage, results: listHostResults };

const APP_STATUS: ReadPresenter = {
  words: CHECK_WORDS,
  answer: appMessage,
  failure: appMessage,
  results: scriptResults,
};

export const status = readVerb({
  name: 'status',
  section: 'inspect',
  summary: 'Check a module, host or app, or the platform',
  parameters: {
    module: optional({
      ...MODULE,
      name: 'module|host|app',
      summary: 'the name of a module, host or app',
      takesHost: true,
      takesApp: true,
    }),
    source: optional(SOURCE),
  },
  examples: ['status', 'status redis', 'status redis-01', 'status backup', 'status shop/api'],
  plan({ module, source }, context) {
    if (module === '') return preparePlatform(context);
    const isModule = source !== '' || context.modules.some(({ name }) => name === module);
    const isApp = !isModule && hostNamed(context.inventory, module) === undefined;
    if (isApp) return planReadOfApp(context, 'status', module);
    const planned = isModule
      ? planWithSource({ verb: 'status', module, source }, context)
      : planHostStatus(module, context, (plan) => mayStart(context, plan));
    return { ...planned, what: `check ${module}` };
  },
  answer: moduleAnswer,
  allChecks: moduleChecks,
  variant: ({ app, membership }) => (app === undefined ? membership && HOST_STATUS : APP_STATUS),
});

export const disk = readVerb({
  name: 'disk',
  section: 'inspect',
  summary: 'List the fullest disks',
  // The command needs no name of its own in the policy, because it shows no more than `status base`.
  policy: [],
  readsAs: 'status',
  parameters: { host: optional(HOST) },
  examples: ['disk', 'disk minio-02'],
  plan: ({ host }) => ({ ...planDisk(host), what: `check the disks of ${host || 'all hosts'}` }),
  words: () => CHECK_WORDS('the disks'),
  answer: diskMessage,
  results(run) {
    const result = findDiskResult(run);
    return result && [result];
  },
});
