import type { InputBlock, ModalView, PlainTextOption } from '@slack/types';
import { viewRun } from '../../commands/index.ts';
import type { RunState } from '../../jobs/index.ts';
import type { Message } from '../../presenters/message/message.ts';
import { confirmMessage, nameToConfirm } from '../../presenters/run/plan.ts';
import { line, plain } from './mrkdwn.ts';
import { slackMessage } from './slack-message.ts';

/** What a submitted form means: a command that the person could have typed, or what is wrong with which field. */
export type FormResult = { command: string } | { problem: string; field?: string };

/** A form. Slack sends `metadata` back when the form is submitted. */
function form(
  parts: Record<'callback' | 'metadata' | 'title' | 'submit', string> & Pick<ModalView, 'blocks'>,
): ModalView {
  return {
    type: 'modal',
    callback_id: parts.callback,
    private_metadata: parts.metadata,
    title: plain(parts.title, 24),
    submit: plain(parts.submit, 24),
    close: plain('Back', 24),
    blocks: parts.blocks,
  };
}

/** A field of a form. Its block and its element get the same ID, by which `textIn` and `chosenIn` find its value. */
function field(id: string, label: string, element: InputBlock['element'], hint?: string): InputBlock {
  return {
    type: 'input',
    block_id: id,
    label: plain(label, 150),
    ...(hint !== undefined && { hint: plain(hint, 150) }),
    element: { ...element, action_id: id },
  };
}

export const RUN_MODAL = { callback: 'keybuzz_home_run', module: 'module', how: 'how' } as const;
export type RunKind = 'deploy' | 'failover';

/** The choices in the deploy form. A deploy either only shows its plan, or applies the plan after approval. */
const HOW_LABELS = { plan: 'Plan only', run: 'Plan, then apply after approval' } as const;

function option(text: string, value: string): PlainTextOption {
  return { text: plain(text, 75), value };
}

/** The field in which a person chooses a module. Slack accepts at most 100 options. */
function moduleField(names: readonly string[]): InputBlock {
  return field(
    RUN_MODAL.module,
    'Module',
    {
      type: 'static_select',
      options: names.slice(0, 100).map((name) => option(name, name.slice(0, 75))),
    },
    'Progress appears in the ops channel',
  );
}

function howField(): InputBlock {
  const options = Object.entries(HOW_LABELS).map(([value, label]) => option(label, value));
  const [only] = options;
  return field(RUN_MODAL.how, 'What should happen?', {
    type: 'radio_buttons',
    options,
    ...(only === undefined ? {} : { initial_option: only }),
  });
}

/**
 * The form that asks what to deploy or fail over. It carries only `kind`, because rights are checked when the form is
 * submitted.
 */
export function runModal(kind: RunKind, modules: readonly string[]): ModalView {
  return form({
    callback: RUN_MODAL.callback,
    metadata: kind,
    title: kind === 'deploy' ? 'Deploy a module' : 'Fail over a service',
    submit: 'Start',
    blocks: [moduleField(modules), ...(kind === 'deploy' ? [howField()] : [])],
  });
}

/**
 * Turns a submitted deploy or failover form into a command. If the form is invalid, it returns the problem and its
 * field.
 */
export function readRunForm(
  kind: string,
  given: { module: string; how: string },
  modules: readonly string[],
): FormResult {
  if (kind !== 'deploy' && kind !== 'failover') return { problem: 'Open the form again', field: RUN_MODAL.module };
  if (!modules.includes(given.module)) return { problem: 'Choose one of the modules', field: RUN_MODAL.module };
  if (kind === 'failover' || given.how === 'run') return { command: `${kind} ${given.module}` };
  if (given.how !== 'plan') return { problem: 'Choose what should happen', field: RUN_MODAL.how };
  return { command: `plan ${given.module}` };
}

export const REJECT_MODAL = { callback: 'keybuzz_reject_reason', reason: 'reason' } as const;

/** The length of the longest reason that fits in a command. */
export const REASON_CHARS_MAX = 1500;

/**
 * The form that asks why a run is rejected. It carries only `runId`, because rights are checked when the form is
 * submitted.
 */
export function rejectModal(runId: string): ModalView {
  return form({
    callback: REJECT_MODAL.callback,
    metadata: runId,
    title: 'Reject the run',
    submit: 'Reject',
    blocks: [
      field(
        REJECT_MODAL.reason,
        `Why do you reject ${runId}?`,
        {
          type: 'plain_text_input',
          multiline: true,
          max_length: REASON_CHARS_MAX,
          focus_on_load: true,
        },
        'Visible to everyone in the channel',
      ),
    ],
  });
}

