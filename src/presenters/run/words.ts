import type { RunState } from '../../jobs/run/state.ts';
import { hasSeveralStages } from '../../modules/contract/plan.ts';

/** How people speak of a run: "Deploy of redis failed", "Deploying redis", "Deployed redis", "Deploy redis now?" */
export interface RunWords {
  /** Lower case: "deploy of redis". */
  noun: string;
  doing: string;
  done: string;
  /** A command: "Deploy redis". */
  start: string;
}

const WORDS: Readonly<Record<string, (what: string) => RunWords>> = {
  deploy: (what) => words(`deploy of ${what}`, `Deploying ${what}`, `Deployed ${what}`, `Deploy ${what}`),
  failover: (what) => words(`failover of ${what}`, `Failing over ${what}`, `Failed over ${what}`, `Fail over ${what}`),
  drill: (what) =>
    words(
      `failover drill of ${what}`,
      `Testing failover of ${what}`,
      `Tested failover of ${what}`,
      `Kill the primary of ${what}`,
    ),
  validate: (what) => words(`validation of ${what}`, `Validating ${what}`, `Validated ${what}`, `Validate ${what}`),
  backup: (what) => words(`backup of ${what}`, `Backing up ${what}`, `Backed up ${what}`, `Back up ${what}`),
  'validate backup': (what) =>
    words(
      `restore test of ${what}`,
      `Testing the restore of ${what}`,
      `Restore test of ${what} passed`,
      `Test the restore of ${what}`,
    ),
  restore: (what) => words(`restore of ${what}`, `Restoring ${what}`, `Restored ${what}`, `Restore ${what}`),
  adopt: (what) => words(`adoption of ${what}`, `Adopting ${what}`, `Adopted ${what}`, `Adopt ${what}`),
  undo: (what) =>
    words(
      `request to forget the adoption of ${what}`,
      `Forgetting the adoption of ${what}`,
      `Forgot the adoption of ${what}`,
      `Forget the adoption of ${what}`,
    ),
  repair: (what) => words(`repair of ${what}`, `Repairing ${what}`, `Repaired ${what}`, `Repair ${what}`),
  migrate: (what) => words(`migration of ${what}`, `Migrating ${what}`, `Migrated ${what}`, `Migrate ${what}`),
  remove: (what) => words(`removal of ${what}`, `Removing ${what}`, `Removed ${what}`, `Remove ${what}`),
  restart: (what) => words(`restart of ${what}`, `Restarting ${what}`, `Restarted ${what}`, `Restart ${what}`),
  release: (what) => words(`release of ${what}`, `Releasing ${what}`, `Released ${what}`, `Release ${what}`),
  rollback: (what) => words(`rollback of ${what}`, `Rolling back ${what}`, `Rolled back ${what}`, `Roll back ${what}`),
  update: (what) => words(`update of ${what}`, `Updating ${what}`, `Updated ${what}`, `Update ${what}`),
  reboot: (what) => words(`reboot of ${what}`, `Rebooting ${what}`, `Rebooted ${what}`, `Reboot ${what}`),
  'reboot --hard': (what) =>
    words(`hard reset of ${what}`, `Hard-resetting ${what}`, `Hard-reset ${what}`, `Hard-reset ${what}`),
  enroll: (what) => words(`enrollment of ${what}`, `Enrolling ${what}`, `Enrolled ${what}`, `Enroll ${what}`),
  unlock: (what) => words(`unlock of ${what}`, `Unlocking ${what}`, `Unlocked ${what}`, `Unlock ${what}`),
  apps: () => words('list of the apps', 'Listing the apps', 'Listed the apps', 'List the apps'),
  disk: () => words('check of the disks', 'Checking the disks', 'Checked the disks', 'Check the disks'),
  status: (what) => words(`check of ${what}`, `Checking ${what}`, `Checked ${what}`, `Check ${what}`),
};

function words(noun: string, doing: string, done: string, start: string): RunWords {
  return { noun, doing, done, start };
}

/** The words for a run of any verb. */
export function chooseWords(state: Pick<RunState, 'plan'>): RunWords {
  const { subject, module } = state.plan;
  const isUndo = state.plan.steps.some((step) => step.kind === 'adopt' && step.isUndo);
  const withFlag = isUndo ? 'undo' : state.plan.verb;
  const [verb = ''] = withFlag.split(' ');
  const known = WORDS[`${verb} ${module}`] ?? WORDS[withFlag] ?? WORDS[verb];
  return known?.(subject) ?? words(`${verb} of ${subject}`, `Running ${verb}`, `Finished ${verb}`, `Run ${verb}`);
}

/** The result of a run that has nothing to change. */
export function upToDate({ plan }: Pick<RunState, 'plan'>): string {
  return `${hasSeveralStages(plan) ? 'Everything' : plan.subject} is up to date`;
}

/** "Deploy of redis". */
export function capitalise(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** Why a request has expired: "nobody approved", "1 of 2 approved". */
export function tooFewApprovals({ approval }: Pick<RunState, 'approval'>): string {
  const given = approval?.given.length ?? 0;
  return given === 0 ? 'nobody approved' : `${given} of ${approval?.needed} approved`;
}
