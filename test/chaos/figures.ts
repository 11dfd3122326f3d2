import type { ScenarioResult } from './play.ts';
import { FAULT_KINDS, type Approving, type FaultKind } from './scenario.ts';

function sum(numbers: readonly number[]): number {
  return numbers.reduce((one, other) => one + other, 0);
}

const CLICKED_TWICE: readonly Approving[] = ['two-people', 'delivered-twice'];

const seconds = (ms: number) => `${(ms / 1000).toFixed(1)} s`;

/** A run's result as one line. */
export function formatRun({ scenario, runId, tookMs, injected, pauses, violations }: ScenarioResult): string {
  const kinds = injected.filter(({ hit }) => hit).map(({ kind }) => kind);
  const resumed = pauses.map((reason) => `; resumed after: ${reason}`);
  const status = violations.length === 0 ? 'ok' : 'NOT OK';
  return `  seed ${scenario.seed} (${runId}): ${status} in ${seconds(tookMs)}: ${kinds.join(', ')}${resumed.join('')}`;
}

/** How often a kind of fault was injected, and the longest time until the run's next event. */
function formatFault(all: readonly ScenarioResult[], kind: FaultKind): string {
  const waitsMs = all.flatMap(({ injected, recoveriesMs }) =>
    injected.flatMap((one, index) => (one.kind === kind && one.hit ? [recoveriesMs[index] ?? 0] : [])),
  );
  return waitsMs.length === 0 ? '0' : `${waitsMs.length}, next event within ${seconds(Math.max(...waitsMs))}`;
}

/** Statistics about all runs, as lines for people. */
export function formatStatistics(all: readonly ScenarioResult[], wallMs: number): string[] {
  const rows: [string, string | number][] = [
    ['runs', all.length],
    ['runs with violations', all.filter(({ violations }) => violations.length > 0).length],
    ['wall clock', seconds(wallMs)],
    ...FAULT_KINDS.map((kind): [string, string] => [kind, formatFault(all, kind)]),
    [
      'bots killed during an approval',
      all.filter(({ scenario }) => scenario.approving.startsWith('bot-killed')).length,
    ],
    ['requests clicked twice', all.filter(({ scenario }) => CLICKED_TWICE.includes(scenario.approving)).length],
    ['runs with two workers', all.filter(({ scenario }) => scenario.workers === 2).length],
    ['of them blind to a lost lease', all.filter(({ scenario }) => scenario.isBlind).length],
    ['resumes', sum(all.map(({ resumes }) => resumes))],
    ['clicks on Approve acked', sum(all.map(({ clicks }) => clicks))],
    ['approvals counted', sum(all.map(({ approvals }) => approvals))],
    ['longest run', seconds(Math.max(0, ...all.map(({ tookMs }) => tookMs)))],
  ];
  return rows.map(([what, figure]) => `  ${what.padEnd(38)} ${figure}`);
}
