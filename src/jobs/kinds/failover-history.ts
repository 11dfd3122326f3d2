import { hostname } from 'node:os';
import * as z from 'zod';
import { withAdopted } from '../../modules/contract/adopted.ts';
import { StepBase } from '../../modules/contract/plan.ts';
import { readProofs } from '../audit/failover-history.ts';
import { assessCredentials } from '../steps/credentials.ts';
import type { CheckKind } from '../steps/worker-context.ts';
import { readAdopted } from '../store/adopted.ts';

const FailoverHistoryStep = StepBase.extend({ kind: z.literal('failover-history') });
type FailoverHistoryStep = z.infer<typeof FailoverHistoryStep>;

declare module '../../modules/contract/plan.ts' {
  interface StepsByKind {
    'failover-history': FailoverHistoryStep;
  }
}

/** Reports what only the worker knows: the state of the credentials files, and the last successful failover of each module. */
export const failoverHistory: CheckKind<FailoverHistoryStep> = {
  schema: FailoverHistoryStep,

  async check({ context: { modules, credentials, store } }) {
    const survey = await credentials.survey(withAdopted(modules, await readAdopted(store)));
    const results = [assessCredentials(survey, hostname()), ...(await readProofs(store, modules))];
    return { report: { results, hosts: [] }, failure: undefined };
  },
};
