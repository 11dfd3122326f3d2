import { listedHosts, select } from '../../inventory/index.ts';
import { HOST_KEYS } from '../../presenters/run/host-keys.ts';
import { rollingReport, upToDate } from '../../presenters/run/messages.ts';
import { scriptResults } from '../../presenters/run/results.ts';
import { changeVerb, wordsFor } from '../define/run-verbs.ts';
import { verb } from '../define/verb.ts';
import { parseFilter } from '../grammar/arguments.ts';
import { ALL_PACKAGES, BREAK_GLASS_FLAGS, HOST, MODULE_HOST_OR_ALL } from '../grammar/parameters.ts';
import type { Flag } from '../grammar/spec.ts';
import { planEnroll } from '../planning/plan.ts';
import { planReboot } from '../planning/reboot.ts';
import { planUpdate } from '../planning/rolling.ts';
import { authorise } from '../policy/request-context.ts';
import { onAnyModule } from '../policy/rules.ts';

const HARD = {
  kind: 'switch',
  summary: 'hard-reset a host that hangs, or start one that is off; destructive, as unsaved data is lost',
} as const satisfies Flag;

export const inventory = verb({
  name: 'inventory',
  section: 'setup',
  summary: 'List hosts',
  risk: 'none',
  parameters: {
    filter: {
      name: 'role=..|subrole=..|stack=..|host',
      kind: 'filter',
      isOptional: true,
      summary: 'only matching hosts',
    },
  },
  examples: ['inventory', 'inventory role=db', 'inventory stack=haproxy', 'inventory redis-01'],
  prepare(context, { filter }, text) {
    const hosts = select({ hosts: listedHosts(context.inventory) }, parseFilter(filter));
    const unmanaged = hosts.filter((host) => !context.inventory.hosts.includes(host)).map(({ name }) => name);
    return {
      ...authorise(context, [onAnyModule('inventory')], 'list hosts'),
      run: () => ({ kind: 'inventory', title: text, hosts, unmanaged }),
    };
  },
});

export const enroll = changeVerb({
  name: 'enroll',
  section: 'setup',
  summary: 'Trust the SSH key of a new host, or of all',
  risk: 'disruptive',
  parameters: { host: { ...HOST, name: 'host|all', takesAll: true, summary: 'the name of a host, or all' } },
  flags: BREAK_GLASS_FLAGS,
  examples: ['enroll redis-03', 'enroll all'],
  plan: ({ host }, sources) => planEnroll(host, sources),
  words: wordsFor('enrollment of', 'Enrolling', 'Enrolled', 'Enroll'),
  unchanged: upToDate,
  ...HOST_KEYS,
});

const HARD_REBOOT = 'reboot --hard';

const RESET = { words: wordsFor('hard reset of', 'Hard-resetting', 'Hard-reset', 'Hard-reset') };

export const reboot = changeVerb({
  name: 'reboot',
  section: 'fix',
  summary: 'Reboot a host and check that it recovers',
  risk: 'disruptive',
  policy: ['reboot', HARD_REBOOT].map((name) => ({ name, grantedBy: 'rules', approval: 'by risk' })),
  parameters: { host: HOST },
  flags: { hard: HARD, ...BREAK_GLASS_FLAGS },
  examples: ['reboot redis-02', 'reboot redis-02 --hard'],
  plan: ({ host, hard }, sources) => planReboot({ host, isHard: hard === true }, sources),
  words: wordsFor('reboot of', 'Rebooting', 'Rebooted', 'Reboot'),
  variant: (plan) => (plan.verb === HARD_REBOOT ? RESET : undefined),
});

export const update = changeVerb({
  name: 'update',
  section: 'change',
  summary: 'Install security updates, node by node',
  risk: 'disruptive',
  parameters: { target: MODULE_HOST_OR_ALL },
  flags: { 'all-packages': ALL_PACKAGES, ...BREAK_GLASS_FLAGS },
  examples: ['update all', 'update redis', 'update redis-02 --all-packages'],
  plan: planUpdate,
  words: wordsFor('update of', 'Updating', 'Updated', 'Update'),
  results: scriptResults,
  report: (run) =>
    rollingReport(run, {
      nothingToDo: 'Nothing to update',
      done: (hosts) => `Updated ${hosts}`,
      retry: 'Update the rest',
    }),
});
