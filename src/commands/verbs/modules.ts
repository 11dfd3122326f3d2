import { usageError } from '../../core/errors.ts';
import { BACKUP } from '../../modules/backup/index.ts';
import { ADOPTION } from '../../presenters/run/adoption.ts';
import { backupResult } from '../../presenters/run/backup-result.ts';
import { checklistMessage } from '../../presenters/run/checklist-message.ts';
import { buildChecklist } from '../../presenters/run/checklist.ts';
import { drillReport, failoverReport } from '../../presenters/run/failover-result.ts';
import { upToDate } from '../../presenters/run/messages.ts';
import type { Presenter, RunView } from '../../presenters/run/view.ts';
import { changeVerb, wordsFor } from '../define/run-verbs.ts';
import { mayStart } from '../define/start-run.ts';
import {
  ALL_PACKAGES,
  BREAK_GLASS_FLAGS,
  MODULE,
  MODULE_HOST_OR_ALL,
  MODULE_OR_ALL,
  optional,
  shown,
  SOURCE,
} from '../grammar/parameters.ts';
import { ALL, type Flag } from '../grammar/spec.ts';
import { planAdoptAll } from '../planning/adopt-all.ts';
import { planWithSource } from '../planning/backups.ts';
import { planRequest, type Command, type ModuleRequest, type PlanSources, type Traits } from '../planning/plan.ts';
import { planUpdate } from '../planning/rolling.ts';
import { authorise } from '../policy/request-context.ts';
import { onAnyModule } from '../policy/rules.ts';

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

/** Plans the module's operation that is named like the command. */
function planOperation(args: Omit<ModuleRequest, 'verb'>, sources: PlanSources, { verb }: Command, traits?: Traits) {
  return planRequest({ ...args, verb }, sources, traits);
}

const DEPLOY: Presenter & { traits: Traits } = {
  traits: { isInstallation: true },
  words: wordsFor('deploy of', 'Deploying', 'Deployed', 'Deploy'),
  unchanged: upToDate,
  done: (run) => (run.plan.module === BACKUP ? backupResult(run) : undefined),
};

/** For a command that has done its job even if it has changed nothing. */
const sayDone = ({ words }: RunView): string => words.done;

export const plan = changeVerb({
  name: 'plan',
  section: 'change',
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
    if (extra !== undefined) throw usageError(`Unexpected argument ${shown(extra)}.`, 'Leave it out.');
    if (module !== 'update') return planRequest({ verb: 'plan', module, prune }, sources, DEPLOY.traits);
    if (args.target === '') {
      throw usageError(`\`plan update\` needs ${MODULE_HOST_OR_ALL.summary}.`, 'Try `plan update all`.');
    }
    return { ...planUpdate(args, sources), previewOnly: true };
  },
  // A run of `plan` is stored as a preview of `deploy` or `update`, so the presenter of the stored command shows the run.
  ...DEPLOY,
});

export const deploy = changeVerb({
  name: 'deploy',
  section: 'change',
  summary: 'Install or reconfigure a module',
  risk: 'disruptive',
  parameters: { module: MODULE_OR_ALL },
  flags: { prune: PRUNE, override: OVERRIDE, ...BREAK_GLASS_FLAGS },
  examples: ['deploy redis', 'deploy all', 'deploy redis --override NTP is being moved'],
  plan: planOperation,
  ...DEPLOY,
});

export const repair = changeVerb({
  name: 'repair',
  section: 'fix',
  summary: 'Run the repair that a failed check names',
  risk: 'destructive',
  parameters: {
    module: MODULE,
    target: optional({ name: 'host|slot', kind: 'word', takesHost: true, summary: 'a node or a replication slot' }),
  },
  flags: BREAK_GLASS_FLAGS,
  examples: ['repair redis', 'repair redis redis-01', 'repair postgresql old_backup'],
  plan: planOperation,
  traits: { isRefusable: true },
  words: wordsFor('repair of', 'Repairing', 'Repaired', 'Repair'),
  unchanged: upToDate,
  retry: (run) => ({ id: 'status', value: run.plan.module, label: 'Check again' }),
});

export const failover = changeVerb({
  name: 'failover',
  section: 'fix',
  summary: 'Fail over to a replica',
  risk: 'destructive',
  parameters: { module: MODULE },
  flags: { emergency: EMERGENCY, ...BREAK_GLASS_FLAGS },
  examples: [
    'failover redis',
    'failover redis --break-glass redis-01 is dying and nobody else is awake',
    'failover postgresql --emergency db-master-01',
  ],
  plan: planOperation,
  traits: { isRefusable: true },
  words: wordsFor('failover of', 'Failing over', 'Failed over', 'Fail over'),
  report: failoverReport,
});

