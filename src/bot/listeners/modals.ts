import type { App, ViewOutput } from '@slack/bolt';
import type { ModalView } from '@slack/types';
import { LRUCache } from 'lru-cache';
import { quoted } from '../../presenters/message/rich-text.ts';
import type { SlackClients } from '../connection/clients.ts';
import { classifySlackError } from '../connection/slack-errors.ts';
import { messageModal, type FormResult } from '../views/modals.ts';
import { type ListenerContext, persistInteraction } from './persist-interaction.ts';

/** Where a form was opened. It only decides where the answer goes. */
export interface FormOrigin {
  channel: string;
  responseUrl: string;
}

/** The forms that this process opened, by view id. Another process may get the submission, without the origin. */
export interface Modals {
  /** Opens a form for the interaction with this trigger. Throws what Slack answers. */
  open(triggerId: string, view: ModalView, from: FormOrigin): Promise<void>;
  from(viewId: string): FormOrigin | undefined;
  forget(viewId: string): void;
}

/** Above it the oldest are forgotten. */
const REMEMBERED_MAX = 500;

/** Opens forms, and remembers where. */
export function createModals(clients: SlackClients): Modals {
  const opened = new LRUCache<string, FormOrigin>({ max: REMEMBERED_MAX });
  return {
    async open(triggerId, view, from) {
      try {
        const { view: shown } = await clients.interactive.views.open({ trigger_id: triggerId, view });
        opened.set(shown?.id ?? '', from);
      } catch (error) {
        // A trigger opens only one form: the same envelope came before, here or to another bot, and its form is open.
        const failure = classifySlackError(error);
        if (failure.kind !== 'refused' || failure.code !== 'exchanged_trigger_id') throw error;
      }
    },
    from: (viewId) => opened.get(viewId),
    forget: (viewId) => void opened.delete(viewId),
  };
}

export interface Modal {
  /** Callback id of its view. */
  callback: string;
  /** Block id of the field that shows problems which belong to no field. */
  field: string;
  read: (view: ViewOutput) => FormResult;
}

/** Records the command of a submitted form, then closes it. Problems are shown in the form, which stays open. */
export function listenToModal(
  app: App,
  parts: ListenerContext,
  modals: Modals,
  { callback, field, read }: Modal,
): void {
  app.view(callback, async ({ view, body, ack }) => {
    const refuse = (problem: string, at = field) =>
      ack(
        at in view.state.values
          ? { response_action: 'errors', errors: { [at]: problem } }
          : { response_action: 'update', view: messageModal('KeyBuzz', { mark: 'failed', title: quoted(problem) }) },
      );
    const result = read(view);
    if ('problem' in result) {
      await refuse(result.problem, result.field);
      return;
    }
    // Known only in the process that opened the form.
    const from = modals.from(view.id);
    const key = `${view.id}:${view.hash}`;
    if (from?.responseUrl) parts.responseUrls.remember(key, from.responseUrl);
    const failure = await persistInteraction(parts, {
      key,
      userId: body.user.id,
      teamId: body.user.team_id ?? body.team?.id ?? '',
      channel: from?.channel ?? '',
      text: result.command,
    });
    if (failure !== undefined) {
      await refuse(failure.text);
      return;
    }
    modals.forget(view.id);
    await ack();
  });
}

/** The text in a form's field; empty when there is none. */
export const textIn = (view: ViewOutput, block: string): string => view.state.values[block]?.[block]?.value ?? '';

/** What is chosen in a form's field; empty when nothing is. */
export const chosenIn = (view: ViewOutput, block: string): string =>
  view.state.values[block]?.[block]?.selected_option?.value ?? '';
