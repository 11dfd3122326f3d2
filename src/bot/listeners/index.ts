import type { App } from '@slack/bolt';
import type { Interaction } from '../../jobs/index.ts';
import { slackUrl } from '../connection/response-urls.ts';
import type { Homes } from '../reporters/home.ts';
import {
  CONFIRM_MODAL,
  readConfirmForm,
  REASON_CHARS_MAX,
  REJECT_MODAL,
  SILENCE_MODAL,
  readSilenceForm,
} from '../views/modals.ts';
import { listenToActions, type ActionContext } from './actions.ts';
import { listenToHome } from './home.ts';
import { listenToMentions } from './mentions.ts';
import { listenToModal, textIn, type Modal } from './modals.ts';
import { persistInteraction, type ListenerContext } from './persist-interaction.ts';

export const SLASH_COMMAND = '/keybuzz';

/** The ack says nothing: the answer is a message of its own. */
function listenToCommand(app: App, parts: ListenerContext): void {
  app.command(SLASH_COMMAND, async ({ command, ack }) => {
    const interaction: Interaction = {
      key: command.trigger_id,
      userId: command.user_id,
      teamId: command.team_id,
      channel: command.channel_id,
      text: command.text.trim() || 'help',
    };
    const responseUrl = slackUrl(command.response_url, parts.clients.interactive.slackApiUrl);
    if (responseUrl) parts.responseUrls.remember(interaction.key, responseUrl);
    const failure = await persistInteraction(parts, interaction);
    await ack(failure === undefined ? undefined : { response_type: 'ephemeral', text: `:x: ${failure.text}` });
  });
}

const REASON_SUBMISSION: Modal = {
  callback: REJECT_MODAL.callback,
  field: REJECT_MODAL.reason,
  read(view) {
    const given = textIn(view, REJECT_MODAL.reason);
    const reason = given.replace(/\s+/g, ' ').trim().slice(0, REASON_CHARS_MAX);
    return reason === '' ? { problem: 'Enter a reason' } : { command: `reject ${view.private_metadata} ${reason}` };
  },
};

const CONFIRMATION: Modal = {
  callback: CONFIRM_MODAL.callback,
  field: CONFIRM_MODAL.name,
  read(view) {
    const code = view.state.values[CONFIRM_MODAL.code] && textIn(view, CONFIRM_MODAL.code);
    return readConfirmForm(view.private_metadata, { name: textIn(view, CONFIRM_MODAL.name), code });
  },
};

const silenceSubmission = ({ clock }: ListenerContext): Modal => ({
  callback: SILENCE_MODAL.callback,
  field: SILENCE_MODAL.until,
  read(view) {
    const field = view.state.values[SILENCE_MODAL.until]?.[SILENCE_MODAL.until];
    const given = { untilSeconds: field?.selected_date_time ?? NaN, reason: textIn(view, SILENCE_MODAL.reason) };
    return readSilenceForm(view.private_metadata, given, clock.nowMs());
  },
});

/** All listeners. Each writes its interaction to Redis, once per key, then acks; a consumer does the rest. */
export function registerListeners(app: App, context: ActionContext, homes: Homes): void {
  const { modals } = context;
  listenToCommand(app, context);
  listenToActions(app, context);
  for (const modal of [REASON_SUBMISSION, CONFIRMATION, silenceSubmission(context)]) {
    listenToModal(app, context, modals, modal);
  }
  listenToHome(app, context, modals, homes);
  listenToMentions(app, context);
}
