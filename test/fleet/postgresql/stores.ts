import type { Platform } from '../../../src/inventory/index.ts';
import type { RunState } from '../../../src/jobs/index.ts';
import type { Module } from '../../../src/modules/contract/module.ts';
import { postgresql } from '../../../src/modules/postgresql/index.ts';
import type { InProcess } from '../in-process.ts';
import { planSteps } from '../../modules/operations.ts';
import { askServer, SERVERS } from './cluster.ts';

/** The module as it plans after a change of postgresql.store. The base is not on these hosts. */
function withStore(store: Platform['postgresql']['store']): Module {
  return {
    ...postgresql,
    requires: [],
    operations: {
      ...postgresql.operations,
      deploy(inventory) {
        const platform = { ...inventory.platform, postgresql: { ...inventory.platform.postgresql, store } };
        return planSteps(postgresql, 'deploy', { ...inventory, platform });
      },
    },
  };
}

export const ON_RAFT = withStore('raft');
export const ON_ETCD = withStore('etcd3');

export const SERVER_NAMES = Object.keys(SERVERS) as (keyof typeof SERVERS)[];

/** How a run ended, or `paused` and the reason. */
export const describeEnding = ({ ending, pause }: RunState): string =>
  ending === undefined ? `paused: ${pause?.reason ?? ''}` : `${ending.ending}: ${ending.reason}`;

/** All facts that the run's scripts reported. */
export const collectFacts = (state: RunState): Record<string, string> =>
  Object.fromEntries(state.steps.flatMap(({ hosts }) => hosts).flatMap(({ facts }) => Object.entries(facts)));

/** The results of the scripts' own checks, by ID. */
export const collectChecks = (state: RunState): Record<string, string> =>
  Object.fromEntries(
    state.steps
      .flatMap(({ hosts }) => hosts)
      .flatMap(({ checks }) => checks)
      .map(({ check, answer }) => [check, answer]),
  );

/** When each PostgreSQL was started, and on which timeline it is. */
export const readStarts = (real: Pick<InProcess, 'fleet'>): Promise<string[]> =>
  Promise.all(
    SERVER_NAMES.map((host) =>
      askServer(real, host, 'select pg_postmaster_start_time(), timeline_id from pg_control_checkpoint()'),
    ),
  );

/** What does not pass, as `check: answer`. */
export async function notPassing(real: InProcess): Promise<string[]> {
  const results = await real.status(ON_ETCD);
  return results.filter(({ answer }) => answer !== 'pass').map(({ check, answer }) => `${check}: ${answer}`);
}
