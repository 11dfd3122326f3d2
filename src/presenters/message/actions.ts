const firstWord = (value: string): string => value.split(' ', 1).join('');

/**
 * Maps each button to the command that a person could have typed instead. A button only carries `value`. It grants no
 * rights, because its command is authorised when it runs.
 */
const COMMANDS = {
  /** `value` is the run and its approval, so that a click on an old message can't approve a newer plan. */
  approve: (value: string) => `approve ${value}`,
  /** Approves a run through a form, in which the person types a one-time code or the subject of a destructive run. */
  confirm: (value: string) => `approve ${value}`,
  /** Shows who may approve a run. */
  who: (value: string) => `runs ${value}`,
  reject: (value: string) => `reject ${firstWord(value)} <reason>`,
  cancel: (value: string) => `cancel ${value}`,
  resume: (value: string) => `resume ${value}`,
  abandon: (value: string) => `abandon ${value}`,
  logs: (value: string) => `logs ${value}`,
  /** `value` is the host and the service. */
  restart: (value: string) => `restart ${value}`,
  /** Shows the plan of a run. */
  plan: (value: string) => `runs ${value}`,
  status: (value: string) => `status ${value}`,
  /** Shows all checks of a `status` run. */
  checks: () => 'status',
  alert_ack: (value: string) => `ack ${value}`,
  alert_deploy: (value: string) => `deploy ${value}`,
  /** `value` is the alert and a time. */
  silence: (value: string) => `silence ${value}`,
  /** Opens a form that asks how long the silence should last. */
  silence_until: (value: string) => `silence ${value} <time>`,
  unsilence: (value: string) => `unsilence ${value}`,
  /** `value` is the whole command. */
  retry: (value: string) => value,
} as const;

export type ActionId = keyof typeof COMMANDS;
export const ACTION_IDS = Object.keys(COMMANDS) as ActionId[];

/** What a button asks before it does anything. */
export interface Confirmation {
  question: string;
  text: string;
  yes: string;
}

/** Something that people can do next: a button in Slack, a command to type in a terminal. */
export interface Action {
  id: ActionId;
  value: string;
  label: string;
  style?: 'primary' | 'danger';
  confirm?: Confirmation;
  /** True if the action belongs in the overflow menu, and gets no button of its own. */
  isMinor?: true;
  /** What a terminal shows instead of the label and its command: "Fix: keybuzz plan redis". */
  typed?: string;
}

/** The command that a button stands for. */
export function toCommand({ id, value }: Pick<Action, 'id' | 'value'>): string {
  return COMMANDS[id](value);
}

export const ENROLL_ALL: Action = { id: 'retry', value: 'enroll all', label: 'Enroll all', style: 'primary' };
