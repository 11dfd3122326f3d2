import { expect } from '@jest/globals';
import { setTimeout as delay } from 'node:timers/promises';
import type { RunState } from '../../../src/jobs/index.ts';
import type { Module } from '../../../src/modules/contract/module.ts';
import { findRemedy } from '../../../src/modules/contract/remedy.ts';
import { mariadb } from '../../../src/modules/mariadb/index.ts';
import { assessHealth } from '../../../src/presenters/run/health.ts';
import { describeOutcome } from '../../helpers/slack/runs.ts';
import type { LiveDeployment } from '../deployment.ts';
import type { Fleet } from '../host/fleet.ts';
import { until } from '../host/process.ts';
import { command } from '../operator.ts';
import { powerOff } from '../power.ts';
import { describeApplication } from '../witness/application.ts';
import { witnessed } from '../witness/witness.ts';
import { servers } from './cluster.ts';

export const ALL_DOWN = 'All three nodes went down, and none may start the cluster';

/** Between the first host's power failure and that of the others, ms. */
const APART_MS = 8_000;

/** One host loses power, and the others take a write before they lose it too. */
export async function failPower(fleet: Fleet, first: string, write: () => Promise<unknown>): Promise<void> {
  await powerOff(fleet, [first]);
  await Promise.all([write(), delay(APART_MS)]);
  await powerOff(
    fleet,
    servers.filter((host) => host !== first),
  );
}

/** Shell that destroys the header of InnoDB's redo log. */
export const damage = (directory: string): string =>
  `dd if=/dev/urandom of=${directory}/ib_logfile0 bs=4k count=3 conv=notrunc status=none`;

/** Waits until `<state>: <headline>. <next step> [<the button's command>]` matches. */
export async function expectVerdict(
  real: LiveDeployment,
  wanted: string | RegExp,
  module: Module = mariadb,
): Promise<void> {
  let last = '';
  const matches = async () => {
    const results = await real.ask(module);
    const { state, cause } = assessHealth(module, { results, unreachable: [] });
    const remedy = findRemedy(module, results);
    last = [`${state}: ${cause}.`, remedy.fix ?? [], `[${remedy.command ?? ''}]`].flat().join(' ');
    return (typeof wanted === 'string' ? last.includes(wanted) : wanted.test(last)) || undefined;
  };
  await until('the verdict', 120_000, matches, 1_000).catch(() => undefined);
  expect(last).toMatch(wanted);
}

/** Runs `repair mariadb` with these arguments. It must end without a pause. */
export async function repair(real: LiveDeployment, more = ''): Promise<RunState> {
  const run = await command(real, `repair mariadb ${more}`.trim());
  expect(describeOutcome(run)).toMatch(/^ok/);
  return run;
}

/** The command must end at once, without an approval or locks. */
export async function expectRefusal(real: LiveDeployment, text: string, reason: string): Promise<void> {
  const run = await command(real, text);
  expect(describeOutcome(run)).toMatch(`refused: ${reason}`);
  expect([run.approval, run.fences]).toEqual([undefined, []]);
}

/** Throws if the witness lost an acknowledged write, or can't write in the end. */
export async function withWitness(real: LiveDeployment, work: () => Promise<unknown>): Promise<void> {
  await witnessed(await describeApplication(real, 'mariadb'), work);
}
