import { count, formatDuration, listNames } from '../../core/text.ts';
import type { Remark } from '../../jobs/run/events.ts';
import { isFailedOrUnknown } from '../../jobs/run/next-action.ts';
import { isHandover } from '../../jobs/run/preview.ts';
import { mainSteps, measured } from '../../jobs/run/results.ts';
import { TURNS_AT_ONCE } from '../../jobs/run/rolling.ts';
import type { RunState } from '../../jobs/run/state.ts';
import { listTurns, type Turn, type TurnStatus } from '../../jobs/run/turns.ts';
import { isMeasurement } from '../../modules/contract/plan.ts';
import { paragraph, type Message, type Part } from '../message/message.ts';
import { bold, code, say, type Text } from '../message/rich-text.ts';
import { groupBy, listUpdates } from './changes.ts';
import { readableOutput } from './output.ts';
import { describeLongestPauses, findWriteProblem } from './restart-result.ts';

/** Rough durations on Hetzner's servers. The estimate is corrected by the hosts that are done. */
const GUESSED_SECONDS = { turn: 15, package: 3, restart: 20, reboot: 75 };

const having = (turns: readonly Turn[], ...statuses: TurnStatus[]) =>
  turns.filter(({ status }) => statuses.includes(status));

const nameHosts = (items: readonly { host: string }[]) => listNames([...new Set(items.map(({ host }) => host))]);

const sum = (numbers: readonly number[]) => numbers.reduce((total, number) => total + number, 0);

const listMade = ({ steps }: RunState) => steps.flatMap(({ hosts }) => hosts.flatMap(({ changes }) => changes));

function guessMs({ changes }: Turn): number {
  const kinds = changes.map(({ kind }) => kind);
  const { turn, restart, reboot } = GUESSED_SECONDS;
  const packages = kinds.filter((kind) => kind === 'update').length * GUESSED_SECONDS.package;
  return 1000 * (turn + packages + (kinds.includes('host') ? reboot : kinds.includes('service') ? restart : 0));
}

/** How long the steps of a host's turn have taken so far, in ms. The preparation doesn't count. */
function spentMs({ run, preparation }: Turn): number {
  const steps = run.steps.filter(({ id, startedAt }) => id !== preparation && startedAt !== undefined);
  return sum(steps.map(({ startedAt = '', endedAt = run.updatedAt }) => Date.parse(endedAt) - Date.parse(startedAt)));
}

/** Estimates the remaining time, such as "about 12 min". Each phase takes as long as its slowest cluster. */
export function estimateTime(state: RunState): string {
  const turns = listTurns(state);
  const done = having(turns, 'done').filter(({ host }) => state.turns?.[host]?.attempt === state.attempt);
  const pace = done.length === 0 ? 1 : sum(done.map(spentMs)) / sum(done.map(guessMs));
  const leftMs = (some: readonly Turn[]) => sum(some.map((turn) => Math.max(0, pace * guessMs(turn) - spentMs(turn))));
  const phases = [...groupBy(having(turns, 'waiting', 'running'), ({ phase }) => `${phase}`).values()].map((phase) => {
    const queues = phase.flatMap((turn) => [
      [turn],
      ...turn.clusters.map((name) => phase.filter(({ clusters }) => clusters.includes(name))),
    ]);
    return Math.max(leftMs(phase) / TURNS_AT_ONCE, ...queues.map(leftMs));
  });
  return `about ${formatDuration(Math.max(1, Math.round(sum(phases) / 60_000)) * 60_000)}`;
}

/** Sums up the plan of a rolling run: "52 reboots · 3 failovers · about 40 min". */
export function summarizeTurns(state: RunState): string {
  const changes = state.preview?.changes ?? [];
  const reboots = changes.filter(({ kind }) => kind === 'host').length;
  return `${count(reboots, 'reboot')} · ${count(changes.filter(isHandover).length, 'failover')} · ${estimateTime(state)}`;
}

function listSection(title: string, remarks: readonly Remark[]): Part[] {
  const lines = [...groupBy(remarks, ({ text }) => text)].map(([text, same]) => say`• ${nameHosts(same)}: ${text}`);
  return lines.length === 0 ? [] : paragraph([bold(title)], ...lines);
}

