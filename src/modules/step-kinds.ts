import { adopt } from '../jobs/kinds/adopt.ts';
import { canSpare } from '../jobs/kinds/can-spare.ts';
import { checks } from '../jobs/kinds/checks.ts';
import { enroll } from '../jobs/kinds/enroll.ts';
import { failoverHistory } from '../jobs/kinds/failover-history.ts';
import { forceUnlock } from '../jobs/kinds/force-unlock.ts';
import { hetzner } from '../jobs/kinds/hetzner.ts';
import { script } from '../jobs/kinds/script.ts';
import type { StepKinds } from '../jobs/steps/worker-context.ts';
import { git } from './apps/commit-step.ts';
import { rollout } from './apps/rollout-step.ts';

/** Every kind of step. To add a kind, write its file and add a line here. */
export const STEP_KINDS: StepKinds = {
  script,
  checks,
  'can-spare': canSpare,
  'failover-history': failoverHistory,
  enroll,
  'force-unlock': forceUnlock,
  adopt,
  hetzner,
  git,
  rollout,
};
