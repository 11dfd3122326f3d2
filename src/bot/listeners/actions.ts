import type { AllMiddlewareArgs, App, BlockAction, SlackActionMiddlewareArgs } from '@slack/bolt';
import { viewRun } from '../../commands/index.ts';
import { capitalise } from '../../core/text.ts';
import { findModule } from '../../modules/index.ts';
import { ACTION_IDS, toCommand, type ActionId } from '../../presenters/message/actions.ts';
import { planMessage, type Approvers } from '../../presenters/run/plan.ts';
import { quoted, say } from '../../presenters/message/rich-text.ts';
import { checksMessage } from '../../presenters/status-message.ts';
import type { Engine, RunState } from '../../jobs/index.ts';
import { confirmModal, messageModal, rejectModal, silenceModal } from '../views/modals.ts';
import { readClick, replyToClick, type Click } from './clicks.ts';
import type { Modals } from './modals.ts';
import { persistInteraction, type ListenerContext } from './persist-interaction.ts';

export interface ActionContext extends ListenerContext {
  engine: Pick<Engine, 'persistInteraction' | 'run'>;
  modals: Modals;
  findApprovers: (state: RunState) => Approvers;
  /** Whether the run waits for this Slack user's approval. */
  mayDecide: (userId: string, run: RunState) => boolean;
  maySee: (userId: string, run: RunState) => boolean;
}

type Arguments = SlackActionMiddlewareArgs<BlockAction> & AllMiddlewareArgs;

/** Records the command that the button stands for. */
async function recordCommand(context: ActionContext, id: ActionId, click: Click): Promise<void> {
  const { triggerId: key, userId, teamId, channel, value } = click;
  if (click.responseUrl) context.responseUrls.remember(key, click.responseUrl);
  const text = toCommand({ id, value });
  const failure = await persistInteraction(context, {
    key,
    userId,
    teamId,
    channel,
    text,
    isClick: !click.isPrivate,
  });
  if (failure !== undefined) await replyToClick(context, click, { mark: 'failed', title: quoted(failure.text) });
}

/** All checks of a `status` run. */
function checksModal({ plan, steps }: RunState) {
  const module = findModule(plan.module);
  const results = steps.findLast(({ checks }) => checks.length > 0)?.checks ?? [];
  return module === undefined ? undefined : messageModal('Checks', checksMessage(module, results));
}

/** Titled with the command: "Deploy redis". */
function planModal(run: RunState) {
  return messageModal(capitalise(run.plan.title), planMessage(viewRun(run)));
}

/**
 * The form for an approval; it tells requesters when nobody else has reviewed their run. Undefined if they can't approve:
 * the command then gives the reason.
 */
function approvalModal(context: ActionContext, run: RunState, { value, userId }: Click) {
  const { isAlone, isSelfAllowed, needsCode } = context.findApprovers(run);
  const isOwn = isSelfAllowed && run.person.slack === userId;
  if (run.approval?.decision !== 'pending' || (!isOwn && !context.mayDecide(userId, run))) return undefined;
  const isUnreviewed = isOwn && !isAlone && run.approval.given.length === 0;
  return confirmModal(value, run, { isUnreviewed, needsCode });
}

/** The form or the details that a button opens; undefined: it stands for a command. */
async function modalFor(context: ActionContext, id: ActionId, click: Click) {
  const { value } = click;
  const [run = ''] = value.split(' ');
  switch (id) {
    case 'reject':
      return rejectModal(run);
    case 'silence_until':
      return silenceModal(value, context.clock.nowMs());
    case 'confirm':
      return approvalModal(context, await context.engine.run(run), click);
    case 'plan':
      return planModal(await context.engine.run(run));
    case 'checks':
      return checksModal(await context.engine.run(run));
    default:
      return undefined;
  }
}

/** True for a button that shows a part of a run that this person may not see. */
async function isHidden(context: ActionContext, id: ActionId, { userId, value }: Click): Promise<boolean> {
  return ['plan', 'checks', 'who'].includes(id) && !context.maySee(userId, await context.engine.run(value));
}

async function act(context: ActionContext, id: ActionId, click: Click): Promise<void> {
  try {
    if (await isHidden(context, id, click)) {
      // Refused and logged like the typed command.
      await recordCommand(context, 'plan', click);
      return;
    }
    if (id === 'who') {
      const { mention } = context.findApprovers(await context.engine.run(click.value));
      const title = mention.length === 0 ? ['Nobody can approve this now'] : say`${mention} can approve this`;
      await replyToClick(context, click, { title });
      return;
    }
    const modal = await modalFor(context, id, click);
    if (modal === undefined) await recordCommand(context, id, click);
    else await context.modals.open(click.triggerId, modal, click);
  } catch (error) {
    context.logger.warn({ err: error, action: id }, 'a click could not be handled');
    const text = `Slack didn't open the form. Type \`/keybuzz ${toCommand({ id, value: click.value })}\` instead.`;
    await replyToClick(context, click, { mark: 'failed', title: quoted(text) });
  }
}

/** All buttons of messages, and the choices in the menus behind them. One listener: Bolt tries each on every envelope. */
export function listenToActions(app: App, context: ActionContext): void {
  app.action(new RegExp(`^keybuzz_(?:more|${ACTION_IDS.join('|')})$`), async ({ action, body, ack }: Arguments) => {
    const click = readClick(body, context);
    const [name, ...value] =
      action.type === 'overflow' ? click.value.split(' ') : [action.action_id.replace('keybuzz_', ''), click.value];
    const id = ACTION_IDS.find((one) => one === name);
    // A form must open within 3 s of the click, a command must be stored before the ack.
    if (id !== undefined) await act(context, id, { ...click, value: value.join(' ') });
    await ack();
  });
}