function listProblems(turns: readonly Turn[]): Remark[] {
  return turns.map(({ host, problem: { reason, fix } = { reason: 'Cancelled.', fix: '' } }) => ({
    host,
    text: `${reason.replace(`${host}: `, '')} ${fix}`.trim(),
  }));
}

/** Lists the hosts and packages that a rolling run leaves out, with the reasons. It is empty for other runs. */
export function leftOutParts(state: RunState): Part[] {
  const turns = listTurns(state);
  const found = turns.flatMap(({ host, run }) =>
    run.steps
      .flatMap(({ hosts }) => hosts.flatMap(({ checks }) => checks))
      .flatMap(({ check, text }) => (check === 'remark' ? [{ host, text }] : [])),
  );
  return [
    ...listSection('Unfinished', listProblems(having(turns, 'failed', 'unfinished'))),
    ...listSection('Left out', listProblems(having(turns, 'left-out'))),
    ...listSection('Notes', [...found, ...(state.preview?.remarks ?? [])]),
  ];
}

/** The turns of the hosts that needed changes, but have failed, are unfinished or were left out. */
export function listMissed(state: RunState): Turn[] {
  return having(listTurns(state), 'failed', 'unfinished', 'left-out');
}

export const TURN_WORDS: Readonly<Record<TurnStatus, string>> = {
  running: 'Running',
  failed: 'Failed',
  unfinished: 'Unfinished',
  done: 'Done',
  waiting: 'Not started',
  'left-out': 'Left out',
  'up-to-date': 'Up to date',
};

function listByStatus(turns: readonly Turn[], ...statuses: TurnStatus[]): Text[] {
  return statuses
    .filter((status) => having(turns, status).length > 0)
    .map((status) => [`${TURN_WORDS[status]}: ${nameHosts(having(turns, status))}`]);
}

/**
 * The progress of a rolling run: a summary such as "12 of 52 hosts done · about 9 min left", and the status of each
 * host.
 */
export function describeProgress(state: RunState): { summary: string; lines: Text[] } {
  const turns = listTurns(state);
  const total = turns.length - having(turns, 'left-out', 'up-to-date').length;
  const timeLeft = state.cancel === undefined ? ` · ${estimateTime(state)} left` : '';
  const busy = turns.filter(({ next }) => next?.progress.status === 'running');
  const steps = [...groupBy(busy, ({ next }) => next?.step.title ?? '')];
  const others = turns.filter((turn) => !busy.includes(turn));
  return {
    summary: `${having(turns, 'done').length} of ${count(total, 'host')} done${timeLeft}`,
    lines: [
      ...steps.map(([title, same]) => say`• ${nameHosts(same)}: ${title}`),
      ...listByStatus(others, 'failed', 'unfinished', 'done', 'waiting', 'left-out', 'up-to-date'),
    ],
  };
}

/** True for a host that has left a cluster, but never has test writes: a proxy or a Kubernetes node. */
function isUnmeasured({ run }: Turn): boolean {
  const hasLeft = mainSteps(run).some(({ step, progress }) => 'without' in step && progress.startedAt !== undefined);
  return hasLeft && !run.plan.steps.some(isMeasurement);
}

/** The phrases in which the results of rolling commands differ. */
export interface RollingWords {
  /** Such as "Nothing to update". */
  nothingToDo: string;
  /** The title for the hosts that are done, such as "Updated 3 hosts". */
  done: (hosts: string) => string;
  /** The label of a button that repeats an incomplete run. There is no button without it. */
  retry?: string;
}

/** Lists what a rolling run has installed, restarted and rebooted, how long writes paused, and which hosts are left. */
export function describeWork(state: RunState, { retry }: RollingWords): Pick<Message, 'lines' | 'parts' | 'actions'> {
  const turns = listTurns(state);
  const made = listMade(state);
  const updates = made.filter(({ kind }) => kind === 'update');
  const hostsWith = (label: string, changes: readonly { host: string }[]): Text[] =>
    changes.length === 0 ? [] : [[`${label} ${nameHosts(changes)}`]];
  const isComplete = having(turns, 'done', 'up-to-date').length === turns.length;
  return {
    lines: [
      ...hostsWith(
        'Rebooted',
        made.filter(({ kind }) => kind === 'host'),
      ),
      ...hostsWith(
        'Restarted services on',
        made.filter(({ kind, detail }) => kind === 'service' && detail === 'restart'),
      ),
      ...hostsWith('Failed over from', made.filter(isHandover)),
      ...describeLongestPauses(turns.map(({ run }) => run)),
      ...hostsWith('No test writes ran during the turn of', turns.filter(isUnmeasured)),
      ...listByStatus(turns, 'waiting'),
    ],
    parts: [
      ...leftOutParts(state),
      ...(updates.length === 0
        ? []
        : paragraph([bold('Installed')], ...listUpdates(updates).map((line) => say`• ${line}`))),
    ],
    actions: isComplete || retry === undefined ? [] : [{ id: 'retry', value: state.plan.title, label: retry }],
  };
}

