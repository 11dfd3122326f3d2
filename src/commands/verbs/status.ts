import { listCheckedHosts, hostsOfModule, type Module } from '../../modules/contract/module.ts';
import { summarizePlatform } from '../../presenters/platform.ts';
import { MODULE, optional, SOURCE } from '../grammar/parameters.ts';
import { planWithSource } from '../planning/backups.ts';
import { authorise, type RequestContext } from '../policy/request-context.ts';
import { mayRun, type AccessRequest, type Actor } from '../policy/rules.ts';
import type { Policy } from '../policy/schema.ts';
import { prepareAppRead } from './apps.ts';
import { preparePlanned } from './planned-verb.ts';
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
  summary: 'Check a module, an app or the whole platform',
  risk: 'none',
  parameters: { module: optional({ ...MODULE, name: 'module|app', takesApp: true }), source: optional(SOURCE) },
  examples: ['status', 'status redis', 'status backup', 'status shop/api'],
  prepare(context, { module, source }, text) {
    if (module === '') return preparePlatform(context);
    const isApp = !context.modules.some(({ name }) => name === module);
    if (isApp && source === '') return prepareAppRead(context, 'status', module);
    const planned = planWithSource({ verb: 'status', module, source }, context);
    return preparePlanned(context, { planned, text, what: `check ${module}` });
  },
});