export const SILENCE_MODAL = {
  callback: 'keybuzz_silence',
  until: 'until',
  reason: 'reason',
} as const;

const SILENCE_REASON_CHARS_MAX = 500;

/**
 * The form that asks how long to silence an alert, and why. It carries only `alert`, because rights are checked when
 * the form is submitted.
 */
export function silenceModal(alert: string, nowMs: number): ModalView {
  return form({
    callback: SILENCE_MODAL.callback,
    metadata: alert,
    title: 'Silence alerts',
    submit: 'Silence',
    blocks: [
      field(
        SILENCE_MODAL.until,
        'Silence until',
        {
          type: 'datetimepicker',
          initial_date_time: Math.ceil(nowMs / 3_600_000 + 3) * 3600,
        },
        'In your time zone, at most 30 days ahead',
      ),
      {
        ...field(SILENCE_MODAL.reason, 'Reason', { type: 'plain_text_input', max_length: SILENCE_REASON_CHARS_MAX }),
        optional: true,
      },
    ],
  });
}

/** Turns a submitted silence form into a command. If the form is invalid, it returns the problem. */
export function readSilenceForm(
  alert: string,
  given: { untilSeconds: number; reason: string },
  nowMs: number,
): FormResult {
  if (!/^[a-z0-9][a-z0-9-]{0,50}$/.test(alert)) return { problem: 'Open the form again' };
  const untilMs = given.untilSeconds * 1000;
  if (!Number.isFinite(untilMs) || untilMs <= nowMs) return { problem: 'Choose a time in the future' };
  if (untilMs > nowMs + 30 * 86_400_000) return { problem: 'Choose a time within the next 30 days' };
  const until = new Date(untilMs).toISOString().replace(/\.\d+Z$/, 'Z');
  const reason = given.reason.replace(/\s+/g, ' ').trim().slice(0, SILENCE_REASON_CHARS_MAX);
  return { command: `silence ${alert} ${until} ${reason}`.trim() };
}

/** Shows a message in a dialog, such as a plan or all checks of a module. */
export function messageModal(title: string, message: Message): ModalView {
  return { type: 'modal', title: plain(title, 24), close: plain('Close', 24), blocks: slackMessage(message).blocks };
}

export const CONFIRM_MODAL = { callback: 'keybuzz_confirm', name: 'name', code: 'code' } as const;

/**
 * The form that confirms an approval. For a destructive run, the person must type the run's subject, such as `redis`.
 * The form also asks for a one-time code if the policy requires one. `value` is the value of the clicked button, `<run>
 * <approval>`.
 */
export function confirmModal(
  value: string,
  state: RunState,
  { isUnreviewed, needsCode }: { isUnreviewed: boolean; needsCode: boolean },
): ModalView {
  const { start } = viewRun(state).words;
  const { approval } = state;
  const isLast = (approval?.given.length ?? 0) + 1 >= (approval?.needed ?? 1);
  const name = nameToConfirm(state);
  const input = (id: string, label: string, maxLength: number) =>
    field(id, label, { type: 'plain_text_input', max_length: maxLength });
  return form({
    callback: CONFIRM_MODAL.callback,
    metadata: `${value} ${name}`.trim(),
    title: `${start}?`,
    submit: isLast ? start : 'Approve',
    blocks: [
      ...slackMessage(confirmMessage(viewRun(state), isUnreviewed)).blocks,
      ...(name === '' ? [] : [input(CONFIRM_MODAL.name, `Type ${name} to confirm`, 40)]),
      ...(needsCode ? [input(CONFIRM_MODAL.code, 'One-time code from your authenticator app', 20)] : []),
    ],
  });
}

/** The approval that the filled-in form stands for, or why it can't be. `code` is undefined if the form has no such field. */
export function readConfirmForm(metadata: string, given: { name: string; code: string | undefined }): FormResult {
  const [run = '', approval = '', name = ''] = metadata.split(' ');
  const code = given.code?.replace(/\s+/g, '');
  if (given.name.trim().toLowerCase() !== name.toLowerCase()) return { problem: `Type ${line(name, 40)}` };
  const confirm = name === '' ? '' : ` --confirm ${name}`;
  if (code === undefined) return { command: `approve ${run} ${approval}${confirm}` };
  if (!/^\d{6}$/.test(code)) return { problem: 'A one-time code has six digits', field: CONFIRM_MODAL.code };
  return { command: `approve ${run} ${approval} --code ${code}${confirm}` };
}
