import type { Host } from '../inventory/index.ts';
import type { SubjectState } from '../monitoring/alerts/state.ts';
import type { Freeze } from '../jobs/approvals/change-freeze.ts';
import type { AuditEntry } from '../jobs/audit/search.ts';
import type { Verified } from '../jobs/audit/verify.ts';
import type { LockInfo } from '../jobs/locks/locks.ts';
import type { RunEvent, Person } from '../jobs/run/events.ts';
import type { RunState } from '../jobs/run/state.ts';
import type { Checklist } from './run/checklist.ts';
import type { Platform } from './platform.ts';

/** One line of help: what to type and what it does. */
export interface UsageLine {
  usage: string;
  summary: string;
  /** The heading that it has in a long list. */
  section?: string;
}

/** What would happen to a command, and why. */
export interface AccessDecision {
  /** `approval`: it would start, and change nothing until others have approved its plan. */
  decision: 'allowed' | 'approval' | 'refused';
  sentence: string;
  /** What the person can do about a refusal; empty otherwise. */
  fix: string;
  /** Code of the refusal; empty otherwise. */
  code: string;
}

/**
 * The result of a command as data: the bot and the terminal render it, `--json` prints it. Refusals and errors are
 * thrown as KeybuzzError instead.
 */
export type Reply =
  | { kind: 'help'; title: string; lines: UsageLine[]; notes: string[] }
  /** What somebody may do at all. */
  | { kind: 'access'; person: Person; mapped: boolean; roles: string[]; may: UsageLine[] }
  | { kind: 'inventory'; title: string; hosts: Host[]; unmanaged?: string[] }
  | { kind: 'runs'; runs: RunState[] }
  /** `checklist`: the results of a `validate` run so far; left out for other runs. */
  | { kind: 'run'; state: RunState; events: RunEvent[]; checklist?: Checklist }
  /** Every lock that is held or waited for, by name. `changeFreeze`: why changes are frozen; left out: they aren't. */
  | { kind: 'locks'; locks: LockInfo[]; changeFreeze?: string }
  | { kind: 'locked'; lock: LockInfo }
  | { kind: 'unlocked'; lock: string }
  /** Open alerts and silences, the oldest first; `asked`: when each module was last checked, empty: never. */
  | { kind: 'alerts'; subjects: SubjectState[]; asked: { module: string; at: string }[] }
  | { kind: 'alert'; did: 'ack' | 'silence' | 'unsilence' | 'test'; subject: SubjectState; warning?: string }
  /** The state of the modules that the person may see. */
  | { kind: 'platform'; platform: Platform }
  | { kind: 'logs'; state: RunState; step: string; host: string; text: string }
  /**
   * A run was started; its report goes to the channel. `duplicate`: this interaction had already started it.
   * `warnings`: sentences about problems to expect; left out when there are none.
   * `isOutputHidden`: the person may not read what the run's scripts print, neither now nor while they follow it.
   */
  | {
      kind: 'started';
      state: RunState;
      duplicate: boolean;
      warnings?: string[];
      checklist?: Checklist;
      isOutputHidden?: true;
    }
  /** Why a person may do something now, or why not. */
  | { kind: 'permission'; person: Person; command: string; explanation: AccessDecision }
  | {
      kind: 'decided';
      state: RunState;
      decision: 'approved' | 'rejected' | 'cancelled' | 'resumed' | 'abandoned' | 'reviewed';
      isOutputHidden?: true;
    }
  /** The freeze in force: perhaps an earlier one by somebody else. */
  | { kind: 'frozen'; freeze: Freeze }
  /** `paused`: ids of runs that wait for somebody to resume them. */
  | { kind: 'unfrozen'; paused: string[] }
  /** Decisions, newest first; `more`: how many follow. */
  | { kind: 'audit'; since: string; entries: AuditEntry[]; more: number }
  /** One event per line, as JSON. `isCut`: there are more than fit into one export. */
  | { kind: 'audit-export'; title: string; since: string; lines: string[]; isCut: boolean }
  | { kind: 'audit-verified'; verified: Verified }
  /** A new secret for the person's app, shown only to them; it is valid once confirmed. */
  | { kind: 'totp-enroll'; person: Person; uri: string; secret: string }
  /** `person`: whose codes are valid now, or were reset. */
  | { kind: 'totp'; did: 'confirm' | 'forget'; person: Person }
  /** The terminal that showed the code now knows the person's Slack ID. */
  | { kind: 'hello' }
  /** Break-glass runs that nobody else has reviewed, the oldest first. */
  | { kind: 'reviews'; runs: RunState[] };
