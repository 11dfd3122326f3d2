import {
  ALL_PACKAGES,
  BREAK_GLASS_FLAGS,
  MODULE,
  MODULE_HOST_OR_ALL,
  MODULE_OR_ALL,
  optional,
  shown,
  SOURCE,
  usageError,
} from '../grammar/parameters.ts';
import { ALL, type Flag } from '../grammar/spec.ts';
import { planAdoptAll } from '../planning/adopt-all.ts';
import { planWithSource } from '../planning/backups.ts';
import { planRequest } from '../planning/plan.ts';
import { planUpdate } from '../planning/rolling.ts';
import { authorise } from '../policy/request-context.ts';
import { mayStart, plannedVerb } from './planned-verb.ts';
import type { Verb } from './verb.ts';

const PRUNE = {
  kind: 'switch',
  summary: "also remove what KeyBuzz didn't set up (lb); destructive",
} as const satisfies Flag;

const OVERRIDE = {
  kind: 'text',
  isForPeople: true,
  summary: 'ignore failed preflight checks; needs a reason, and always an approval',
  notWith: { name: 'break-glass', why: '`--override` always needs an approval: leave one of them out.' },
} as const satisfies Flag;

const EMERGENCY = {
  kind: 'host',
  summary: 'the host of a lost primary: power it off, then promote the most recent replica (postgresql)',
} as const satisfies Flag;

export const plan: Verb = plannedVerb({
  name: 'plan',
  summary: 'Show what a deploy or update would change',
  risk: 'none',
  parameters: {
    module: { ...MODULE_OR_ALL, name: `${MODULE_OR_ALL.name}|update`, choices: ['update'] },
    target: optional(MODULE_HOST_OR_ALL),
  },
  flags: { prune: PRUNE, 'all-packages': ALL_PACKAGES },
  examples: ['plan redis', 'plan all', 'plan update all'],
  plan({ module, prune, ...args }, sources) {
    const extra = module === 'update' ? prune && '--prune' : args.target || (args['all-packages'] && '--all-packages');
    if (extra !== undefined) throw usageError(`Unexpected argument ${shown(extra)}.`, plan, 'Leave it out.');
    if (module !== 'update') return planRequest({ verb: 'plan', module, prune }, sources);
    if (args.target === '') {
      throw usageError(`\`plan update\` needs ${MODULE_HOST_OR_ALL.summary}.`, plan, 'Try `plan update all`.');
    }
    return { ...planUpdate(args, sources), previewOnly: true };
  },
});

export const deploy = plannedVerb({
  name: 'deploy',
  summary: 'Install or reconfigure a module',
  risk: 'disruptive',
  parameters: { module: MODULE_OR_ALL },
  flags: { prune: PRUNE, override: OVERRIDE, ...BREAK_GLASS_FLAGS },
  examples: ['deploy redis', 'deploy all', 'deploy redis --override NTP is being moved'],
  plan: ({ module, prune, override }, sources) => planRequest({ verb: 'deploy', module, prune, override }, sources),
});

export const repair = plannedVerb({
  name: 'repair',
  summary: 'Run the repair that a failed check names',
  risk: 'destructive',
  parameters: {
    module: MODULE,
    target: optional({ name: 'host|slot', kind: 'word', takesHost: true, summary: 'a node or a replication slot' }),
  },
  flags: BREAK_GLASS_FLAGS,
  examples: ['repair redis', 'repair redis redis-01', 'repair postgresql old_backup'],
  plan: ({ module, target }, sources) => planRequest({ verb: 'repair', module, target }, sources),
});

export const failover = plannedVerb({
  name: 'failover',
  summary: 'Fail over to a replica',
  risk: 'destructive',
  parameters: { module: MODULE },
  flags: { emergency: EMERGENCY, ...BREAK_GLASS_FLAGS },
  examples: [
    'failover redis',
    'failover redis --break-glass redis-01 is dying and nobody else is awake',
    'failover postgresql --emergency db-master-01',
  ],
  plan: ({ module, emergency }, sources) => planRequest({ verb: 'failover', module, emergency }, sources),
});

export const drill = plannedVerb({
  name: 'drill',
  summary: 'Kill the primary to test failover',
  risk: 'disruptive',
  parameters: { module: MODULE },
  examples: ['drill redis'],
  plan: ({ module }, sources) => planRequest({ verb: 'drill', module }, sources),
});

export const validate = plannedVerb({
  name: 'validate',
  summary: 'Test a module, or run the platform checklist',
  risk: 'safe',
  readsAs: 'status',
  parameters: { module: optional(MODULE), source: optional(SOURCE) },
  examples: ['validate', 'validate redis', 'validate backup postgresql'],
  plan: ({ module, source }, sources) => planWithSource({ verb: 'validate', module, source }, sources),
});

export const adopt: Verb = plannedVerb({
  name: 'adopt',
  summary: 'Take over a service that already runs',
  risk: 'disruptive',
  parameters: { module: MODULE_OR_ALL },
  flags: { undo: { kind: 'switch', summary: 'forget the adoption; the service keeps running' } },
  examples: ['adopt all', 'adopt redis', 'adopt redis --undo'],
  async plan({ module, undo }, context) {
    if (module !== ALL) return planRequest({ verb: 'adopt', module, undo }, context);
    if (undo) throw usageError('`--undo` takes one module at a time.', adopt, 'Name it: `adopt <module> --undo`.');
    authorise(context, [{ verb: 'adopt', module: undefined, targets: [] }], 'adopt modules');
    const names = context.modules.map(({ name }) => name);
    const management = await Promise.all(names.map((name) => context.engine.management(name)));
    const managed = names.filter((_, at) => management[at] !== 'unmanaged');
    return planAdoptAll({ ...context, managed, isAllowed: (one) => mayStart(context, one) });
  },
});

export const migrate = plannedVerb({
  name: 'migrate',
  summary: 'Move PostgreSQL from RAFT to etcd',
  risk: 'disruptive',
  parameters: { module: MODULE },
  flags: BREAK_GLASS_FLAGS,
  examples: ['migrate postgresql'],
  plan: ({ module }, sources) => planRequest({ verb: 'migrate', module }, sources),
});

export const remove = plannedVerb({
  name: 'remove',
  summary: 'Uninstall a module',
  risk: 'destructive',
  parameters: { module: MODULE },
  flags: BREAK_GLASS_FLAGS,
  examples: ['remove redis'],
  plan: ({ module }, sources) => planRequest({ verb: 'remove', module }, sources),
});
