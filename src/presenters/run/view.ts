import type { RunState, StepState } from '../../jobs/run/state.ts';
import type { CheckResult } from '../../modules/contract/checks.ts';
import type { Action } from '../message/actions.ts';
import type { Fact, Message, Part } from '../message/message.ts';
import type { Text } from '../message/rich-text.ts';
import type { Checklist } from './checklist.ts';

/** The phrases by which messages name a run. */
export interface RunWords {
  /** In lower case, such as "deploy of redis". */
  noun: string;
  /** Such as "Deploying redis". */
  doing: string;
  /** Such as "Deployed redis". */
  done: string;
  /** The imperative, such as "Deploy redis". */
  start: string;
}

/** The two messages about the end of a run. */
export interface Report {
  /** Replaces the message that showed the run's progress. */
  summary: Message;
  /** Is posted in the run's thread, and printed in a terminal. */
  result: Message;
}

/**
 * What a command contributes to the messages about its runs. Each optional function replaces one part of the common
 * layout. The common layout only states what the run's log proves, so it is true for every command.
 */
export interface Presenter {
  /** `subject` is what the run is about, such as "redis" or "nginx on redis-02". */
  words: (subject: string) => RunWords;
  /** The command's name as an English verb, if the two differ: "back up" for `backup`. */
  infinitive?: string;
  /** What a successful read has found. Undefined means that the hosts' replies contain no answer. */
  answer?: (run: RunView) => Message | undefined;
  /** The answer for the terminal's option `--checks`. */
  allChecks?: (run: RunView) => Message | undefined;
  /** The answer of a read that has not succeeded. */
  failure?: (run: RunView) => Message;
  /** The check results that decide the verdict and the exit code. Default: the newest results of each module. */
  results?: (run: RunView) => readonly CheckResult[] | undefined;
  /** A checklist that decides the verdict instead. `runs <run>` and `--json` include it. */
  checklist?: (run: RunView) => Checklist;
  /** The body of the plan. Default: the changes, grouped by host. */
  planParts?: (run: RunView) => Part[];
  /** What an approver must know even without opening the plan. */
  request?: (run: RunView) => { lines?: Text[]; facts?: Fact[] };
  /** A sentence on how far a run has come that is paused or was stopped. Default: which hosts are done. */
  progress?: (run: RunView) => string | undefined;
  /** True for a step that the terminal must not list. */
  hidesStep?: (step: StepState) => boolean;
  /** The title of a run that had nothing to change. Default: "Deploy of redis changed nothing". */
  unchanged?: (run: RunView) => string;
  /** The message of a run that has done all of its steps. Undefined selects the common message. */
  done?: (run: RunView) => Message | undefined;
  /** The messages of a run that has ended in any way. Undefined selects the common messages. */
  report?: (run: RunView) => Report | undefined;
  /** The button of a refused run, unless a failed check names a remedy. */
  retry?: (run: RunView) => Action;
}

/** A run together with the presenter of its command. `viewRun` in src/commands builds it. */
export interface RunView extends RunState {
  presenter: Presenter;
  words: RunWords;
  /** True if the person only waits for an answer, as with `status redis` or `plan redis`. */
  isQuestion: boolean;
}