export const drill = changeVerb({
  name: 'drill',
  section: 'test',
  summary: 'Kill the primary to test failover',
  risk: 'disruptive',
  parameters: { module: MODULE },
  examples: ['drill redis'],
  plan: planOperation,
  traits: { isRefusable: true },
  words: wordsFor('failover drill of', 'Testing failover of', 'Tested failover of', 'Kill the primary of'),
  report: drillReport,
});

const VALIDATION: Presenter = {
  words: wordsFor('validation of', 'Validating', 'Validated', 'Validate'),
  unchanged: sayDone,
};

const CHECKLIST: Presenter = {
  ...VALIDATION,
  checklist: buildChecklist,
  answer: (run) => checklistMessage(buildChecklist(run)),
};

const RESTORE_TEST: Presenter = {
  words: (what) => ({
    noun: `restore test of ${what}`,
    doing: `Testing the restore of ${what}`,
    done: `Restore test of ${what} passed`,
    start: `Test the restore of ${what}`,
  }),
  done: backupResult,
};

export const validate = changeVerb({
  name: 'validate',
  section: 'test',
  summary: 'Test a module, or run the platform checklist',
  risk: 'safe',
  readsAs: 'status',
  parameters: { module: optional(MODULE), source: optional(SOURCE) },
  examples: ['validate', 'validate redis', 'validate backup postgresql'],
  plan: ({ module, source }, sources) => planWithSource({ verb: 'validate', module, source }, sources),
  ...VALIDATION,
  variant: ({ module }) => (module === '' ? CHECKLIST : module === BACKUP ? RESTORE_TEST : undefined),
});

const UNDO_ADOPTION: Presenter = {
  ...ADOPTION,
  words: wordsFor(
    'request to forget the adoption of',
    'Forgetting the adoption of',
    'Forgot the adoption of',
    'Forget the adoption of',
  ),
};

export const adopt = changeVerb({
  name: 'adopt',
  section: 'setup',
  summary: 'Take over a service that already runs',
  risk: 'disruptive',
  parameters: { module: MODULE_OR_ALL },
  flags: { undo: { kind: 'switch', summary: 'forget the adoption; the service keeps running' } },
  examples: ['adopt all', 'adopt redis', 'adopt redis --undo'],
  async plan({ module, undo }, context, ...rest) {
    if (module !== ALL) return planOperation({ module, undo }, context, ...rest);
    if (undo) throw usageError('`--undo` takes one module at a time.', 'Name it: `adopt <module> --undo`.');
    authorise(context, [onAnyModule('adopt')], 'adopt modules');
    const names = context.modules.map(({ name }) => name);
    const management = await Promise.all(names.map((name) => context.engine.management(name)));
    const managed = names.filter((_, at) => management[at] !== 'unmanaged');
    return planAdoptAll({ ...context, managed, isAllowed: (one) => mayStart(context, one) });
  },
  traits: { isRefusable: true },
  words: wordsFor('adoption of', 'Adopting', 'Adopted', 'Adopt'),
  ...ADOPTION,
  variant: ({ steps }) => (steps.some((step) => step.kind === 'adopt' && step.isUndo) ? UNDO_ADOPTION : undefined),
});

export const migrate = changeVerb({
  name: 'migrate',
  section: 'setup',
  summary: 'Move PostgreSQL from RAFT to etcd',
  risk: 'disruptive',
  parameters: { module: MODULE },
  flags: BREAK_GLASS_FLAGS,
  examples: ['migrate postgresql'],
  plan: planOperation,
  traits: { isInstallation: true },
  words: wordsFor('migration of', 'Migrating', 'Migrated', 'Migrate'),
  unchanged: upToDate,
  report: failoverReport,
});

export const remove = changeVerb({
  name: 'remove',
  section: 'setup',
  summary: 'Uninstall a module',
  risk: 'destructive',
  parameters: { module: MODULE },
  flags: BREAK_GLASS_FLAGS,
  examples: ['remove redis'],
  plan: planOperation,
  words: wordsFor('removal of', 'Removing', 'Removed', 'Remove'),
  unchanged: sayDone,
  // Only an assistant's proposal can wait for approval with nothing to remove.
  request: ({ plan: { subject }, approval }) =>
    approval?.changes.length === 0
      ? { lines: [[`Nothing is left of ${subject}. It would count as removed, and no longer alert.`]] }
      : {},
});
