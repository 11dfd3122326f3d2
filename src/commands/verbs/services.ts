import { usageError } from '../../core/errors.ts';
import { hostNamed } from '../../inventory/index.ts';
import { isRolling } from '../../modules/contract/plan.ts';
import { moduleAnswer } from '../../presenters/answer-message.ts';
import { rollingReport } from '../../presenters/run/messages.ts';
import { rolloutLayout } from '../../presenters/run/release.ts';
import { scriptResults } from '../../presenters/run/results.ts';
import type { Presenter } from '../../presenters/run/view.ts';
import { changeVerb, readVerb, wordsFor } from '../define/run-verbs.ts';
import { BREAK_GLASS_FLAGS, HOST, optional, shown } from '../grammar/parameters.ts';
import { planRollingRestart } from '../planning/rolling.ts';
import { planRestart, planServices } from '../planning/services.ts';
import { planAppChange } from './apps.ts';

export const services = readVerb({
  name: 'services',
  section: 'inspect',
  summary: 'List what runs on a host, or on all',
  parameters: { host: optional(HOST) },
  examples: ['services', 'services redis-02'],
  plan: ({ host }, sources) => ({
    ...planServices(host, sources),
    what: `list the services of ${host || 'all hosts'}`,
  }),
  answer: moduleAnswer,
});

const RESTART: Presenter = {
  words: wordsFor('restart of', 'Restarting', 'Restarted', 'Restart'),
  // What was wrong on the host before is not the restart's fault. If anything gets worse, the run is paused.
  results: scriptResults,
};

const APP_RESTART: Presenter = { ...RESTART, ...rolloutLayout({ changesImage: false }) };

const ROLLING_RESTART: Presenter = {
  ...RESTART,
  report: (run) =>
    rollingReport(run, { nothingToDo: 'Nothing to restart', done: (hosts) => `${run.words.done} on ${hosts}` }),
};

export const restart = changeVerb({
  name: 'restart',
  section: 'fix',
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
      throw usageError(`Unknown host ${shown(target)}.`, `If it is an app, type \`restart ${target}\`.`);
    }
    if (service === '') {
      if (module !== undefined) return planRollingRestart(module, sources);
      const fix = `Type \`services ${target}\` to list them.`;
      throw usageError(`\`restart ${target}\` needs the name of a container or unit.`, fix);
    }
    if (isHost) return planRestart({ host: target, service }, sources);
    const fix = `Name the host of ${service}, or type \`restart ${target}\` for all nodes.`;
    throw usageError(`${target} is a module, not a host.`, fix);
  },
  ...RESTART,
  variant: (plan) => (plan.app === undefined ? (isRolling(plan) ? ROLLING_RESTART : undefined) : APP_RESTART),
});
