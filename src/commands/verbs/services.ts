import { hostNamed } from '../../inventory/index.ts';
import { BREAK_GLASS_FLAGS, HOST, optional, shown, usageError } from '../grammar/parameters.ts';
import { planRollingRestart } from '../planning/rolling.ts';
import { planRestart, planServices } from '../planning/services.ts';
import { planAppChange } from './apps.ts';
import { plannedVerb, preparePlanned } from './planned-verb.ts';
import { verb, type Verb } from './verb.ts';

export const services = verb({
  name: 'services',
  summary: 'List what runs on a host, or on all',
  risk: 'none',
  parameters: { host: optional(HOST) },
  examples: ['services', 'services redis-02'],
  prepare(context, { host }, text) {
    const what = `list the services of ${host || 'all hosts'}`;
    return preparePlanned(context, { planned: planServices(host, context), text, what });
  },
});

export const restart: Verb = plannedVerb({
  name: 'restart',
  summary: 'Restart a service, an app or a whole module',
  risk: 'disruptive',
  parameters: {
    target: {
      name: 'module|host|app',
      kind: 'module',
      takesHost: true,
      takesApp: true,
      summary: 'the name of a module, host or app',
    },
    service: optional({ name: 'service', kind: 'word', summary: "the name of the host's container or unit" }),
  },
  flags: BREAK_GLASS_FLAGS,
  examples: ['restart redis-02 redis-sentinel', 'restart redis', 'restart shop/api'],
  plan({ target, service }, sources) {
    const module = sources.modules.find(({ name }) => name === target);
    const isHost = hostNamed(sources.inventory, target) !== undefined;
    if (module === undefined && !isHost) {
      if (service === '') return planAppChange(sources, target, { verb: 'restart' });
      throw usageError(`Unknown host ${shown(target)}.`, restart, `If it is an app, type \`restart ${target}\`.`);
    }
    if (service === '') {
      if (module !== undefined) return planRollingRestart(module, sources);
      const fix = `Type \`services ${target}\` to list them.`;
      throw usageError(`\`restart ${target}\` needs the name of a container or unit.`, restart, fix);
    }
    if (isHost) return planRestart({ host: target, service }, sources);
    const fix = `Name the host of ${service}, or type \`restart ${target}\` for all nodes.`;
    throw usageError(`${target} is a module, not a host.`, restart, fix);
  },
});
