import { BREAK_GLASS_FLAGS, HOST, optional } from '../grammar/parameters.ts';
import { planRestart, planServices } from '../planning/services.ts';
import { plannedVerb, preparePlanned } from './planned-verb.ts';
import { verb } from './verb.ts';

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

export const restart = plannedVerb({
  name: 'restart',
  summary: 'Restart a service, or start a stopped one',
  risk: 'disruptive',
  parameters: { host: HOST, service: { name: 'service', kind: 'word', summary: 'the name of a container or unit' } },
  flags: BREAK_GLASS_FLAGS,
  examples: ['restart redis-02 redis-sentinel'],
  plan: planRestart,
});