/** The result of a rolling run that has reached its end, or whose plan has no changes. */
export function rollingResult(state: RunState, words: RollingWords): Message {
  const turns = listTurns(state);
  const missed = listMissed(state);
  const done = having(turns, 'done');
  if (done.length + missed.length === 0) {
    return {
      mark: 'healthy',
      title: [bold(`${words.nothingToDo} on ${turns.length === 1 ? nameHosts(turns) : count(turns.length, 'host')}`)],
      parts: leftOutParts(state),
    };
  }
  const claim = words.done(done.length === 1 ? nameHosts(done) : count(done.length, 'host'));
  const problem =
    findWriteProblem(state) ??
    (missed.length > 0
      ? `not ${nameHosts(missed)}`
      : measured(state.steps).find(({ answer }) => answer === 'fail')?.text);
  if (problem !== undefined)
    return { mark: 'degraded', title: [bold(`${claim}, but ${problem}`)], ...describeWork(state, words) };
  const startMs = Math.min(...state.steps.flatMap(({ startedAt }) => (startedAt ? Date.parse(startedAt) : [])));
  const title = say`${bold(claim)} in ${formatDuration(Date.parse(state.updatedAt) - startMs)}`;
  return { mark: 'healthy', title, ...describeWork(state, words) };
}

/** Shows the end of a failed step's output, and the package versions that the host had before the update. */
function failureParts({ host, run }: Turn): Part[] {
  const failed = run.steps.flatMap(({ hosts }) => hosts).find(({ status }) => status === 'failed');
  const log = failed?.tail.filter((line) => !line.startsWith('::')).slice(-12) ?? [];
  const versions = listMade(run).flatMap(({ kind, target, detail }) =>
    kind === 'update' && detail.includes(' to ') ? `${target}=${detail.split(' ')[0]}` : [],
  );
  return [
    ...(log.length === 0 ? [] : [{ kind: 'output', text: readableOutput(log.join('\n')), keep: 'end' } as const]),
    ...(versions.length === 0 ? [] : paragraph(say`Old versions of ${host}: ${code(versions.join(' '))}`)),
  ];
}

/**
 * Explains why a rolling run is paused, and what resuming or abandoning it will do. It offers a hard reset for each
 * host that may be lost.
 */
export function describePause(state: RunState): Required<Pick<Message, 'lines' | 'parts' | 'actions'>> {
  const turns = listTurns(state);
  const failed = having(turns, 'failed');
  const lost = failed.filter(({ run }) =>
    mainSteps(run).some(({ step, progress }) =>
      'isRepeated' in step ? isFailedOrUnknown(progress) : step.kind === 'script' && progress.status === 'unknown',
    ),
  );
  const first = failed.length === 0 ? '' : `brings ${nameHosts(failed)} back, then `;
  return {
    lines: [[state.pause?.reason ?? ''], [state.pause?.fix ?? '']],
    parts: [
      ...failed.slice(0, 3).flatMap(failureParts),
      ...paragraph(...listByStatus(turns, 'failed', 'unfinished', 'done', 'waiting', 'left-out')),
      ...paragraph(...describeLongestPauses(turns.map(({ run }) => run))),
      ...paragraph(
        say`${bold('Resume')} ${first}continues with the hosts that were not started.`,
        say`${bold('Abandon')} leaves all hosts as they are, even if they are drained or out of their load balancer.`,
        [
          `Other runs can start meanwhile${lost.length === 0 ? '' : `, but a step may still be running on ${nameHosts(lost)}`}.`,
        ],
      ),
    ],
    actions: lost.map(({ host }) => ({
      id: 'retry',
      value: `reboot ${host} --hard`,
      label: `Hard-reset ${host}`,
    })),
  };
}
