import type { CheckResult } from '../../../src/modules/contract/checks.ts';
import { findRemedy, type Remedy } from '../../../src/modules/contract/remedy.ts';
import { assessHealth, type Health } from '../../../src/presenters/run/health.ts';
import { until } from '../host/process.ts';
import type { Write, Writes } from '../witness/record.ts';
import type { Witness } from '../witness/witness.ts';
import type { Cluster, Node } from './cluster.ts';

/** How long a verdict may lag: two rounds at the monitor's default interval. */
const LAG_SECONDS = 60;

/** A client without an acknowledged write for this long can't write. */
const STALL_SECONDS = 3;

/** Nor can one of whose writes this share fails: one address of several may be enough to ruin an application. */
const FAILED_SHARE = 0.2;

/** How long it takes until a failover has ended an outage, or a fault has crashed its node. */
const UNFOLDING_SECONDS = 25;

/** What the monitor has found, and what its alert offers. */
export interface Verdict extends Health, Remedy {
  results: CheckResult[];
}

/** Follows the monitor and the witness, and keeps one timeline of both. */
export interface Judge {
  /** The nodes with a fault. A client that is connected straight to one need not write: a proxy would move it. */
  faulty: Set<Node>;
  timeline: string[];
  objections: string[];
  note(text: string): void;
  object(text: string): void;
  /** What the clients that have to write have written. */
  readWrites(): Promise<Writes>;
  /** The verdict of the monitor's next round. */
  nextVerdict(): Promise<Verdict>;
  /** Waits for a verdict that is steady and true, and objects if none comes. A fault's must also be as expected. */
  settle(isExpected?: (verdict: Verdict) => boolean): Promise<Verdict>;
}

export function describeVerdict({ state, cause, fix, command }: Verdict): string {
  return [state, cause, fix, command && `[${command}]`].filter(Boolean).join(' · ');
}

/** As in alerts, the settings of an adopted module don't count. */
export async function awaitVerdict({ real, module, isAdopted }: Cluster): Promise<Verdict> {
  const since = new Date().toISOString();
  const find = async () => (await real.alerts.latestResults()).find(({ at }) => at > since);
  const latest = await until('a round of the monitor', 120_000, find, 250);
  const ignored = module.checks.filter(({ isSetting }) => isAdopted && isSetting).map(({ id }) => id);
  const results = latest.results.filter(({ check }) => !ignored.includes(check));
  const remedy = findRemedy({ ...module, ...(isAdopted && { isAdopted }) }, results);
  return { ...assessHealth(module, { ...latest, results }), ...remedy, results };
}

/** The clients whose latest writes hang or fail, each with its last error. */
function listStalled({ clients, end }: Writes): string[] {
  return Object.entries(clients).flatMap(([client, writes]) => {
    const latest = writes.filter(({ at }) => at > end - STALL_SECONDS);
    const errors = latest.flatMap(({ error }) => error ?? []);
    return errors.length >= latest.length * FAILED_SHARE
      ? `${client} (${errors.at(-1)?.slice(0, 60) ?? 'no reply'})`
      : [];
  });
}

/** `unknown` is only true if there is nobody to ask. */
function isTrue({ state, results }: Verdict, canWrite: boolean): boolean {
  if (state === 'unknown') return !canWrite && results.every(({ answer }) => answer !== 'fail');
  return state === 'down' ? !canWrite : canWrite;
}

export function createJudge(cluster: Cluster, witness: Witness): Judge {
  const start = performance.now();
  const now = () => (performance.now() - start) / 1000;
  const last = { KeyBuzz: '', witness: '' };
  const noteChange = (who: keyof typeof last, text: string, details = '') => {
    if (last[who] !== text) judge.note(`  ${who}: ${text}${details}`);
    last[who] = text;
  };

  const judge: Judge = {
    faulty: new Set(),
    timeline: [],
    objections: [],
    note(text) {
      const line = `${new Date().toISOString().slice(11, 19)} ${text}`;
      judge.timeline.push(line);
      process.stdout.write(`${line}\n`);
    },
    object(text) {
      judge.objections.push(text);
      judge.note(`WRONG: ${text}`);
    },
    async readWrites() {
      const { clients, end } = await witness.look();
      const isExcused = (write?: Write) => [...judge.faulty].some(({ address }) => address === write?.sentTo);
      const due = Object.entries(clients)
        .filter(([client, writes]) => !(client.startsWith('lasting') && isExcused(writes.at(-1))))
        .map(
          ([client, writes]) =>
            [client, writes.filter((one) => one.result === 'acknowledged' || !isExcused(one))] as const,
        );
      return { clients: Object.fromEntries(due), end };
    },
    async nextVerdict() {
      const verdict = await awaitVerdict(cluster);
      noteChange('KeyBuzz', describeVerdict(verdict));
      return verdict;
    },
    async settle(isExpected) {
      let since = { situation: '', seconds: now() };
      const deadline = now() + 3 * LAG_SECONDS;
      for (;;) {
        const verdict = await judge.nextVerdict();
        const stalled = listStalled(await judge.readWrites());
        const canWrite = stalled.length === 0;
        noteChange('witness', canWrite ? 'all clients write' : `no writes by ${stalled.length}: `, stalled.join(', '));
        const situation = `${verdict.state} while clients ${canWrite ? 'can' : "can't"} write`;
        if (situation !== since.situation) since = { situation, seconds: now() };
        const lasted = now() - since.seconds;
        const isSteady = lasted > (canWrite && isExpected === undefined ? STALL_SECONDS : UNFOLDING_SECONDS);
        if (isSteady && isTrue(verdict, canWrite) && isExpected?.(verdict) !== false) return verdict;
        if (lasted > LAG_SECONDS || now() > deadline) {
          judge.object(
            lasted > LAG_SECONDS ? `The verdict stays ${situation}: ${verdict.cause}` : 'The verdict keeps changing',
          );
          return verdict;
        }
      }
    },
  };
  return judge;
}
