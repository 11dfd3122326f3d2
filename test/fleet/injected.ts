import { expect, it } from '@jest/globals';
import type { CheckStatus, CheckResult } from '../../src/modules/contract/checks.ts';
import type { Fleet } from './host/fleet.ts';
import { until } from './host/process.ts';
import { isLong } from '../long/options.ts';

// docs/checks.md says which fault makes which checks fail, and these tests prove it. To add a module or a variant:
//
// 1. Write a FaultTable in test/fleet/<module>/faults.ts, and add it to test/docs/checks-page.ts. Run `npm run docs`.
// 2. In the module's fleet test, inside the `describe` whose hosts are deployed and healthy by then, call
//      describeFaults(TABLE, { inCi: [TITLES], open: () => ({ fleet, ask, resolveHost }) });
//    CI injects only the faults in `inCi`. A long run injects all of them.
//
// A fault must last until it is undone: the checks are repeated until the results are as expected twice in a row.

/**
 * A way to break or repair a host: a shell command to run there as root (not over SSH), or its network cable. A
 * function changes a fake, if no host is needed.
 */
export type Act = string | { cable: 'cut' | 'plugged' } | (() => void);

/** A fault to inject, and its expected effect on the checks. */
export interface InjectedFault {
  /** Title in docs/checks.md: "a replica's Redis stopped". Unique within a section. */
  title: string;
  /** A host's name, or a role that the module's test resolves at that time: "leader", "replica". */
  on: string;
  make: Act;
  /** Must restore the previous state: the next fault starts once all checks have their old results. */
  undo: Act;
  /** The checks that change, with their new results; all others must stay the same. */
  turns: Readonly<Record<string, CheckStatus>>;
}

/** What the module's test provides. Created for the first fault, because the hosts are only opened in `beforeAll`. */
export interface Injectable {
  /** Not needed if all faults change a fake. */
  fleet?: Pick<Fleet, 'exec' | 'linkDown' | 'linkUp'>;
  /** Runs all of the module's checks once. */
  ask: () => Promise<readonly CheckResult[]>;
  /** Runs after a fault is undone, for a module that doesn't recover by itself. */
  repair?: () => Promise<void>;
  /** Resolves a fault's `on` to a host; default: it is a host's name. */
  resolveHost?: (on: string) => Promise<string>;
}

/** A check that can't be made to fail on test hosts, with the unit test that covers it. */
export interface Fixture {
  check: string;
  /** Path from the root of the repository. */
  test: string;
  /** The reason, in a few words. */
  because: string;
}

/** A section of docs/checks.md. Each check of the module must be in a fault or in a fixture. */
export interface FaultTable {
  module: string;
  /** Distinguishes the sections of a module with several, for example by store: `etcd3`. */
  variant?: string;
  /** A note for readers on how it was tested, for example with a fake. */
  note?: string;
  /** The checks that don't pass on healthy test hosts, with their results. */
  unusual: Readonly<Record<string, CheckStatus>>;
  faults: readonly InjectedFault[];
  fixtures: readonly Fixture[];
}

export interface DescribedFaults {
  /** Titles of the faults to inject in CI. Default: all. */
  inCi?: readonly string[];
  open: () => Injectable;
  /** Limit for a fault to take effect, and for the recovery, ms. */
  timeoutMs?: number;
  /** Interval between checks, ms. */
  askAgainMs?: number;
}

const TIMEOUT_MS = 600_000;
const ASK_AGAIN_MS = 500;

/** With a fault, all checks may have to wait for one host. */
const TEST_MS = 1_200_000;

type CheckReport = Readonly<Record<string, CheckStatus>>;

async function readAnswers({ ask }: Injectable): Promise<CheckReport> {
  return Object.fromEntries((await ask()).map(({ check, answer }) => [check, answer]));
}

async function apply({ fleet }: Injectable, host: string, what: Act): Promise<void> {
  if (typeof what === 'function') {
    what();
    return;
  }
  if (fleet === undefined) throw new Error(`${host} is no host of a fleet.`);
  if (typeof what !== 'string') {
    await (what.cable === 'cut' ? fleet.linkDown(host) : fleet.linkUp(host));
    return;
  }
  const { exitCode, stdout, stderr } = await fleet.exec(host, what);
  if (exitCode !== 0) throw new Error(`${what} on ${host}: exit ${exitCode}: ${stdout}${stderr}`);
}

const isEqual = (one: CheckReport, other: CheckReport): boolean =>
  Object.keys({ ...one, ...other }).every((check) => one[check] === other[check]);

/** Throws if there is no such fault. */
function faultCalled(title: string, faults: readonly InjectedFault[]): InjectedFault {
  const fault = faults.find((one) => one.title === title);
  if (fault === undefined) throw new Error(`No fault is called: ${title}`);
  return fault;
}

type Polling = Required<Pick<DescribedFaults, 'timeoutMs' | 'askAgainMs'>>;

/**
 * Repeats the checks until the results are as expected `inARow` times in a row. Returns the last results in any case.
 */
async function askUntil(
  at: Injectable,
  wanted: CheckReport,
  inARow: number,
  { timeoutMs, askAgainMs }: Polling,
): Promise<CheckReport> {
  let [last, times]: [CheckReport, number] = [{}, 0];
  const isThere = async () => {
    last = await readAnswers(at);
    times = isEqual(last, wanted) ? times + 1 : 0;
    return times >= inARow || undefined;
  };
  await until('the expected answers', timeoutMs, isThere, askAgainMs).catch((error: unknown) => {
    if (Object.keys(last).length === 0) throw error;
  });
  return last;
}

/** Creates a test for each fault of the table, and a test of the healthy hosts. See the top of this file. */
export function describeFaults({ module, variant, unusual, faults }: FaultTable, described: DescribedFaults): void {
  const { inCi, open } = described;
  const polling = {
    timeoutMs: described.timeoutMs ?? TIMEOUT_MS,
    askAgainMs: described.askAgainMs ?? ASK_AGAIN_MS,
  };
  const section = [module, variant].filter((word) => word !== undefined).join(' with ');
  const chosen = isLong || inCi === undefined ? faults : inCi.map((title) => faultCalled(title, faults));
  let healthy: CheckReport | undefined;

  it.each(chosen)(
    `$title: changes exactly its checks of ${section}`,
    async ({ on, make, undo, turns }) => {
      const at = open();
      healthy ??= await readAnswers(at);
      const before = healthy;
      const host = await (at.resolveHost?.(on) ?? Promise.resolve(on));
      await apply(at, host, make);
      const after = await askUntil(at, { ...before, ...turns }, 2, polling);
      await apply(at, host, undo);
      const turned = Object.fromEntries(Object.entries(after).filter(([check, answer]) => before[check] !== answer));
      await at.repair?.();
      expect(turned).toEqual(turns);
      expect(await askUntil(at, before, 1, polling)).toEqual(before);
    },
    TEST_MS,
  );

  it(`passes the checks of ${section} without a fault, except for those that docs/checks.md names`, async () => {
    healthy ??= await readAnswers(open());
    expect(Object.fromEntries(Object.entries(healthy).filter(([, answer]) => answer !== 'pass'))).toEqual(unusual);
  });
}
