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
  /** The heading below which the line appears in a long list. */
  section?: string;
}

/** What would happen to a command, and why. */
export interface AccessDecision {
  /** `approval` means that the run would start, but would change nothing until others have approved its plan. */
  decision: 'allowed' | 'approval' | 'refused';
  sentence: string;
  /** What the person can do about a refusal. It is empty if the command would not be refused. */
  fix: string;
  /** The error code of a refusal. It is empty if the command would not be refused. */
  code: string;
}

/**
 * The result of a command as data. The bot and the terminal render it, and `--json` prints it. Refusals and errors are
 * not replies, but are thrown as KeybuzzError.
 */
export type Reply =
  | { kind: 'help'; title: string; lines: UsageLine[]; notes: string[] }
  /** A person's roles, and the commands that the person may use. */
  | { kind: 'access'; person: Person; mapped: boolean; roles: string[]; may: UsageLine[] }
  | { kind: 'inventory'; title: string; hosts: Host[]; unmanaged?: string[] }
  | { kind: 'runs'; runs: RunState[] }
  /** One run with its log. Only a run of `validate` has a `checklist`, which holds the results so far. */
  | { kind: 'run'; state: RunState; events: RunEvent[]; checklist?: Checklist }
  /** All locks that are held or waited for, sorted by name. During a change freeze, `changeFreeze` gives its reason. */
  | { kind: 'locks'; locks: LockInfo[]; changeFreeze?: string }
  | { kind: 'locked'; lock: LockInfo }
  | { kind: 'unlocked'; lock: string }
  /**
   * The open alerts and silences, oldest first. `asked` says when each module was last checked, and has an empty time
   * for a module that was never checked.
   */
  | { kind: 'alerts'; subjects: SubjectState[]; asked: { module: string; at: string }[] }
  | { kind: 'alert'; did: 'ack' | 'silence' | 'unsilence' | 'test'; subject: SubjectState; warning?: string }
  /** The state of the modules that the person may see. */
  | { kind: 'platform'; platform: Platform }
  | { kind: 'logs'; state: RunState; step: string; host: string; text: string }
  /**
   * A run has started. `duplicate` is true if the same click or command had already started the run. `warnings` are
   * sentences about problems to expect. `isOutputHidden` is true if the person may not read the output of the run's
   * scripts.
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
  /** The change freeze that is in force. Somebody else may have started it earlier. */
  | { kind: 'frozen'; freeze: Freeze }
  /** The change freeze has ended. `paused` has the IDs of the runs that wait for somebody to resume them. */
  | { kind: 'unfrozen'; paused: string[] }
  /** People's decisions, newest first. `more` is the number of further entries that are not shown. */
  | { kind: 'audit'; since: string; entries: AuditEntry[]; more: number }
  /** Each line is one event as JSON. `isCut` is true if there are more events than one export can hold. */
  | { kind: 'audit-export'; title: string; since: string; lines: string[]; isCut: boolean }
  | { kind: 'audit-verified'; verified: Verified }
  /**
   * A new secret for the person's authenticator app. Only that person sees it, and it becomes valid when the person
   * confirms a code.
   */
  | { kind: 'totp-enroll'; person: Person; uri: string; secret: string }
  /** The one-time codes of `person` were confirmed or reset. */
  | { kind: 'totp'; did: 'confirm' | 'forget'; person: Person }
  /** The terminal that showed the code now knows the person's Slack ID. */
  | { kind: 'hello' }
  /** Break-glass runs that nobody else has reviewed, the oldest first. */
  | { kind: 'reviews'; runs: RunState[] };
