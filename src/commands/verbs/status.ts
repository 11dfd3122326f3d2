import { hostNamed } from '../../inventory/index.ts';
import { listCheckedHosts, hostsOfModule, type Module } from '../../modules/contract/module.ts';
import { summarizePlatform } from '../../presenters/platform.ts';
import { HOST, MODULE, optional, SOURCE } from '../grammar/parameters.ts';
import { planWithSource } from '../planning/backups.ts';
import { planDisk, planHostStatus } from '../planning/host-status.ts';
import { authorise, type RequestContext } from '../policy/request-context.ts';
import { mayRun, type AccessRequest, type Actor } from '../policy/rules.ts';
import type { Policy } from '../policy/schema.ts';
import { prepareAppRead } from './apps.ts';
import { mayStart, preparePlanned } from './planned-verb.ts';
import { verb, type Permitted } from './verb.ts';

/** A `status` request for each module whose state the actor may see. */
export function statusRequests(
  policy: Policy,
  actor: Actor,
  { modules, inventory }: Pick<RequestContext, 'modules' | 'inventory'>,
): (AccessRequest & { module: string })[] {
  const requestOn = (module: Module) => ({
    verb: 'status',
    module: module.name,
    targets: hostsOfModule(module, inventory),
  });
  return modules.map(requestOn).filter((request) => mayRun(policy, actor, request).isAllowed);
}

/** The modules that the person may see, with the monitor's latest results. Contacts no host. */
function preparePlatform(context: RequestContext): Permitted {
  const { engine, inventory } = context;
  const visible = statusRequests(context.policy, context.actor, context);
  const wholePlatform = { verb: 'status', module: '', targets: [] };
  const granted = authorise(context, visible.length > 0 ? visible : [wholePlatform], 'see the status of the platform');
  return {
    ...granted,
    async run() {
      const [latestResults, monitored] = await Promise.all([engine.alerts.latestResults(), engine.alerts.monitored()]);
      const modules = context.modules
        .filter(({ name }) => visible.some(({ module }) => module === name))
        .map((module) => ({ ...module, hosts: listCheckedHosts(module, inventory) }));
      const now = new Date(engine.nowMs()).toISOString();
      return { kind: 'platform', platform: summarizePlatform({ now, modules, latestResults, monitored }) };
    },
  };
}

export const status = verb({
  name: 'status',
  summary: 'Check a module, host or app, or the platform',
  risk: 'none',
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
  prepare(context, { module, source }, text) {
    if (module === '') return preparePlatform(context);
    const isModule = source !== '' || context.modules.some(({ name }) => name === module);
    const isApp = !isModule && hostNamed(context.inventory, module) === undefined;
    if (isApp) return prepareAppRead(context, 'status', module);
    const planned = isModule
      ? planWithSource({ verb: 'status', module, source }, context)
      : planHostStatus(module, context, (plan) => mayStart(context, plan));
    return preparePlanned(context, { planned, text, what: `check ${module}` });
  },
});

export const disk = verb({
  name: 'disk',
  summary: 'List the fullest disks',
  risk: 'none',
  // It shows no more than `status base` finds.
  policy: [],
  readsAs: 'status',
  parameters: { host: optional(HOST) },
  examples: ['disk', 'disk minio-02'],
  prepare: (context, { host }, text) =>
    preparePlanned(context, { planned: planDisk(host), text, what: `check the disks of ${host || 'all hosts'}` }),
});
